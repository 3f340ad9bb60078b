package dev.tidemark.read;

import dev.tidemark.event.filter.Filter;
import dev.tidemark.event.id.Cursor;
import dev.tidemark.event.id.Generation;
import dev.tidemark.event.id.Position;
import dev.tidemark.read.merge.ReadRange;
import org.jspecify.annotations.Nullable;

/**
 * The range of a stream that a client asked for. The values are checked when the read starts.
 *
 * @param after cursor or event id as sent, exclusive; null for the start
 * @param before cursor or event id as sent, exclusive; null for the tail
 * @param fromMs first event time wanted, Unix milliseconds; null for no bound
 * @param toMs first event time not wanted; null for no bound
 * @param limit the maximum number of events wanted; {@link Long#MAX_VALUE} for no limit
 * @param descending true for newest first
 * @param view says if provisional events are included
 * @param continueOnGap true to continue at the earliest event if earlier ones were removed, instead of failing with
 *     EXPIRED
 * @param filter text of a filter, or null. The filter is only a hint: the read may leave out events that don't match.
 *     It keeps the last event of each page, so that cursors advance. The caller applies the filter exactly, and counts
 *     the limit
 */
public record ReadRequest(
        @Nullable String after,
        @Nullable String before,
        @Nullable Long fromMs,
        @Nullable Long toMs,
        long limit,
        boolean descending,
        View view,
        boolean continueOnGap,
        @Nullable String filter) {

    /** Creates a request without a filter. */
    public ReadRequest(
            @Nullable String after,
            @Nullable String before,
            @Nullable Long fromMs,
            @Nullable Long toMs,
            long limit,
            boolean descending,
            View view,
            boolean continueOnGap) {
        this(after, before, fromMs, toMs, limit, descending, view, continueOnGap, null);
    }

    /** All events, oldest first. Like the other named starts, it continues after a gap. */
    public static ReadRequest all(View view) {
        return oldest(Long.MAX_VALUE, view);
    }

    public static ReadRequest oldest(long limit, View view) {
        return inOrder(false, limit, view);
    }

    public static ReadRequest newest(long limit, View view) {
        return inOrder(true, limit, view);
    }

    public static ReadRequest inOrder(boolean descending, long limit, View view) {
        return new ReadRequest(null, null, null, null, limit, descending, view, true);
    }

    public ReadRequest startingAfter(@Nullable String start) {
        return new ReadRequest(start, before, fromMs, toMs, limit, descending, view, continueOnGap, filter);
    }

    public ReadRequest endingBefore(@Nullable String end) {
        return new ReadRequest(after, end, fromMs, toMs, limit, descending, view, continueOnGap, filter);
    }

    public ReadRequest between(@Nullable Long firstMs, @Nullable Long endMs) {
        return new ReadRequest(after, before, firstMs, endMs, limit, descending, view, continueOnGap, filter);
    }

    /** The same range without a limit of events. */
    public ReadRequest unlimited() {
        return new ReadRequest(after, before, fromMs, toMs, Long.MAX_VALUE, descending, view, continueOnGap, filter);
    }

    /** The same range, in which removed events are a gap and no error. */
    public ReadRequest continuingOnGap() {
        return new ReadRequest(after, before, fromMs, toMs, limit, descending, view, true, filter);
    }

    /**
     * Returns the same range with a filter. The limit is removed, because only the caller knows how many events match.
     */
    public ReadRequest thinnedBy(Filter by) {
        return new ReadRequest(after, before, fromMs, toMs, Long.MAX_VALUE, descending, view, continueOnGap, by.text());
    }
    /**
     * The two ends of a range, parsed.
     *
     * @param after exclusive
     * @param through inclusive; {@link Position#MAX} for the tail
     * @param fromEarliest true if the client named no start
     * @param fromCursor true if the start is a cursor or an event id, and not a time
     */
    public record Bounds(Cursor after, Position through, boolean fromEarliest, boolean fromCursor) {}

    /** Parses the two ends of the range. */
    public Bounds bounds(Generation generation) {
        return ReadRange.bounds(this, generation);
    }
}
