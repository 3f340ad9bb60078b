package dev.tidemark.server;

import dev.tidemark.archive.ArchiveReader;
import dev.tidemark.archive.StreamRecord;
import dev.tidemark.archive.data.DataDirectory;
import dev.tidemark.archive.data.Disk;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.Problem;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.event.settings.Units;
import dev.tidemark.livelog.redis.RedisLiveLog;
import dev.tidemark.runtime.Clock;
import dev.tidemark.runtime.Workers;
import dev.tidemark.server.config.Configuration;
import dev.tidemark.server.config.ConfigurationKey;
import dev.tidemark.stream.LiveStream;
import dev.tidemark.stream.SafeMark;
import dev.tidemark.tier.ObjectStore;
import dev.tidemark.tier.StoreTrial;
import dev.tidemark.tier.StoreUrl;
import dev.tidemark.tier.Tier;
import dev.tidemark.tier.TierFigures;
import dev.tidemark.tier.TierOwner;
import dev.tidemark.tier.TierUpload;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.WorkerExecutor;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The archive's copy in object storage, as the server runs it: one worker for uploads, and some for reads. Only there with {@code tier.url}. */
public final class TierParts {
    private static final Logger LOG = LoggerFactory.getLogger(TierParts.class);
    private static final int READ_WORKERS = 8;
    /** Longest time for a call on these workers, which wait for another machine. */
    private static final long CALL_HOURS_MAX = 24;
    /** Longest wait of a start for the first look at the tier. */
    private static final long FIRST_LOOK_MS = 5_000;
    /** Time for an upload that a client waits for: as long as {@code ack=archived} waits. */
    private static final long AWAITED_NS = 10_000_000_000L;

    private static final long AWAITED_RETRY_MS = 500;

    /** Longest wait of a shard's deletion for its tombstone in the tier. */
    private static final long BURY_MS = 3_000;

    /** Time for which retention waits for a tier that is away and not required. */
    private static final long AWAY_NS = TimeUnit.HOURS.toNanos(1);

    /** Deleted streams that are removed before uploads have their turn again. */
    private static final int BEAT_PURGES_MAX = 256;

    /** Pause between two trials of a store that lacks something. */
    private static final long TRIAL_NS = 60_000_000_000L;

    private final Vertx vertx;
    private final Tier tier;
    private final boolean required;
    private final boolean ofShard;
    private final Clock clock;
    private final Assembly parts;
    private final Workers uploads;
    /** Reads of older events, which mustn't hold up those of local files. */
    final Workers reads;

    final TierStop stop;

    /** The bucket, until it has passed its trial. On the worker for uploads, like the next one. */
    private @Nullable ObjectStore untried;

    private long trialAtNs;
    /** The findings of the last trial. */
    private volatile String lacking = "";

    /** Deleted streams of which something may be left, with their numbers of stripes. Any thread. */
    private final Map<StreamId, Integer> deleted = new ConcurrentHashMap<>();

    /** Deleted streams whose clients wait for the tombstones in the tier. Any thread. */
    private final Queue<StreamId> unburied = new ConcurrentLinkedQueue<>();

    /** Time of the last beat that reached the tier, or of the start. */
    private volatile long reachedNs;

    private TierParts(Vertx vertx, Tier tier, boolean required, boolean ofShard, Clock clock, Assembly parts) {
        this.vertx = vertx;
        this.tier = tier;
        this.required = required;
        this.ofShard = ofShard;
        this.clock = clock;
        this.parts = parts;
        reachedNs = clock.monotonicNs();
        trialAtNs = reachedNs;
        stop = new TierStop(vertx, parts, tier.upload);
        // Pools of the same name are one, and the shards of a node must not wait for each other.
        uploads = Workers.of(
                pool(vertx, "tidemark-tier-" + parts.found.data().id().substring(0, 8), 1));
        reads = Workers.of(pool(vertx, "tidemark-tier-read", READ_WORKERS));
        if (ofShard) {
            for (StreamRecord stream : parts.found.listing().unfinished()) {
                deleted.put(stream.id(), stream.fixed().stripes());
            }
        }
    }

