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

/** Gives Redis the streams of a stop mark, or of an accepted loss. Only the first owner has that proof, and the next would take a missing key for a loss. */
final class MarkedKeys {
    /** Number of streams whose keys are made side by side. */
    private static final int AT_ONCE = 32;

    private MarkedKeys() {}

    /** @param needsNone true for a stream that Redis knows, or that is young */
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
