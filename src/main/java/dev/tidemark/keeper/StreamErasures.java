package dev.tidemark.keeper;

import dev.tidemark.event.id.Position;
import dev.tidemark.stream.LiveStream;
import io.vertx.core.Future;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;

/**
 * The progress of one stream's erasures in this process. The erasures themselves are in the stream's record. Package
 * {@code erase} writes these values, and any thread may read them.
 */
public final class StreamErasures {
    private final AtomicLong count = new AtomicLong();
    private final AtomicInteger underWay = new AtomicInteger();
    private volatile Position sweepsBelow = Position.ZERO;

    /** A number that rises with each erasure; others read it as {@link LiveStream#erasures}. */
    long count() {
        return count.get();
    }

    /** Reports a new erasure. Readers that see the count change drop their buffered events, which may be erased now. */
    public void countOne() {
        count.incrementAndGet();
    }

    /** Runs an erasure, and keeps collections from copying the stream meanwhile. */
    public <T> Future<T> withoutCopying(Supplier<Future<T>> erasure) {
        underWay.incrementAndGet();
        return Future.succeededFuture().compose(held -> erasure.get()).andThen(ended -> underWay.decrementAndGet());
    }

    public boolean isUnderWay() {
        return underWay.get() > 0;
    }

    /** The position below which entries must leave the live log, because they have erased payloads. */
    Position sweepsBelow() {
        return sweepsBelow;
    }

    /** Asks the fold to trim the live log below this entry id, even if retention would keep those entries. */
    public void sweepBelow(Position entry) {
        sweepsBelow = entry;
    }
}