    private static WorkerExecutor pool(Vertx vertx, String name, int threads) {
        return vertx.createSharedWorkerExecutor(name, threads, CALL_HOURS_MAX, TimeUnit.HOURS);
    }

    /**
     * Null without {@code tier.url}: nothing of the tier is loaded then.
     *
     * @param parts the server, which is being put together: its later parts are used only while it runs
     */
    static @Nullable TierParts of(Vertx vertx, Configuration configuration, Clock clock, Assembly parts) {
        String url = configuration.textOrNull(ConfigurationKey.TIER_URL);
        if (url == null) {
            return null;
        }
        DataDirectory data = parts.found.data();
        boolean required = configuration.get(ConfigurationKey.TIER_REQUIRED);
        StoreUrl address = StoreUrl.parse(url);
        ObjectStore store = address.open();
        Tier tier = new Tier(
                store,
                Objects.requireNonNullElseGet(
                        parts.found.tierOwner(), () -> new TierOwner(store, data.id(), 0, data.path())),
                data.path(),
                configuration.servers(),
                new Tier.Pace(
                        configuration.get(ConfigurationKey.TIER_MAX_LAG),
                        configuration.get(ConfigurationKey.TIER_UPLOADS_PER_MINUTE),
                        configuration.get(ConfigurationKey.TIER_LOCAL_MAX_AGE) != Units.NONE),
                () -> parts.streams.view().stream()
                        .map(stream -> source(stream, parts))
                        .toList(),
                stream -> moved(stream, required, parts),
                clock);
        TierParts made =
                new TierParts(vertx, tier, required, configuration.start().isShard(), clock, parts);
        // A node has tried the store for all its shards.
        made.untried = made.ofShard || address.directory() != null ? null : store;
        return made;
    }

    private static TierUpload.Source source(LiveStream stream, Assembly parts) {
        return new TierUpload.Source(
                stream.id(),
                stream.settings(),
                () -> parts.store.archive(stream.id()),
                parts.store.revision(stream.id()));
    }

    /** Has the seam copied and the stream trimmed, which both wait for a required tier. */
    private static void moved(StreamId id, boolean required, Assembly parts) {
        LiveStream stream = required ? parts.streams.find(id.name()) : null;
        if (stream != null && stream.id().equals(id)) {
            parts.fold.copySeam(stream);
            parts.retention.copied(stream);
        }
    }

    // ---- the start of a new data directory

    /**
     * Gives a new data directory the streams that the tier has, each with its newest events. Older ones are read from the tier. Does nothing
     * if a server has used the directory before: then its archive may lie on a disk that isn't mounted. Without {@code tier.url}, fails if
     * only a tier has older events. Fails also if another server has used the tier since this directory did.
     */
    static Future<DataDirectory> fill(Vertx vertx, Configuration configuration, DataDirectory data) {
        String url = configuration.textOrNull(ConfigurationKey.TIER_URL);
        if (url == null) {
            return vertx.executeBlocking(() -> withoutTier(data), false);
        }
        StoreUrl store = StoreUrl.parse(url);
        return onWorker(vertx, () -> {
                    boolean isNew = data.reservation().read() == null
                            && Disk.entries(data.archive()).isEmpty();
                    if (isNew) {
                        TierStart.fill(store, configuration.streamDefaults(), data);
                    }
                    return isNew;
                })
                .compose(isNew -> isNew
                        ? Future.succeededFuture(data)
                        : onWorker(vertx, () -> TierStart.unlessOutdated(store, data))
                                .timeout(FIRST_LOOK_MS, TimeUnit.MILLISECONDS)
                                .recover(failure -> failure instanceof TimeoutException
                                        ? Future.succeededFuture(data)
                                        : Future.failedFuture(failure)));
    }

    /** Runs a step of a start that waits for the tier. */
    static <T> Future<T> onWorker(Vertx vertx, Callable<T> step) {
        WorkerExecutor pool = pool(vertx, "tidemark-tier-start", READ_WORKERS);
        // Vert.x interrupts the threads of a pool that nobody refers to.
        return pool.executeBlocking(step, false).eventually(pool::close);
    }

