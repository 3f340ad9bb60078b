package dev.tidemark.keeper;

import dev.tidemark.event.id.Position;
import dev.tidemark.stream.LiveStream;
import java.util.concurrent.atomic.AtomicLong;

/**
 * The progress of one stream's erasures in this process. The erasures themselves are in the stream's record. Package
 * {@code erase} writes these values, and any thread may read them.
 */
public final class StreamErasures {
    private final AtomicLong count = new AtomicLong();
    private volatile Position sweepsBelow = Position.ZERO;

    /** A number that rises with each erasure; others read it as {@link LiveStream#erasures}. */
    long count() {
        return count.get();
    }

    /** Reports a new erasure. Readers that see the count change drop their buffered events, which may be erased now. */
    public void countOne() {
        count.incrementAndGet();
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
