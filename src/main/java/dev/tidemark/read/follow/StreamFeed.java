package dev.tidemark.read.follow;

import dev.tidemark.event.chunk.Slice;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.Problem;
import dev.tidemark.read.FanOut;
import dev.tidemark.read.ReadLimits;
import dev.tidemark.read.merge.ReaderPosition;
import dev.tidemark.runtime.Clock;
import dev.tidemark.runtime.EventLoop;
import dev.tidemark.stream.FollowerClaims;
import dev.tidemark.stream.LiveStream;
import dev.tidemark.stream.StreamSnapshot;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Passes the changes of one stream to all its subscriptions on one event loop. These subscriptions are the feed's
 * <i>members</i>, which have nothing to do with the members of a spread stream.
 *
 * <ol>
 *   <li>The feed registers with the stream once, and the stream calls {@link #request} after each change.
 *   <li>The {@link FanOut} then runs a <i>round</i> on the loop: {@link #begin} takes a snapshot, {@link #serve} shows
 *       that snapshot to each member, and {@link #end} drops it.
 *   <li>A member that follows the tail asks {@link #eventsAfter} for its next events. Members at the same position get
 *       the same list, so the events are selected once, and their encoding can be shared.
 * </ol>
 */
final class StreamFeed implements FanOut.Work<LocalSupply> {
    /**
     * Number of positions whose events are cached during a round. One isn't enough, because followers that were slow
     * for a moment are at other positions than the rest.
     */
    private static final int BATCHES_MAX = 4;

    private final LiveStream stream;
    private final EventLoop loop;
    private final ReadLimits limits;
    private final FanOut<LocalSupply> rounds;
    /** Ends the registration with the stream; null until the first member joins. */
    private @Nullable Runnable unfollow;
    /** Shows deletions and erasures how far the live members are. */
    private final FollowerClaims.Claim claim;
    /** The claims' round when the current round of the feed began. */
    private long claimRound;
    /** True if a live member has asked for more since then. */
    private boolean isMoreDue;
    /** The snapshot of the current round; the empty {@code COLD} between rounds. */
    private StreamSnapshot snapshot = StreamSnapshot.COLD;
    /** The cached events of this round, for the most recently requested positions, newest first. */
    private final Deque<Batch> batches = new ArrayDeque<>();

    /** The last result of {@link #arrivedAfter}, for the next member at the same position. */
    private @Nullable ArrivedBatch arrivedBatch;

    /** Events after a position in a snapshot. */
    private record Batch(StreamSnapshot snapshot, Position after, List<Slice> events) {}

    /** Arrivals after a reader's position in a snapshot. */
    private record ArrivedBatch(StreamSnapshot snapshot, ReaderPosition readerPosition, ArrivalPage arrived) {}

    StreamFeed(LiveStream stream, EventLoop loop, Clock clock, ReadLimits limits) {
        this.stream = stream;
        this.loop = loop;
        this.limits = limits;
        rounds = new FanOut<>(this, loop, clock, limits.fanOutPerTurn());
        claim = stream.claims().add();
    }

    EventLoop loop() {
        return loop;
    }

    void join(LocalSupply member) {
        rounds.join(member);
        if (unfollow == null) {
            unfollow = stream.follow(this::request);
        }
    }

    /** Records that a member has left. Returns true if none remains, which ends the use of this feed. */
    boolean leave() {
        if (!rounds.leave()) {
            return false;
        }
        claim.release();
        if (unfollow != null) {
            unfollow.run();
        }
        return true;
    }

    /** Requests a round, because the stream may have new events or another change. Any thread. */
    void request() {
        rounds.request();
    }

    /** Requests a round for a live member that may still lack events. */
    void requestMore() {
        isMoreDue = true;
        claim.fallBehind();
        request();
    }

    @Override
    public void begin() {
        claimRound = claim.round();
        isMoreDue = false;
        snapshot = stream.snapshot();
    }

    @Override
    public void serve(LocalSupply member) {
        member.advance(snapshot);
    }

    /** Drops the references to events, so that the keeper can free their memory. */
    @Override
    public void end() {
        snapshot = StreamSnapshot.COLD;
        batches.clear();
        arrivedBatch = null;
        if (!isMoreDue) {
            claim.reach(claimRound);
        }
    }

    @Override
    public boolean hasLeft(LocalSupply member) {
        return member.subscription().isClosed();
    }

    /**
     * Returns at most one batch of the events after a position in a snapshot. Callers with the same arguments share one
     * list.
     */
    List<Slice> eventsAfter(StreamSnapshot from, Position after) {
        for (Batch known : batches) {
            if (known.snapshot == from && known.after.equals(after)) {
                return known.events;
            }
        }
        List<Slice> events = Slice.through(from.after(after, limits.batchEvents(), limits.batchBytes()), from.end());
        if (rounds.isUnderWay()) {
            if (batches.size() == BATCHES_MAX) {
                batches.removeLast();
            }
            batches.addFirst(new Batch(from, after, events));
        }
        return events;
    }

    /** Like {@link #eventsAfter}, in the order of arrival. */
    ArrivalPage arrivedAfter(StreamSnapshot from, ReaderPosition readerPosition) {
        ArrivedBatch last = arrivedBatch;
        if (last != null && last.snapshot == from && last.readerPosition.equals(readerPosition)) {
            return last.arrived;
        }
        ArrivalPage arrived = ArrivalPage.after(
                stream.id().generation(),
                from,
                readerPosition,
                Position.MAX,
                limits.batchEvents(),
                limits.batchBytes());
        arrivedBatch = new ArrivedBatch(from, readerPosition, arrived);
        return arrived;
    }

    /** Ends all subscriptions, because the server stops. Each subscriber gets the cursor to resume from. */
    void stop() {
        Problem stopping = new Problem(Problem.Kind.UNAVAILABLE, "the server is stopping; reconnect with the cursor");
        for (LocalSupply member : rounds.members()) {
            member.subscription().end(stopping);
        }
    }
}
