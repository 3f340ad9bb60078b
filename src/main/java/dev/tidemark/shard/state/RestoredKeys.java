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
 * Creates the Redis keys of restored streams whose readers must get no gap. A stripe that opens without its key usually
 * reports a loss. That would be wrong in two cases: the tier has the marker of a clean stop, or the operator has
 * restored a backup with {@code --accept-loss}.
 *
 * <p>Only the first start after the restore knows of these cases. So that start creates all keys at once, also for
 * streams that it never opens.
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

    /**
     * False for the shared queue, which has no live log, and for an adopted stream, whose key belongs to another
     * program.
     */
    private static boolean hasKeys(StreamId stream) {
        return !stream.name().isShared() && !stream.generation().isAdopted();
    }

    private static Future<Void> createAt(LiveLog liveLog, StreamRecord record, Position watermark) {
        return liveLog.createAt(record.id(), record.stripes(), RecordText.description(record), watermark);
    }
}
