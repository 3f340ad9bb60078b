package dev.tidemark.read;

import dev.tidemark.event.chunk.Slice;
import dev.tidemark.event.id.Gap;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.StreamName;
import io.vertx.core.Future;
import org.jspecify.annotations.Nullable;

/**
 * The number of events after a reader's cursor.
 *
 * @param count at most {@link #MAX}
 * @param complete false if events are missing among them, or can't be read now
 */
public record Unread(int count, boolean complete) {
    public static final int MAX = 1_000;
    static final Unread NONE = new Unread(0, true);

    private static final int PAGE_BYTES = 256 << 10;

    /** Counts as {@link Reads#unread} does, but always opens the stream. */
    public static Future<Unread> read(
            Reads reads, StreamName name, @Nullable String after, Position through, View view) {
        return reads.scan(name, ReadRequest.oldest(MAX, view).startingAfter(after))
                .compose(scan -> NONE.plusScan(scan, through, after == null));
    }

    /**
     * Adds the events of a scan, up to {@code through}, to this count.
     *
     * @param fromEarliest true if events that retention has removed don't make the count incomplete
     */
    Future<Unread> plusScan(Reads.Scan scan, Position through, boolean fromEarliest) {
        return scan.next(MAX - count, PAGE_BYTES).compose(page -> {
            int sum = count;
            boolean hasNotice = Slice.hasNotice(page.events());
            for (Slice slice : page.events()) {
                for (int i = slice.from(); i < slice.to(); i++) {
                    sum += slice.chunk().position(i).isAfter(through) ? 0 : 1;
                }
            }
            // Any gap makes the count incomplete. The exception is expired events, if the reader named no cursor. A
            // notice makes the count incomplete too: with it, a collection says that one of its sources lacks events.
            boolean isWhole = page.gaps().stream().allMatch(gap -> fromEarliest && gap.reason() == Gap.Reason.EXPIRED);
            Unread all = new Unread(sum, complete && page.complete() && isWhole && !hasNotice);
            return page.end() || sum >= MAX || !page.complete()
                    ? Future.succeededFuture(all)
                    : all.plusScan(scan, through, fromEarliest);
        });
    }
}
