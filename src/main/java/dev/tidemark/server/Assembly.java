package dev.tidemark.server;

import dev.tidemark.access.AccessControl;
import dev.tidemark.archive.Archive;
import dev.tidemark.archive.ArchiveReader;
import dev.tidemark.archive.StreamRecord;
import dev.tidemark.archive.StreamRecords;
import dev.tidemark.archive.data.DataDirectory;
import dev.tidemark.archive.store.StreamArchive;
import dev.tidemark.event.Event;
import dev.tidemark.event.StoredRequest;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.Problem;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.fold.ArchiveStreamStore;
import dev.tidemark.fold.FoldPorts;
import dev.tidemark.fold.FoldWorkers;
import dev.tidemark.ingest.StreamIngest;
import dev.tidemark.keeper.ArchivedState;
import dev.tidemark.keeper.IdReservation;
import dev.tidemark.keeper.KeeperGroup;
import dev.tidemark.keeper.KeeperLimits;
import dev.tidemark.keeper.RefusedFor;
import dev.tidemark.keeper.StreamDirectory;
import dev.tidemark.livelog.ManagedLiveLog;
import dev.tidemark.livelog.redis.RedisLiveLog;
import dev.tidemark.read.StreamReads;
import dev.tidemark.read.audit.Audits;
import dev.tidemark.retention.MemoryPressure;
import dev.tidemark.retention.RetentionVerticle;
import dev.tidemark.retention.TierRules;
import dev.tidemark.retention.Windows;
import dev.tidemark.runtime.CallerContext;
import dev.tidemark.runtime.Clock;
import dev.tidemark.runtime.VertxLoops;
import dev.tidemark.runtime.Workers;
import dev.tidemark.server.config.Configuration;
import dev.tidemark.server.config.ConfigurationKey;
import dev.tidemark.server.health.DiskWatch;
import dev.tidemark.stream.LiveStream;
import dev.tidemark.tier.TierOwner;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.security.SecureRandom;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Puts the parts of a server together: each part is built from those above it. Nothing runs yet; {@link Lifecycle} starts the parts.
 *
 * <p>Some parts need one that comes later, and ask for it through this class once a stream is used: keepers ask the fold what is archived,
 * the fold asks the store for archives, and the tier asks for both archives and streams.
 */
public final class Assembly implements ArchivedState {
    private static final int READ_WORKERS = 8;
    /** Number of large bodies that are parsed at the same time. Limited, so that processors are left for the event loops. */
    private static final int PARSE_WORKERS = Math.max(1, Runtime.getRuntime().availableProcessors() / 2);

    /**
     * Number of lanes for folding. A small fold mostly waits for the disk, so several lanes help even on one processor. Each lane may hold
     * some slices, so a small heap has fewer.
     */
    private static final int FOLD_LANES =
            Math.toIntExact(Math.max(2, Math.min(4, Runtime.getRuntime().maxMemory() / (128 << 20))));

    /** The findings of the start, on disk and in Redis. */
    public record Found(
            DataDirectory data,
            LiveLogParts live,
            StreamRecords records,
            StreamRecords.Listing listing,
            Archive archive,
            IdReservation ids,
            AccessControl access,
            @Nullable TierOwner tierOwner) {}

    private final Vertx vertx;
    private final Configuration configuration;
    private final Clock clock;
    private final VertxLoops loops;
    private final RedisLiveLog liveLog;
    private final ManagedLiveLog managed;

    public final Found found;
    public final KeeperGroup keepers;
    public final MemoryPressure pressure;
    public final FoldWorkers fold;
    final ArchiveStreamStore store;
    public final AdoptedSources sources;
    public final StreamDirectory streams;
    public final RetentionVerticle retention;
    public final StreamReads reads;
    public final Audits audits;
    public final DiskWatch disk;
    public final Edges edges;
    /** The copy of the archive in object storage; null if there is none. */
    public final @Nullable TierParts tier;

    final TierRules tierRules;

