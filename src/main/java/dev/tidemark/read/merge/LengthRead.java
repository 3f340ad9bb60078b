package dev.tidemark.read.merge;

import dev.tidemark.event.id.Position;
import dev.tidemark.stream.StreamSnapshot;
import io.vertx.core.Future;

/**
 * Counts the final events of a stream. The archive knows its own count. Events above the watermark are counted in
 * memory, or read page by page if memory lacks some.
 */
public final class LengthRead {
    private static final int PAGE_EVENTS = 8_192;
    private static final int PAGE_BYTES = 1 << 20;

    private LengthRead() {}

    /** Fails if the live log is unreachable or the shard may have another owner, because the length isn't known then. */
    public static Future<Long> read(StreamSource source) {
        return source.open()
                .compose(opened ->
                        opened && source.stream().isOurs() ? count(source) : Future.failedFuture(source.unreachable()));
    }

    private static Future<Long> count(StreamSource source) {
        Position watermark = source.watermark();
        long archived = source.archivedEvents();
        StreamSnapshot snapshot = source.snapshot();
        if (!source.watermark().equals(watermark) || !snapshot.isOpen()) {
            // A fold has moved events to the archive meanwhile, or the stream was closed again because nobody used it.
            return read(source);
        }
        if (snapshot.covers(watermark)) {
            long above = snapshot.countAfter(watermark) - snapshot.provisional().size();
            return Future.succeededFuture(archived + above);
        }
        MergeRead above =
                new MergeRead(source, ReaderPosition.at(watermark), /* fromEarliest= */ false, snapshot.end());
        return countOn(source, above, archived);
    }

    private static Future<Long> countOn(StreamSource source, MergeRead read, long before) {
        return read.next(PAGE_EVENTS, PAGE_BYTES).compose(page -> {
            long count = before + page.count();
            return switch (page.end()) {
                case MORE -> countOn(source, read, count);
                case REACHED -> Future.succeededFuture(count);
                case UNREACHABLE -> Future.failedFuture(source.unreachable());
            };
        });
    }
}
