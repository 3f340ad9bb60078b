package dev.tidemark.server;

import dev.tidemark.archive.Archive;
import dev.tidemark.archive.StreamRecord;
import dev.tidemark.archive.StreamRecords;
import dev.tidemark.archive.data.DataDirectory;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.livelog.redis.RedisLiveLog;
import dev.tidemark.server.config.Configuration;
import dev.tidemark.server.config.ConfigurationKey;
import dev.tidemark.tier.Restore;
import dev.tidemark.tier.ShardRecords;
import dev.tidemark.tier.StopMark;
import dev.tidemark.tier.StoreUrl;
import dev.tidemark.tier.TierOwner;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collection;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * Fills the new data directory of a shard's server. The tier has what was archived, and Redis has everything else: the newest events, the
 * streams that the tier doesn't know yet, present settings, tombstones, and the ids that the previous owner may have given.
 *
 * <p>Only a tombstone deletes a stream, in Redis or in the tier. A stream that Redis doesn't know stays, because Redis may have lost its data.
 */
final class ShardData {
    private final Vertx vertx;
    private final Configuration configuration;

    /** Made on a worker, and used by one at a time. */
    private volatile @Nullable Restore restore;

    private volatile boolean whole;

    ShardData(Vertx vertx, Configuration configuration) {
        this.vertx = vertx;
        this.configuration = configuration;
    }

    /** Copies and opens the streams while another owner still serves them. {@link #fill} then copies only those that have changed in the tier. */
    Future<Void> prepare(DataDirectory data, Supplier<Archive> archive) {
        return TierParts.onWorker(vertx, () -> {
                    TierOwner owner = owner(data);
                    if (owner.newest().isEmpty()) {
                        throw noTier();
                    }
                    copy(data, owner, UnaryOperator.identity());
                    Objects.requireNonNull(restore).open(archive.get());
                    return owner;
                })
                .mapEmpty();
    }

    /** A number that rises while {@link #prepare} and {@link #fill} get on. Any thread. */
    long progress() {
        Restore underWay = restore;
        return underWay == null ? 0 : underWay.steps();
    }

    private void copy(DataDirectory data, TierOwner owner, UnaryOperator<StreamRecord> present) throws IOException {
        Restore same = Objects.requireNonNullElseGet(restore, () -> TierStart.restore(url()));
        restore = same;
        var unused = same.run(
                data.archive(),
                owner.listForRestore(),
                present,
                record -> TierStart.neededMs(record, configuration.streamDefaults()));
    }

    private StoreUrl url() {
        return StoreUrl.parse(configuration.get(ConfigurationKey.TIER_URL));
    }

    private TierOwner owner(DataDirectory data) {
        return new TierOwner(url().open(), data.id(), configuration.start().epoch(), data.path());
    }

    private StartException noTier() {
        return new StartException(
                "tier.url: there is nothing at " + url()
                        + ", where the archive of this shard was; perhaps its disk isn't mounted",
                null);
    }

    /**
     * Fills the directory, and returns our claim to the tier.
     *
     * @param liveLog the live log, whose prefix is ours already, so that the previous owner can't change anything any more
     */
    Future<TierOwner> fill(DataDirectory data, RedisLiveLog liveLog) {
        Future<Map<String, String>> registered = liveLog.registered();
        Future<String> reserved = liveLog.reserved();
        Future<Collection<String>> tombstones = liveLog.tombstones();
        Future<Map<StreamId, StreamRecord>> known = Future.all(registered, tombstones)
                .compose(read -> vertx.executeBlocking(() -> records(registered.result(), tombstones.result())));
        Future<TierOwner> owner = claimTier(data, liveLog);
        return Future.join(known, reserved, owner)
                .compose(ours -> TierParts.onWorker(vertx, () -> {
                    ShardRecords records = new ShardRecords(known.result());
                    copy(data, owner.result(), records::present);
                    addRest(data.archive(), records);
                    StopMark mark = owner.result().newestMark();
                    whole = mark != null && Objects.requireNonNull(restore).hasAllOf(mark);
                    data.reservation().restore(whole ? "" : reserved.result());
                    if (mark != null && whole) {
                        data.reservation().inherit(mark.reservation());
                    }
                    return owner.result();
                }));
    }

    /** True if the last owner has left all its events in the tier, so that a loss in Redis costs none. After {@link #fill}. */
    boolean isWhole() {
        return whole;
    }

    /**
     * Takes the tier over. Redis is asked between the look at the tier's owner and the claim, and answers only while the shard is ours. So a
     * server that was paused during its start can't outbid its successor.
     */
    private Future<TierOwner> claimTier(DataDirectory data, RedisLiveLog liveLog) {
        Future<TierOwner> owner = vertx.executeBlocking(() -> owner(data));
        Future<String> newest = owner.compose(ours -> vertx.executeBlocking(ours::newest));
        return newest.compose(seen -> liveLog.registered())
                .compose(registered -> vertx.executeBlocking(() -> {
                    if (!registered.isEmpty() && newest.result().isEmpty()) {
                        throw noTier();
                    }
                    owner.result().succeed(newest.result());
                    return owner.result();
                }));
    }

    /** The records that Redis has. A tombstone takes the place of a description. */
    private static Map<StreamId, StreamRecord> records(Map<String, String> registered, Collection<String> tombstones)
            throws IOException {
        Map<StreamId, StreamRecord> records = new HashMap<>();
        registered.forEach((name, description) -> {
            StreamRecord record = StreamRecord.described(name, description);
            if (record != null) {
                records.put(record.id(), record);
            }
        });
        for (String text : tombstones) {
            StreamRecord tombstone = StreamRecord.parse(text);
            records.put(tombstone.id(), tombstone);
        }
        return records;
    }

    /** Writes the records that didn't come from the tier. The start finishes the removal of those that are tombstones. */
    private void addRest(Path archive, ShardRecords known) throws IOException {
        Predicate<StreamId> isRestored =
                stream -> Files.exists(Archive.folderOf(archive, stream).resolve(StreamRecords.FILE));
        known.rest(isRestored, url().open()).forEach(new StreamRecords(archive)::create);
    }
}