    Assembly(Vertx vertx, Configuration configuration, Clock clock, Found found) {
        this.vertx = vertx;
        this.configuration = configuration;
        this.clock = clock;
        this.found = found;
        CallerContext callers = CallerContext.of(vertx);
        loops = new VertxLoops(vertx);
        liveLog = found.live().liveLog();
        managed = new ManagedLiveLog(liveLog, this::adoptedArchived);
        keepers = keepers();
        tier = TierParts.of(vertx, configuration, clock, this);
        tierRules = tier == null
                ? TierRules.NONE
                : new TierRules(
                        tier.trimmable(),
                        tier.prunable(),
                        tier.leavable(),
                        configuration.get(ConfigurationKey.TIER_LOCAL_MAX_AGE));
        pressure = new MemoryPressure(
                new Windows(), configuration.get(ConfigurationKey.REDIS_MEMORY_HIGH), clock, keepers::liveLogRoom);
        fold = FoldWorkers.over(
                new FoldPorts(
                        keepers,
                        managed,
                        managed,
                        this::archive,
                        pressure,
                        tierRules.trimmable(),
                        tierRules.prunable(),
                        clock),
                callers,
                FOLD_LANES);
        store = new ArchiveStreamStore(
                found.archive(),
                found.records(),
                managed,
                fold,
                tier == null || configuration.start().isShard() ? null : tier::purgeLater);
        sources = new AdoptedSources(
                vertx,
                configuration,
                clock,
                configuration.textOrNull(ConfigurationKey.REDIS_URL) == null
                        ? null
                        : found.live().address(),
                stream -> store.archive(stream.id()).count());
        streams = new StreamDirectory(
                keepers,
                tier != null && configuration.start().isShard()
                        ? new ShardStreamStore(vertx, store, liveLog, tier)
                        : store,
                sources,
                configuration.streamDefaults(),
                configuration.get(ConfigurationKey.STREAMS_AUTO_CREATE),
                configuration.get(ConfigurationKey.LIMITS_STREAMS),
                configuration.get(ConfigurationKey.LIMITS_STREAMS_PER_MINUTE),
                clock,
                new SecureRandom(),
                callers);
        found.listing().streams().forEach(store::found);
        found.listing().streams().forEach(this::list);
        found.listing().absent().forEach(store::absent);
        found.listing().absent().forEach(this::list);
        long lagMs = configuration.get(ConfigurationKey.FOLD_MAX_LAG);
        retention = new RetentionVerticle(
                streams, fold, pressure, tierRules, liveLog.replicas::areMissing, this::redisMemory, clock, lagMs);
        reads = reads();
        audits = new Audits(streams::view, reads, configuration.servers(), clock);
        disk = disk();
        edges = new Edges(vertx, configuration, found.access(), clock);
    }

    private KeeperGroup keepers() {
        KeeperLimits limits = KeeperLimits.of(
                configuration.get(ConfigurationKey.MEMORY_MAX),
                configuration.get(ConfigurationKey.ACCEPTANCE_MAX_BYTES),
                configuration.get(ConfigurationKey.MEMORY_IDLE_AFTER));
        int count = configuration.get(ConfigurationKey.KEEPERS);
        return new KeeperGroup(vertx, clock, count, liveLog, this, found.ids(), limits);
    }

    @Override
    public Future<Archived> recover(LiveStream stream, int stripe) {
        return fold.recover(stream, stripe);
    }

    @Override
    public Future<List<StoredRequest>> requests(LiveStream stream, int stripe) {
        return fold.requests(stream, stripe);
    }

    @Override
    public Future<@Nullable Event> newest(LiveStream stream) {
        return fold.newest(stream);
    }

    private void adoptedArchived(StreamId stream, Position watermark) {
        sources.archived(this, stream, watermark);
    }

    private StreamArchive archive(StreamId stream) {
        return store.archive(stream);
    }

    private void list(StreamRecord record) {
        streams.found(record.id(), record.settings(), record.createdMs(), record.adoption());
    }

    private Future<MemoryPressure.Usage> redisMemory() {
        return liveLog.memory()
                .map(redis -> new MemoryPressure.Usage(
                        redis.usedMemory(), redis.maxmemory(), keepers.refused(RefusedFor.REDIS_MEMORY)));
    }

    /** The archive of a stream, as readers see it. */
    private ArchiveReader readable(LiveStream stream) {
        StreamArchive archive = store.archive(stream.id());
        return tier == null ? archive : tier.over(archive, stream);
    }

    private StreamReads reads() {
        Workers workers = Workers.of(vertx.createSharedWorkerExecutor("tidemark-read", READ_WORKERS));
        return new StreamReads(new StreamReads.Ports(
                streams,
                this::readable,
                managed,
                workers,
                tier == null ? workers : tier.reads,
                keepers,
                configuration.get(ConfigurationKey.TAIL_TIMEOUT),
                loops,
                fold::status,
                sources::behind,
                clock));
    }

    private DiskWatch disk() {
        return new DiskWatch(
                found.data().path(),
                found.data().archive(),
                found.archive().troubles(),
                found.live().appendOnlyFile(),
                keepers::diskRoom,
                DiskWatch.Space::of);
    }

    /** Warnings about tokens, keys and certificates. Any thread. */
    public List<String> accessWarnings() {
        return edges.warnings();
    }

    /** Takes appends, and manages streams. */
    StreamIngest ingest() {
        return new StreamIngest(
                streams,
                keepers,
                this::archived,
                configuration.limits(),
                Workers.of(vertx.createSharedWorkerExecutor("tidemark-parse", PARSE_WORKERS)),
                loops);
    }

    /** {@code ack=archived}: asks the fold until the watermark has reached the events. */
    private Future<Void> archived(LiveStream stream, Position through) {
        return fold.foldAll(stream)
                .compose(watermark -> watermark.isBefore(through) ? archived(stream, through) : kept(stream, through));
    }

    private Future<Void> kept(LiveStream stream, Position through) {
        return tier == null ? Future.succeededFuture() : tier.keep(stream, through);
    }

    /** Folds a stream for a client; returns a watermark that no later answer falls below. */
    Future<Position> foldNow(StreamName name) {
        LiveStream stream = streams.find(name);
        return stream == null
                ? Future.failedFuture(Problem.noStream(name))
                : retention.foldNow(name).compose(folded -> kept(stream, folded).map(folded));
    }
}
