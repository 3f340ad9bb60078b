package dev.tidemark.adopt;

import dev.tidemark.event.id.Position;
import java.util.ArrayDeque;
import java.util.Queue;

/**
 * Tracks the entries of a stream that are in memory and not in the archive yet. If there are too many, reading pauses, and Redis holds the rest. Reading
 * resumes when half of the room is free again.
 */
final class Backlog {
    static final long BYTES_MAX = 32L << 20;

    private record Page(Position last, long bytes) {}

    private final Queue<Page> pages = new ArrayDeque<>();
    private long bytes;
    private boolean full;

    /**
     * Records entries that were written to the stream.
     *
     * @param unfolded bytes that aren't archived, as the keeper of the stream counts them
     */
    void taken(Position last, long taken, long unfolded) {
        pages.add(new Page(last, taken));
        bytes += taken;
        full |= unfolded > BYTES_MAX;
    }

    /** Records the archive's new watermark. */
    void archived(Position watermark) {
        for (Page page = pages.peek(); page != null && !page.last().isAfter(watermark); page = pages.peek()) {
            bytes -= pages.remove().bytes();
        }
        full &= bytes > BYTES_MAX / 2;
    }

    boolean isFull() {
        return full;
    }
}