    private static DataDirectory withoutTier(DataDirectory data) {
        Path needed = data.path().resolve(Tier.NEEDED);
        if (Files.exists(needed)) {
            throw new StartException(
                    "tier.url is none, but older events of this data directory are only in the tier that it had."
                            + " Set tier.url as before. If nobody needs these events any more, remove " + needed,
                    null);
        }
        return data;
    }

    // ---- the running server

    ArchiveReader over(ArchiveReader local, LiveStream stream) {
        return tier.over(local, stream.id(), stream.stripes());
    }

    public TierFigures figures() {
        return tier.figures;
    }

    /** The mark above which nothing is trimmed. */
    SafeMark trimmable() {
        return required ? tier::safe : SafeMark.NOT_NEEDED;
    }

    /**
     * The mark up to which retention may remove files. Going beyond it costs the copy its older events, so that happens only if the tier isn't
     * required, and has been away for long or the disk is full.
     */
    SafeMark prunable() {
        return stream -> required || !isGivenUp() ? tier.safe(stream) : Position.MAX;
    }

    private boolean isGivenUp() {
        return !figures().isReached()
                && (clock.monotonicNs() - reachedNs > AWAY_NS
                        || !parts.disk.failure().isEmpty());
    }

    /** The mark up to which archive files may leave the local disk. */
    SafeMark leavable() {
        return tier::readable;
    }

    /** Anything that an operator must know, in words; empty if all is well. */
    public String warning() {
        String warning = figures().warning();
        if (required && (!figures().isReached() || figures().isLagging())) {
            warning += "; until the tier has them (tier.required), nothing newer is trimmed, and Redis fills up";
        }
        if (!warning.isEmpty() && !tier.upload.hasClaimed() && parts.found.ids().isAllFolded()) {
            warning +=
                    "; the tier doesn't know of this start, so a start from there may not announce newer events as lost";
        }
        return lacking.isEmpty() || warning.isEmpty() ? lacking + warning : lacking + "; " + warning;
    }

    /** Uploads what is due, and everything while events can't be trimmed from a full Redis, or while replicas are missing. */
    Future<?> beat() {
        return upload().compose(done -> figures().isReached() ? purge() : Future.<Void>succeededFuture());
    }

    /** Has the rest of a deleted stream removed with one of the next beats. */
    void purgeLater(StreamId stream, int stripes) {
        deleted.put(stream, stripes);
    }

    /**
     * Stores the tombstone of a shard's deleted stream in the tier, so that the deletion outlasts a Redis that comes back older. Completes in
     * any case after some seconds: Redis has the tombstone, and a later beat tries again.
     */
    Future<Void> bury(StreamId stream) {
        unburied.add(stream);
        // One call serves all clients that were waiting in line.
        Future<?> buried = uploads.call(() -> {
            tier.upload.bury(
                    Stream.generate(unburied::poll).takeWhile(Objects::nonNull).toList());
            return this;
        });
        return buried.timeout(BURY_MS, TimeUnit.MILLISECONDS).<Void>mapEmpty().otherwiseEmpty();
    }

    /** Removes deleted streams from Redis and from the tier. The tombstone goes last, so the next server can finish this. */
    private Future<Void> purge() {
        List<StreamId> some = deleted.keySet().stream().limit(BEAT_PURGES_MAX).toList();
        if (some.isEmpty()) {
            return Future.succeededFuture();
        }
        return uploads.call(() -> tier.upload.remove(some))
                .compose(gone -> Future.join(gone.stream().map(this::forget).toList()))
                .mapEmpty();
    }

    private Future<Void> forget(StreamId stream) {
        RedisLiveLog liveLog = parts.found.live().liveLog();
        return liveLog.delete(stream, deleted.getOrDefault(stream, 1))
                .compose(gone -> ofShard ? liveLog.dropTombstone(stream) : parts.store.dropTombstone(stream))
                .onSuccess(dropped -> deleted.remove(stream));
    }

