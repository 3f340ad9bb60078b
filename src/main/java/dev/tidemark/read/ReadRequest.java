package dev.tidemark.read;

import dev.tidemark.event.filter.Filter;
import dev.tidemark.event.id.Cursor;
import dev.tidemark.event.id.Generation;
import dev.tidemark.event.id.Position;
import dev.tidemark.read.merge.ReadRange;
import org.jspecify.annotations.Nullable;

/**
 * The range of a stream that a client asked for; checked when the read starts.
 *
 * @param after cursor or event id as sent, exclusive; null for the start
 * @param before cursor or event id as sent, exclusive; null for the tail
 * @param fromMs first {@code at} wanted, Unix milliseconds; null for no bound
 * @param toMs first {@code at} not wanted; null for no bound
 * @param limit most events wanted; {@link Long#MAX_VALUE} for no limit
 * @param descending true for newest first
 * @param view the events to see
 * @param continueOnGap true to go on at the earliest event if earlier ones were removed, instead of failing with EXPIRED
 * @param filter text of a filter, or null. Any part of the read may leave out events that don't match, except for the last one of each
 *     page, by which cursors move on. The caller drops the rest, and counts the limit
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

    /** A request for all events of the range. */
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

    /** The same range with a filter, and so without a limit. */
    public ReadRequest thinnedBy(Filter by) {
        return new ReadRequest(after, before, fromMs, toMs, Long.MAX_VALUE, descending, view, continueOnGap, by.text());
    }
    /**
     * The ends of a range.
     *
     * @param after exclusive
     * @param through inclusive; {@link Position#MAX} for the tail
     * @param fromEarliest true if the client named no start
     * @param fromCursor true if the start is a place that a reader has reached, and not a time
     */
    public record Bounds(Cursor after, Position through, boolean fromEarliest, boolean fromCursor) {}

    /** @throws dev.tidemark.event.id.Problem bad request naming the parameter, or generation changed */
    public Bounds bounds(Generation generation) {
        return ReadRange.bounds(this, generation);
    }
}
