package dev.tidemark.keeper;

import dev.tidemark.event.id.Position;
import dev.tidemark.stream.LiveStream;
import java.util.concurrent.atomic.AtomicLong;

/** The progress of one stream's erasures in this process; the record has the erasures themselves. Package {@code erase} writes; any thread reads. */
public final class StreamErasures {
    private final AtomicLong count = new AtomicLong();
    private volatile Position sweepsBelow = Position.ZERO;

    /** A number that rises with each erasure; others read it as {@link LiveStream#erasures}. */
    long count() {
        return count.get();
    }

    public void countOne() {
        count.incrementAndGet();
    }

    /** The position below which entries must leave the live log, because they have erased payloads. */
    Position sweepsBelow() {
        return sweepsBelow;
    }

    public void sweepBelow(Position entry) {
        sweepsBelow = entry;
    }
}