    private Future<?> upload() {
        return uploads.call(() -> {
            boolean unreplicated = parts.found.live().liveLog().replicas.areMissing();
            tier.upload.beat(required && (parts.pressure.isOn() || unreplicated));
            tryStore();
            if (figures().isReached()) {
                reachedNs = clock.monotonicNs();
                if (required) {
                    uploadUrgent();
                }
            }
            return this;
        });
    }

    /** Tries the bucket until nothing is missing. A server that has its data runs in any case, so the findings go to log and health. */
    private void tryStore() {
        ObjectStore store = untried;
        if (store == null || clock.monotonicNs() - trialAtNs < 0) {
            return;
        }
        try {
            DataDirectory data = parts.found.data();
            String found = StoreTrial.of(store, data.id(), data.path()).warning();
            if (found.isEmpty()) {
                untried = null;
            } else if (!found.equals(lacking)) {
                LOG.warn("{}", found);
            }
            lacking = found;
        } catch (IOException away) {
            LOG.debug("the store is tried later: {}", away.getMessage());
        }
        trialAtNs = clock.monotonicNs() + TRIAL_NS;
    }

    /** Uploads events that were folded in a hurry, such as those that Redis has lost. Only this disk may have them. */
    private void uploadUrgent() throws IOException {
        tier.upload.now(parts.streams.view().stream()
                .filter(this::isUrgent)
                .map(stream -> source(stream, parts))
                .toList());
    }

    private boolean isUrgent(LiveStream stream) {
        return !stream.id().generation().isAdopted() && stream.foldSoonThrough().isAfter(tier.safe(stream.id()));
    }

    /** True if there are events that only this server may have. Any thread. */
    boolean hasUrgent() {
        return parts.streams.view().stream().anyMatch(this::isUrgent);
    }

    /**
     * Looks at the tier before clients come, so that reads of old events find it. If it doesn't answer soon, a single server lets them in all
     * the same. A shard has no watermark to show before that.
     */
    Future<?> firstLook() {
        return ofShard ? upload() : Future.any(upload(), vertx.timer(FIRST_LOOK_MS));
    }

    /**
     * Completes when folded events count as archived for clients. A shard's disk goes with its node, so a shard uploads them first. Fails
     * with a {@link Problem} if the tier doesn't take them.
     */
    Future<Void> keep(LiveStream stream, Position through) {
        return ofShard ? keep(stream, through, clock.monotonicNs()) : Future.succeededFuture();
    }

    private Future<Void> keep(LiveStream stream, Position through, long sinceNs) {
        BooleanSupplier awaited = () -> clock.monotonicNs() - sinceNs < AWAITED_NS && !stream.isDeleted();
        BooleanSupplier kept = () -> !tier.safe(stream.id()).isBefore(through);
        return uploads.call(() -> {
                    // One upload serves all clients that were waiting in line.
                    if (!kept.getAsBoolean() && awaited.getAsBoolean()) {
                        tier.upload.now(source(stream, parts));
                    }
                    return this;
                })
                .transform(tried -> {
                    if (kept.getAsBoolean()) {
                        return Future.succeededFuture();
                    }
                    if (awaited.getAsBoolean() && stream.isOurs()) {
                        return vertx.timer(AWAITED_RETRY_MS).compose(passed -> keep(stream, through, sinceNs));
                    }
                    return Future.failedFuture(new Problem(
                            Problem.Kind.UNAVAILABLE,
                            "stream '" + stream.name() + "' can't be copied to object storage now"));
                });
    }

    /** Uploads nothing more, because another server does that from now on. */
    void end() {
        tier.upload.stop();
    }

    /** Uploads everything that is folded, and the tombstones. */
    Future<?> uploadAll() {
        return uploads.call(() -> {
            tier.upload.finish();
            if (figures().isReached()) {
                var unused = tier.upload.remove(List.copyOf(deleted.keySet()));
            }
            if (!ofShard) {
                tier.upload.finishDeleting();
            }
            return this;
        });
    }
}
