package dev.tidemark.keeper;

import dev.tidemark.event.id.Position;
import dev.tidemark.stream.LiveStream;
import dev.tidemark.stream.StripeSnapshot;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicReference;

/** The reasons to fold a stream before its time. Any of its keepers raises the positions; any thread reads. */
public final class FoldDemand {
    private final KeeperStream stream;
    private final AtomicReference<Position> finalEarly = new AtomicReference<>(Position.ZERO);
    private final AtomicReference<Position> redisLacksThrough = new AtomicReference<>(Position.ZERO);
    private volatile Position soonThrough = Position.ZERO;

    FoldDemand(KeeperStream stream) {
        this.stream = stream;
    }

    /** See {@link LiveStream#foldSoonThrough}. */
    Position soonThrough() {
        return soonThrough;
    }

    /** Asks for a fold of all events in memory at once, because Redis has lost some that aren't folded, or soon will. */
    public void foldSoon() {
        ask(stream.newest());
    }

    private void ask(Position through) {
        soonThrough = through;
        stream.changes.changed();
        stream.changes.stored();
    }

    /** See {@link LiveStream#redisLacksThrough}. */
    Position redisLacksThrough() {
        return Objects.requireNonNull(redisLacksThrough.get());
    }

    /** Notes that Redis has lost some of the events up to this one, and asks for their fold. */
    public void redisLacks(Position through) {
        Position unused = redisLacksThrough.accumulateAndGet(through, Position::max);
        foldSoon();
    }

    /** The position up to which order became final in all stripes before the window was over, because memory or Redis was short. */
    public Position finalEarly() {
        return Objects.requireNonNull(finalEarly.get());
    }

    /** Ends the window early for events at or below {@code through}, and asks for their fold at once. */
    public void finalEarly(Position through) {
        Position unused = finalEarly.accumulateAndGet(through, Position::max);
        ask(Position.max(soonThrough, through));
    }

    /** Ends the window early for all events that the stream has now. */
    public void endWindow() {
        finalEarly(stream.newest());
    }

    /** An upper bound of the age of the oldest event that isn't folded. Cheap enough for a walk over all streams. */
    public long lagMsMax(long nowMs) {
        StripeSnapshot snapshot = stream.snapshot(0);
        Position folded = stream.published(0).folded;
        if (stream.isMerged() || snapshot.arrivals() != null || !snapshot.covers(folded)) {
            return Long.MAX_VALUE;
        }
        long oldestMs = snapshot.oldestMsAfter(folded);
        return oldestMs == Long.MAX_VALUE ? 0 : Math.max(nowMs, snapshot.tail().ms()) - oldestMs;
    }
}
