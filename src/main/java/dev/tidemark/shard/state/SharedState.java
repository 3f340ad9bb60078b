package dev.tidemark.shard.state;

import dev.tidemark.archive.data.AcknowledgedFile;
import dev.tidemark.catalog.FormatGate;
import dev.tidemark.catalog.RecordStore;
import dev.tidemark.catalog.StreamRecord;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.fold.ArchiveStreamStore;
import dev.tidemark.livelog.LiveLog;
import dev.tidemark.livelog.redis.RedisFacts;
import dev.tidemark.shard.interim.Interim;
import dev.tidemark.stream.LiveStream;
import dev.tidemark.tier.sync.TierSync;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * The state of a cluster's shard. Its disk goes with its node, so each change is in Redis first, and a folded event counts as kept once the
 * tier has it. {@link TakeOver} reads all that back for the next owner. Only an interim owner has no tier.
 */
final class SharedState implements ShardState {
    private final Vertx vertx;
    private final Found found;
    private final FormatGate formats;
    private final LiveLog liveLog;
    private final long epoch;
    private final @Nullable Interim interim;

    /** The texts of the tombstones that this owner has given to Redis, until the tier has nothing of their streams. */
    private final Map<StreamId, String> tombstones = new ConcurrentHashMap<>();

    SharedState(Vertx vertx, Found found, FormatGate formats, long epoch, @Nullable Interim interim) {
        this.epoch = epoch;
        this.interim = interim;
        this.formats = formats;
        this.vertx = vertx;
        this.found = found;
        liveLog = found.live().liveLog();
    }

    @Override
    public Found found() {
        return found;
    }

    @Override
    public long epoch() {
        return epoch;
    }

    @Override
    public @Nullable Interim interim() {
        return interim;
    }

    /** Asks Redis, which may have failed over since the start. */
    @Override
    public Future<String> redisRunId() {
        return liveLog.facts().map(RedisFacts::runId);
    }

    @Override
    public Future<Void> keepReservation(AcknowledgedFile acknowledged) {
        return vertx.executeBlocking(found.data().reservation()::text).compose(liveLog::reserve);
    }

    @Override
    public RecordStore records(RecordStore onDisk, Awake awake, @Nullable TierSync tier) {
        return new SharedStreamStore(vertx, onDisk, awake, liveLog, tier, tombstones::put);
    }

    /** The whole cluster decides, because each node may be the next owner. */
    @Override
    public FormatGate formats() {
        return formats;
    }

    /** Redis keeps the tombstone that counts. */
    @Override
    public void removed(StreamId stream, int stripes, @Nullable TierSync tier) {
        found.records().remove(stream);
    }

    /** One that is dropped meanwhile may stay. The next owner drops it again. */
    @Override
    public Future<?> buryAgain() {
        return Future.join(tombstones.entrySet().stream()
                .map(one -> liveLog.bury(one.getKey(), one.getValue()))
                .toList());
    }

    @Override
    public Future<Void> dropTombstone(StreamId stream, ArchiveStreamStore onDisk) {
        tombstones.remove(stream);
        return liveLog.dropTombstone(stream);
    }

    @Override
    public Future<Void> keep(LiveStream stream, Position through, @Nullable TierSync tier) {
        return Objects.requireNonNull(tier).keep(stream, through);
    }

    /**
     * Waits for the tier, because there is no watermark to show before that. Then the next owner can also tell an empty tier from one whose
     * disk isn't mounted. The node has tried the store for all its shards.
     */
    @Override
    public Future<?> firstLook(TierSync tier) {
        for (StreamRecord stream : found.listing().unfinished()) {
            tier.purgeLater(stream.id(), stream.stripes());
        }
        return tier.upload().compose(looked -> tier.reached()).compose(reached -> tier.copyQueue());
    }
}
