package dev.tidemark.shard.state;

import dev.tidemark.catalog.StreamRecord;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.livelog.StoredEnds;
import dev.tidemark.runtime.Clock;
import dev.tidemark.shard.interim.EndText;
import dev.tidemark.tier.ObjectStore;
import dev.tidemark.tier.owner.ShardRecords;
import io.vertx.core.Future;
import java.io.IOException;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides if a take-over lists the tier again. The streams' ends in Redis say how much the previous owner has uploaded.
 * If the listing has less, it may come from a cache, and the missing events would become a gap. The wait is limited,
 * because the tier may really have lost them. One thread at a time.
 */
final class StaleListing {
    /** Time between two listings. */
    static final long PAUSE_MS = 2_000;

    private static final long GIVE_UP_MS = 30_000;
    private static final Logger LOG = LoggerFactory.getLogger(StaleListing.class);

    private static final int READS_AT_ONCE = 256;

    private final Clock clock;
    private long beganNs;
    private boolean hasWaited;

    StaleListing(Clock clock) {
        this.clock = clock;
    }

    /** Reads only the ends of some streams, because the whole table has all idle streams too. */
    static Future<Map<String, String>> endsOf(Collection<StreamRecord> streams, StoredEnds table) {
        List<StreamName> names =
                streams.stream().map(record -> record.id().name()).toList();
        Map<String, String> ends = new ConcurrentHashMap<>();
        Future<?> read = Future.succeededFuture();
        for (int from = 0; from < names.size(); from += READS_AT_ONCE) {
            List<StreamName> some = names.subList(from, Math.min(names.size(), from + READS_AT_ONCE));
            read = read.compose(before -> Future.all(some.stream()
                    .map(name -> table.of(name).onSuccess(text -> ends.put(name.value(), text)))
                    .toList()));
        }
        return read.map(ends);
    }

    /**
     * True if the tier should be listed again. Blocking I/O.
     *
     * @param ends the texts of the ends, by name
     * @param known the records and tombstones that Redis has
     * @param restored returns the watermark of a restored stream
     */
    boolean isWorthWaiting(
            Map<String, String> ends,
            Collection<StreamRecord> known,
            Function<StreamId, Position> restored,
            ObjectStore store)
            throws IOException {
        Map<StreamId, StreamRecord> behind = new HashMap<>();
        for (StreamRecord record : known) {
            if (!record.deleted() && uploaded(ends, record.id()).isAfter(restored.apply(record.id()))) {
                behind.put(record.id(), record);
            }
        }
        // Redis may list a deleted stream again, which the tier's tombstones show.
        List<StreamRecord> lacking = new ShardRecords(behind)
                .rest(stream -> false, store).stream()
                        .filter(record -> !record.deleted())
                        .toList();
        if (lacking.isEmpty()) {
            return false;
        }
        if (!hasWaited) {
            hasWaited = true;
            beganNs = clock.monotonicNs();
            LOG.warn(
                    "the tier's listing lacks uploaded events of {}, so the take-over lists again for up to {} s",
                    lacking.get(0).id().name(),
                    GIVE_UP_MS / 1_000);
        }
        return clock.monotonicNs() - beganNs < TimeUnit.MILLISECONDS.toNanos(GIVE_UP_MS);
    }

    private static Position uploaded(Map<String, String> ends, StreamId stream) {
        String text = ends.get(stream.name().value());
        try {
            EndText end = text == null ? null : EndText.parse(stream.name().value(), text);
            return end != null && end.record().id().equals(stream) ? end.copied() : Position.ZERO;
        } catch (IllegalArgumentException unreadable) {
            return Position.ZERO;
        }
    }
}
