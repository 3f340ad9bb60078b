package dev.tidemark.read;

import dev.tidemark.runtime.Clock;
import dev.tidemark.runtime.EventLoop;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * Schedules the delivery of new events to the followers of one stream on one event loop. The followers are called
 * <i>members</i> here; they have nothing to do with the members of a spread stream. Each change of the stream requests
 * a <i>round</i>, which serves each member once. Requests that come before the round begins share that round.
 *
 * <p>A round serves only {@code membersPerTurn} members in each task, so that the loop can do other work in between.
 * The pause after a round is four times as long as the round took, but at most {@link #PAUSE_NS_MAX}. Events collect
 * during the pause, so the next round delivers more of them at once. Rounds with few members are so short that the
 * pause is skipped.
 */
public final class FanOut<M> {
    private static final long PAUSE_NS_MAX = 2_000_000;
    /**
     * Shorter pauses are skipped. Timers count milliseconds, so such a pause would delay events by far more than it
     * saves.
     */
    private static final long PAUSE_NS_MIN = 500_000;
    /**
     * The list of members is cleaned between rounds once its departed members outnumber the others by more than this.
     */
    private static final int LEFT_MAX = 16;

    /** The work of a round: {@code begin}, then {@code serve} for each member in the list, then {@code end}. */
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
    /** True if a round was requested and hasn't begun. Any thread. */
    private final AtomicBoolean due = new AtomicBoolean();

    // The other fields belong to the loop.
    private final List<M> members = new ArrayList<>();

    /** Number of members that haven't left. */
    private int live;

    private boolean inRound;

    /** True if a round was to begin while the last one was still running. It is requested again after that one. */
    private boolean anotherRound;

    private int nextMember;

    /** Time that the current round has spent serving, without the breaks between its tasks. */
    private long roundNs;

    private long pausedUntilNs;

    public FanOut(Work<M> work, EventLoop loop, Clock clock, int membersPerTurn) {
        this.work = work;
        this.loop = loop;
        this.clock = clock;
        this.membersPerTurn = membersPerTurn;
        pausedUntilNs = clock.monotonicNs();
    }

    public void join(M member) {
        members.add(member);
        live++;
    }

    /** Records that a member has left. Returns true if no member remains. */
    public boolean leave() {
        live--;
        // Departed members stay in the list until a round ends. A stream without events has no rounds, so clean the
        // list here once most of it has left. That must not happen during a round, which walks the list by index.
        if (live > 0 && !inRound && members.size() > 2 * live + LEFT_MAX) {
            members.removeIf(work::hasLeft);
        }
        return live == 0;
    }

    /** Returns a copy of the list of members, which may include some that have left. */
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
        long restNs = pausedUntilNs - clock.monotonicNs();
        if (restNs >= PAUSE_NS_MIN) {
            loop.schedule(Math.max(1, Math.min(restNs, PAUSE_NS_MAX) / 1_000_000), this::round);
        } else {
            round();
        }
    }

    private void round() {
        // Clear the flag before the work reads the stream, so that a later change requests a new round.
        due.set(false);
        if (inRound) {
            anotherRound = true;
            return;
        }
        inRound = true;
        work.begin();
        nextMember = 0;
        roundNs = 0;
        serveSome();
    }

    /** Serves the next members in one task of the loop, and ends the round after the last. */
    private void serveSome() {
        long startNs = clock.monotonicNs();
        int stop = Math.min(members.size(), nextMember + membersPerTurn);
        while (nextMember < stop) {
            work.serve(members.get(nextMember));
            nextMember++;
        }
        long nowNs = clock.monotonicNs();
        roundNs += nowNs - startNs;
        if (nextMember < members.size()) {
            loop.post(this::serveSome);
            return;
        }
        inRound = false;
        work.end();
        pausedUntilNs = nowNs + Math.min(PAUSE_NS_MAX, 4 * roundNs);
        members.removeIf(work::hasLeft);
        if (anotherRound) {
            anotherRound = false;
            request();
        }
    }
}
