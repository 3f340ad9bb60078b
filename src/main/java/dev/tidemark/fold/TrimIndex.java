package dev.tidemark.fold;

import dev.tidemark.event.id.Position;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * An index of the folded events that are still in the live log, so that the fold finds the position of a trim without
 * asking Redis. Owned by the stream's lane.
 *
 * <p>The index divides these events into <i>spans</i> of consecutive events, and knows only where each span ends. The
 * fold ends a span after at most 64 events, and at the end of each chunk and of each archived slice. Older entries that
 * it reads back from Redis become one span for each read. If there are too many spans, {@link #halve} merges
 * neighbours.
 *
 * <p>A slow stream's small slices share a span, unless its live log has a tight limit. To save memory, all spans share one array, in which a <i>row</i> is
 * the four numbers of one span.
 */
final class TrimIndex {
    private static final int SPANS_MAX = 512;

    // The columns of a row.
    private static final int MS = 0;
    private static final int SEQ = 1;
    private static final int ORDINAL = 2;
    private static final int BYTES = 3;
    private static final int WIDTH = 4;

    private static final long[] NO_ROWS = {};

    /** Consecutive events: id and ordinal of the last one, and payload bytes of all. */
    record Span(Position last, long lastOrdinal, long bytes) {}

    /** The oldest span first. */
    private long[] rows = NO_ROWS;

    private int size;
    private long bytes;

    /** Adds the events after the newest span. */
    void add(Position last, long lastOrdinal, long payloadBytes) {
        insert(size, last, lastOrdinal, payloadBytes);
        if (size > SPANS_MAX) {
            halve();
        }
    }

    /** Like {@link #add}, but extends the newest span if that then has at most {@code eventsMax} events. */
    void extend(Position last, long lastOrdinal, long payloadBytes, int eventsMax) {
        if (size < 2 || lastOrdinal - at(size - 2, ORDINAL) > eventsMax) {
            add(last, lastOrdinal, payloadBytes);
            return;
        }
        long before = at(--size, BYTES);
        bytes -= before;
        insert(size, last, lastOrdinal, before + payloadBytes);
    }

    /** Adds events before the oldest span. */
    void addOldest(Position last, long lastOrdinal, long payloadBytes) {
        insert(0, last, lastOrdinal, payloadBytes);
    }

    private void insert(int row, Position last, long lastOrdinal, long payloadBytes) {
        if (size * WIDTH == rows.length) {
            rows = Arrays.copyOf(rows, (size + size / 2 + 1) * WIDTH);
        }
        move(row, row + 1, size++ - row);
        rows[row * WIDTH + MS] = last.ms();
        rows[row * WIDTH + SEQ] = last.seq();
        rows[row * WIDTH + ORDINAL] = lastOrdinal;
        rows[row * WIDTH + BYTES] = payloadBytes;
        bytes += payloadBytes;
    }

    private void move(int from, int to, int count) {
        System.arraycopy(rows, from * WIDTH, rows, to * WIDTH, count * WIDTH);
    }

    private long at(int row, int column) {
        return rows[row * WIDTH + column];
    }

    /** Merges neighbouring spans into spans of about equal width, so that about half of {@link #SPANS_MAX} remain. */
    private void halve() {
        long start = at(0, ORDINAL);
        long width = (at(size - 1, ORDINAL) - start) / (SPANS_MAX / 2) + 1;
        // Merge in place. Row `open` is the span being built, which begins after the ordinal `start`. The next span
        // joins it if the result is at most `width` wide, and otherwise becomes the next open row.
        int open = 0;
        for (int next = 1; next < size; next++) {
            long joinedBytes = 0;
            if (at(next, ORDINAL) - start <= width) {
                joinedBytes = at(open, BYTES);
            } else {
                start = at(open++, ORDINAL);
            }
            move(next, open, 1);
            rows[open * WIDTH + BYTES] += joinedBytes;
        }
        size = open + 1;
    }

    /** The newest span that ends at or below {@code ordinal}; null if there is none. */
    @Nullable
    Span endingAtOrBelow(long ordinal) {
        return lastOf(countThrough(ordinal));
    }

    private int countThrough(long ordinal) {
        int count = 0;
        while (count < size && at(count, ORDINAL) <= ordinal) {
            count++;
        }
        return count;
    }

    /** The oldest span after which at most {@code bytesKept} follow; null if all spans together have no more than that. */
    @Nullable
    Span beyondBytes(long bytesKept) {
        int count = 0;
        for (long rest = bytes; count < size && rest > bytesKept; count++) {
            rest -= at(count, BYTES);
        }
        return lastOf(count);
    }

    private @Nullable Span lastOf(int count) {
        int row = count - 1;
        return row < 0 ? null : new Span(new Position(at(row, MS), at(row, SEQ)), at(row, ORDINAL), at(row, BYTES));
    }

    /** Forgets the spans that end at or below {@code ordinal}. */
    void forgetThrough(long ordinal) {
        forget(countThrough(ordinal));
    }

    /** Forgets the spans that end below {@code position}, because they were trimmed. */
    void trimmed(Position position) {
        int count = 0;
        while (count < size && Position.compare(at(count, MS), at(count, SEQ), position.ms(), position.seq()) < 0) {
            count++;
        }
        forget(count);
    }

    private void forget(int count) {
        for (int row = 0; row < count; row++) {
            bytes -= at(row, BYTES);
        }
        size -= count;
        move(count, 0, size);
        rows = size == 0 ? NO_ROWS : rows;
    }

    /** Ordinal of the last event of the oldest span; 0 if there are no spans. */
    long oldestOrdinal() {
        return size == 0 ? 0 : at(0, ORDINAL);
    }

    /** Payload bytes of all spans. */
    long bytes() {
        return bytes;
    }
}
