package dev.tidemark.keeper;

import dev.tidemark.event.id.Position;
import dev.tidemark.stream.LiveStream;
import dev.tidemark.stream.StripeSnapshot;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicReference;

/**
 * The requests to fold a stream earlier than scheduled. Any keeper of the stream raises the positions; any thread reads
 * them.
 */
public final class FoldDemand {
    private final KeeperStream stream;
    private final AtomicReference<Position> finalEarly = new AtomicReference<>(Position.ZERO);
    private final AtomicReference<Position> redisLacksThrough = new AtomicReference<>(Position.ZERO);
    private volatile Position soonThrough = Position.ZERO;

    FoldDemand(KeeperStream stream) {
        this.stream = stream;
    }

    /**
     * The position up to which sealed events should be folded at once; {@link Position#ZERO} for none. The fold reads
     * it as {@link LiveStream#foldSoonThrough}.
     */
    Position soonThrough() {
        return soonThrough;
    }

    /** Requests an immediate fold of all events in memory, because Redis has lost unfolded events, or soon will. */
    public void foldSoon() {
        ask(stream.newest());
    }

    /** Records the request, and reports it to the periodic jobs so that the fold sees it. */
    private void ask(Position through) {
        soonThrough = through;
        stream.changes.changed();
        // storageChanged() also alerts the uploader, because these events must be copied to the tier soon.
        stream.changes.storageChanged();
    }

    /**
     * The position up to which Redis was found to lack events that this process has; {@link Position#ZERO} if it never
     * was.
     */
    Position redisLacksThrough() {
        return Objects.requireNonNull(redisLacksThrough.get());
    }

    /** Records that Redis has lost some events up to {@code through}, and requests their fold. */
    public void redisLacks(Position through) {
        Position unused = redisLacksThrough.accumulateAndGet(through, Position::max);
        foldSoon();
    }

    /** The position up to which order became final in all stripes before the window was over, because memory or Redis was short. */
    public Position finalEarly() {
        return Objects.requireNonNull(finalEarly.get());
    }

    /** Ends the acceptance window early for the events up to {@code through}, and requests their immediate fold. */
    public void finalEarly(Position through) {
        Position unused = finalEarly.accumulateAndGet(through, Position::max);
        ask(Position.max(soonThrough, through));
    }

    /** Ends the acceptance window early for all events that the stream has now. */
    public void endWindow() {
        finalEarly(stream.newest());
    }

    /** An upper bound of the age of the oldest event that isn't folded. Cheap enough for a walk over all streams. */
    public long lagMsMax(long nowMs) {
        StripeSnapshot snapshot = stream.snapshot(0);
        Position folded = stream.published(0).folded;
        // With several stripes or members, an acceptance window, or unfolded events outside memory, there is no cheap
        // bound.
        if (stream.isMerged() || snapshot.arrivals() != null || !snapshot.covers(folded)) {
            return Long.MAX_VALUE;
        }
        long oldestMs = snapshot.oldestMsAfter(folded);
        // Ids may be ahead of the clock, so the newest id counts as the present time if it is later.
        return oldestMs == Long.MAX_VALUE ? 0 : Math.max(nowMs, snapshot.tail().ms()) - oldestMs;
    }
}
