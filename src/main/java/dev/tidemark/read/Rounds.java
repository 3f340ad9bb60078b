package dev.tidemark.read;

import dev.tidemark.runtime.Clock;
import dev.tidemark.runtime.EventLoop;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * Serves the followers of one stream on one event loop, with one round for all notifications since the last one.
 *
 * <p>A round serves some members in each turn, so that the loop is free in between. The pause between two rounds is four times as long as
 * the last round took, but at most {@link #PAUSE_NS_MAX}. With few members there is none.
 */
public final class Rounds<M> {
    private static final long PAUSE_NS_MAX = 2_000_000;
    /** Shortest pause that is made. Timers count milliseconds, so a shorter one would delay events by far more than it saves. */
    private static final long PAUSE_NS_MIN = 500_000;
    /** Number of members that may have left before the list is cleaned between rounds. */
    private static final int LEFT_MAX = 16;

    /** The work of a round. */
    public interface Work<M> {
        void begin();

        void serve(M member);

        void end();

        boolean hasLeft(M member);
    }

    private final Work<M> work;
    private final EventLoop loop;
    private final Clock clock;
    private final int membersPerTurn;
    /** True if a round is due that hasn't begun. Any thread. */
    private final AtomicBoolean due = new AtomicBoolean();

    // The other fields belong to the loop.
    private final List<M> members = new ArrayList<>();
    private int live;
    private boolean inRound;
    private boolean anotherRound;
    private int nextMember;
    private long roundNs;
    private long restUntilNs;

    public Rounds(Work<M> work, EventLoop loop, Clock clock, int membersPerTurn) {
        this.work = work;
        this.loop = loop;
        this.clock = clock;
        this.membersPerTurn = membersPerTurn;
        restUntilNs = clock.monotonicNs();
    }

    public void join(M member) {
        members.add(member);
        live++;
    }

    /** Notes that a member has left. True if that was the last one. */
    public boolean leave() {
        live--;
        if (live > 0 && !inRound && members.size() > 2 * live + LEFT_MAX) {
            members.removeIf(work::hasLeft);
        }
        return live == 0;
    }

    /** A copy of the members, perhaps with some that have left. */
    public List<M> members() {
        return List.copyOf(members);
    }

    public boolean isUnderWay() {
        return inRound;
    }

    /** Asks for a round. Any thread. */
    public void request() {
        if (!due.getAndSet(true)) {
            loop.post(this::begin);
        }
    }

    private void begin() {
        long restNs = restUntilNs - clock.monotonicNs();
        if (restNs >= PAUSE_NS_MIN) {
            loop.schedule(Math.max(1, Math.min(restNs, PAUSE_NS_MAX) / 1_000_000), this::round);
        } else {
            round();
        }
    }

    private void round() {
        due.set(false);
        if (inRound) {
            anotherRound = true;
            return;
        }
        inRound = true;
        work.begin();
        nextMember = 0;
        roundNs = 0;
        turn();
    }

    private void turn() {
        long startNs = clock.monotonicNs();
        int stop = Math.min(members.size(), nextMember + membersPerTurn);
        while (nextMember < stop) {
            work.serve(members.get(nextMember));
            nextMember++;
        }
        long nowNs = clock.monotonicNs();
        roundNs += nowNs - startNs;
        if (nextMember < members.size()) {
            loop.post(this::turn);
            return;
        }
        inRound = false;
        work.end();
        restUntilNs = nowNs + Math.min(PAUSE_NS_MAX, 4 * roundNs);
        members.removeIf(work::hasLeft);
        if (anotherRound) {
            anotherRound = false;
            request();
        }
    }
}
