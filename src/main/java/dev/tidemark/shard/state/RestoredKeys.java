package dev.tidemark.shard.state;

import dev.tidemark.catalog.RecordText;
import dev.tidemark.catalog.StreamRecord;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.livelog.LiveLog;
import io.vertx.core.Future;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;

/**
 * Creates the Redis keys of streams that were restored after a clean stop, or with an accepted loss. Only the first
 * owner knows that no gap is due, and the next would treat a missing key as a loss.
 */
final class RestoredKeys {
    /** Number of streams whose keys are created concurrently. */
    private static final int AT_ONCE = 32;

    private RestoredKeys() {}

    /**
     * Creates each stream's keys at its watermark.
     *
     * @param needsNone true for a stream that Redis knows, or that is young
     */
    static Future<?> create(LiveLog liveLog, Map<StreamRecord, Position> watermarks, Predicate<StreamId> needsNone) {
        List<Map.Entry<StreamRecord, Position>> all = watermarks.entrySet().stream()
                .filter(stream -> hasKeys(stream.getKey().id())
                        && !needsNone.test(stream.getKey().id()))
                .toList();
        Future<?> done = Future.succeededFuture();
        for (int from = 0; from < all.size(); from += AT_ONCE) {
            var some = all.subList(from, Math.min(all.size(), from + AT_ONCE));
            done = done.compose(before -> Future.join(some.stream()
                    .map(stream -> createAt(liveLog, stream.getKey(), stream.getValue()))
                    .toList()));
        }
        return done;
    }

    private static boolean hasKeys(StreamId stream) {
        return !stream.name().isShared() && !stream.generation().isAdopted();
    }

    private static Future<Void> createAt(LiveLog liveLog, StreamRecord record, Position watermark) {
        return liveLog.createAt(record.id(), record.stripes(), RecordText.description(record), watermark);
    }
}
