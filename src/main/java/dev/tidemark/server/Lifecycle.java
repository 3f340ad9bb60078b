package dev.tidemark.server;

import dev.tidemark.archive.Archive;
import dev.tidemark.archive.StreamRecords;
import dev.tidemark.archive.data.AcknowledgedFile;
import dev.tidemark.archive.data.DataDirectory;
import dev.tidemark.archive.data.ReservationFile;
import dev.tidemark.event.id.Position;
import dev.tidemark.http.Backend;
import dev.tidemark.keeper.IdReservation;
import dev.tidemark.keeper.StreamDirectory;
import dev.tidemark.livelog.redis.RedisFacts;
import dev.tidemark.livelog.redis.RedisLiveLog;
import dev.tidemark.runtime.CallerContext;
import dev.tidemark.runtime.Clock;
import dev.tidemark.server.config.Configuration;
import dev.tidemark.server.config.ConfigurationKey;
import dev.tidemark.server.config.TestClock;
import dev.tidemark.server.health.HealthChecks;
import dev.tidemark.server.health.HeapReturn;
import dev.tidemark.server.health.ProcessMetrics;
import dev.tidemark.stream.LiveStream;
import dev.tidemark.tier.TierOwner;
import io.vertx.core.DeploymentOptions;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Starts a server step by step, and stops it by undoing these steps in the reverse order. Each step notes how it is undone as soon as there
 * is something to undo, so a start that fails half-way is taken apart in the same way. {@link Assembly} puts the parts together.
 */
final class Lifecycle implements Service {
    private static final Logger LOG = LoggerFactory.getLogger(Lifecycle.class);
    private static final long QUIET_LOOK_MS = 10;

    /** Longest wait for Redis to confirm a hand-over. Clients wait meanwhile. */
    private static final long HAND_OVER_MS = 1_000;

    /** Longest time for which a leaving shard uploads events that Redis has lost. */
    private static final long RESCUE_MS = 3_000;

    private final Vertx vertx;
    private final Configuration configuration;
    private final Clock clock;
    private final StartSteps steps;

    private volatile int port;
    // Made by the start, or earlier by the preparation of a shard.
    private volatile @Nullable ShardData shardData;
    /** True if other nodes know that Redis may have lost events of this shard. */
    private volatile boolean doubted;

    private volatile @Nullable DataDirectory locked;
    private volatile @Nullable Archive archives;
    private volatile @Nullable RedisLiveLog connected;

    private volatile @Nullable Backend backend;
    /** The parts of the running server; null before that. */
    volatile @Nullable Assembly parts;
    /** The streams, once the shutdown has folded all of them. */
    private volatile @Nullable StreamDirectory folded;

    Lifecycle(Vertx vertx, Configuration configuration, Clock clock) {
        this.vertx = vertx;
        this.configuration = configuration;
        this.clock = clock;
        steps = new StartSteps(vertx);
    }

    @Override
    public int port() {
        return port;
    }

    @Override
    public String url() {
        return configuration.url(configuration.get(ConfigurationKey.HTTP_HOST), port);
    }

    @Override
    public Future<Void> start() {
        return steps.start(() -> lockData()
                .compose(data -> configuration.start().isShard()
                        ? openShard(data)
                        : blocking(() -> FreePorts.check(configuration))
                                .map(steps.next("fetching the streams from the tier"))
                                .compose(free -> TierParts.fill(vertx, configuration, data))
                                .map(steps.next("waiting for Redis, and listing the streams on disk"))
                                .compose(this::openBoth))
                .compose(steps::unlessStopping)
                .map(steps.next("starting the streams"))
                .compose(this::run));
    }

    @Override
    public String step() {
        return steps.step();
    }

    @Override
    public Future<Void> stop() {
        return steps.stop();
    }

    /** Starts the server of a shard; see {@link dev.tidemark.cluster.ShardHost#start}. */
    Future<Void> startShard(boolean doubted) {
        this.doubted = doubted;
        return start();
    }

    /** A number that changes while the start of a shard makes progress. Any thread. */
    long progress() {
        ShardData filling = shardData;
        return filling == null ? 0 : filling.progress();
    }

    /** Does all of a shard's start that others don't see. Neither start nor stop may begin before this has ended. */
    Future<Void> prepareShard() {
        return lockData()
                .compose(data -> shardData().prepare(data, () -> archive(data)).compose(copied -> {
                    RedisLiveLog liveLog = LiveLogParts.external(vertx, configuration, data, clock);
                    connected = liveLog;
                    return liveLog.connectAhead().mapEmpty();
                }));
    }

    private synchronized ShardData shardData() {
        if (shardData == null) {
            shardData = new ShardData(vertx, configuration);
        }
        return shardData;
    }

    /** True if the running server of a shard has lost its prefix or its tier for good. Any thread. */
    boolean isFenced() {
        Assembly.Found found = Objects.requireNonNull(parts).found;
        return found.live().liveLog().isFenced()
                || Objects.requireNonNull(found.tierOwner()).isFenced();
    }

    /** Folds and uploads the streams of a shard that are in use. Appends go on meanwhile. */
    Future<Void> flush() {
        Assembly running = Objects.requireNonNull(parts);
        List<Future<Position>> folds = running.streams.view().stream()
                .filter(stream -> stream.snapshot().isOpen())
                .map(running.fold::foldAll)
                .toList();
        return Future.join(folds)
                .transform(folded -> Objects.requireNonNull(running.tier).uploadAll())
                .compose(uploaded -> tierAnswers(running));
    }

    /**
     * Leaves Redis to the next owner of a shard, once every append is answered. Events that Redis has lost are uploaded first. If that isn't
     * possible, this call fails, and the stripe's fence tells the next owner of the loss.
     */
    Future<Void> release() {
        Assembly running = parts;
        if (running == null) {
            return Future.succeededFuture();
        }
        TierParts tier = Objects.requireNonNull(running.tier);
        return (tier.hasUrgent() ? rescue() : Future.<Void>succeededFuture())
                .transform(tried -> handOver(running, tier));
    }

    private Future<Void> handOver(Assembly running, TierParts tier) {
        return running.keepers.stopIfQuiet().compose(stopped -> {
            if (!stopped) {
                return vertx.timer(QUIET_LOOK_MS).compose(passed -> handOver(running, tier));
            }
            running.fold.end();
            tier.end();
            return writeHandOver(running)
                    .transform(written -> running.found.live().close())
                    .compose(closed -> tier.hasUrgent()
                            ? Future.failedFuture("Redis and the tier may lack events that stay in "
                                    + running.found.data().path())
                            : Future.succeededFuture());
        });
    }

    /** Uploads all events of a shard whose claim Redis has lost. Nobody else has them, and the next owner doesn't read this disk. */
    Future<Void> abandon() {
        Assembly running = parts;
        if (running == null || !running.found.live().liveLog().isUndone()) {
            return Future.succeededFuture();
        }
        running.streams.view().forEach(running.keepers::endWindow);
        return rescue().compose(uploaded -> {
            Assembly.Found found = running.found;
            IdReservation.Stop stop = found.ids().handOver(running.streams.view());
            String reservation = found.data()
                    .reservation()
                    .format(stopped(found.ids(), stop, found.live().facts().runId()));
            return Objects.requireNonNull(running.tier)
                    .stop
                    .leaveMark(reservation)
                    .mapEmpty();
        });
    }

    private Future<Void> rescue() {
        return flush().timeout(RESCUE_MS, TimeUnit.MILLISECONDS);
    }

    /** Tells the next owner where ids and frontiers stand. Without that, the next owner goes on at H, as after a kill. */
    private Future<Void> writeHandOver(Assembly running) {
        if (running.streams.view().stream().anyMatch(LiveStream::hasLossAtEnd)) {
            return Future.succeededFuture();
        }
        Assembly.Found found = running.found;
        ReservationFile file = found.data().reservation();
        IdReservation.Stop stop = found.ids().handOver(running.streams.view());
        return holder(found.live())
                .compose(holder -> found.live().liveLog().reserve(file.format(stopped(found.ids(), stop, holder))))
                .timeout(HAND_OVER_MS, TimeUnit.MILLISECONDS);
    }

    /** Runs a task that blocks. */
    private Future<Void> blocking(Runnable task) {
        return vertx.executeBlocking(() -> {
            task.run();
            return null;
        });
    }

    // ---- the steps

    private Future<DataDirectory> lockData() {
        DataDirectory held = locked;
        if (held != null) {
            return Future.succeededFuture(held);
        }
        return DataLock.take(vertx, configuration, steps).onSuccess(data -> locked = data);
    }

    /** Starts Redis and lists the streams on disk at the same time. Both have ended when this completes. */
    private Future<Assembly.Found> openBoth(DataDirectory data) {
        StreamRecords records = new StreamRecords(data.archive());
        Future<StreamRecords.Listing> listed = vertx.executeBlocking(() -> list(records));
        Future<LiveLogParts> opened =
                LiveLogParts.open(vertx, configuration, data, clock).onSuccess(live -> steps.undoBy(live::close));
        return Future.join(opened, listed)
                .compose(steps::unlessStopping)
                .compose(both -> opened.result().liveLog().registered())
                .compose(steps::unlessStopping)
                .compose(registry -> vertx.executeBlocking(() ->
                        prepare(data, opened.result(), records, listed.result().comparedWith(registry), null)));
    }

    /** Takes the shard over in Redis first. Only then what it has can't change any more. */
    private Future<Assembly.Found> openShard(DataDirectory data) {
        RedisLiveLog liveLog = Objects.requireNonNullElseGet(
                connected, () -> LiveLogParts.external(vertx, configuration, data, clock));
        return LiveLogParts.open(vertx, configuration, liveLog).compose(live -> {
            steps.undoBy(live::close);
            return live.liveLog()
                    .confirmClaim()
                    .compose(counted -> shardData().fill(data, live.liveLog()))
                    .compose(steps::unlessStopping)
                    .compose(tierOwner -> vertx.executeBlocking(() -> {
                        StreamRecords records = new StreamRecords(data.archive());
                        return prepare(data, live, records, list(records), tierOwner);
                    }));
        });
    }

    private StreamRecords.Listing list(StreamRecords records) {
        long startNs = clock.monotonicNs();
        StreamRecords.Listing listing = records.list();
        long tookMs = (clock.monotonicNs() - startNs) / 1_000_000;
        LOG.info("{} streams are on disk, listed in {} ms", listing.streams().size(), tookMs);
        listing.bad().forEach(bad -> LOG.error("{} is left alone: {}", bad.folder(), bad.reason()));
        return listing;
    }

    /** The archives in the data directory. Blocks. */
    private Archive archive(DataDirectory data) {
        Archive made = archives;
        if (made == null) {
            made = new Archive(data.archive(), configuration.limits(), clock::wallMs);
            archives = made;
            steps.undoBy(() -> blocking(this::closeArchives));
        }
        return made;
    }

    private void closeArchives() {
        Archive open = archives;
        archives = null;
        if (open != null) {
            open.end();
        }
    }

    /** Finds out what the previous server left, and reserves new ids. Blocks. */
    private Assembly.Found prepare(
            DataDirectory data,
            LiveLogParts live,
            StreamRecords records,
            StreamRecords.Listing listing,
            @Nullable TierOwner tierOwner) {
        Archive archive = archive(data);
        AcknowledgedFile acknowledged = data.acknowledged();
        steps.undoBy(() -> blocking(acknowledged::close));
        ReservationFile file = data.reservation();
        Position archived = archive.newest();
        boolean hadStreams = configuration.textOrNull(ConfigurationKey.TIER_URL) != null
                && !listing.streams().isEmpty();
        // Owners claim Redis first, and the tier then.
        boolean claimIsLost = tierOwner != null
                && !shardData().isWhole()
                && (doubted || tierOwner.newestShardEpoch() > live.liveLog().claimBefore());
        Predecessor before = Predecessor.of(file, acknowledged, archived, hadStreams, claimIsLost, live.facts(), clock);
        String redis = live.facts().runId();
        CallerContext callers = CallerContext.of(vertx);
        IdReservation ids = new IdReservation(
                (high, start) -> callers.here(holder(live)
                        .compose(holder -> blocking(() -> {
                            file.write(ReservationFile.Reservation.running(high, start, holder, before.lostBelowMs()));
                            acknowledged.reached(archived);
                            if (!configuration.start().isShard()) {
                                acknowledged.force();
                            }
                        }))
                        .compose(written -> configuration.start().isShard()
                                ? vertx.executeBlocking(file::text).compose(live.liveLog()::reserve)
                                : Future.succeededFuture())),
                clock,
                before.startMs(),
                before.clean(),
                before.stop(),
                before.lostBelowMs(),
                new AcknowledgedEntries(acknowledged, before.lastIsKnown()),
                live.liveLog().isAlone());
        ids.begin();
        steps.undoBy(() -> blocking(() -> {
                    closeArchives();
                    writeDown(ids, file, redis);
                })
                .compose(written -> leaveMark()));
        return new Assembly.Found(
                data, live, records, listing, archive, ids, Edges.access(vertx, configuration, clock), tierOwner);
    }

    /** The run id of the Redis whose loss would take acknowledged events. A shard's Redis may have failed over since the start. */
    private Future<String> holder(LiveLogParts live) {
        if (live.liveLog().replicas.haveAll()) {
            return Future.succeededFuture(ReservationFile.REPLICATED);
        }
        return configuration.start().isShard()
                ? live.liveLog().facts().map(RedisFacts::runId)
                : Future.succeededFuture(live.facts().runId());
    }

    /** Writes down that the server stopped in order, if nothing is left unfolded. */
    private void writeDown(IdReservation ids, ReservationFile file, String redis) {
        StreamDirectory streams = folded;
        if (streams != null) {
            file.write(stopped(ids, ids.stop(streams.view()), redis));
        }
    }

    private static ReservationFile.Reservation stopped(IdReservation ids, IdReservation.Stop stop, String redis) {
        long highMs = Math.max(ids.startMs(), ids.usedMs() + 1);
        return new ReservationFile.Reservation(highMs, true, redis, stop.ms(), ids.lostBelowMs(), stop.frontiers());
    }

    private Future<Void> run(Assembly.Found found) {
        Assembly parts = new Assembly(vertx, configuration, clock, found);
        HealthChecks health = new HealthChecks(
                vertx,
                parts,
                configuration.get(ConfigurationKey.METRICS_STREAMS),
                configuration.start().isShard() ? () -> "" : new ProcessMetrics(parts.edges.view())::scrape,
                clock,
                TestClock.isWanted(configuration),
                steps::areStopping);
        long idleAfterMs = configuration.get(ConfigurationKey.MEMORY_IDLE_AFTER);
        BackgroundWork background = new BackgroundWork(vertx, parts, clock, idleAfterMs, steps::areStopping);
        steps.undoBy(parts.keepers::stop);
        return parts.fold
                .deploy(vertx, this::deployed)
                .compose(running -> parts.keepers.start())
                .compose(running -> vertx.deployVerticle(parts.retention, new DeploymentOptions()))
                .onSuccess(this::deployed)
                .compose(running -> parts.sources.deploy(parts, this::deployed))
                .compose(running -> background.watchDisk())
                .compose(looked -> parts.tier == null ? Future.succeededFuture() : parts.tier.firstLook())
                .compose(looked -> tierAnswers(parts))
                .onSuccess(looked -> serve(parts, health))
                .compose(open -> configuration.start().isShard()
                        ? Future.succeededFuture()
                        : listen().compose(listening -> warmUp(found)))
                .onSuccess(ready -> {
                    steps.undoBy(() -> {
                        if (configuration.start().isShard()) {
                            // The next owner does all that, and subscribers mustn't wait for an upload.
                            Objects.requireNonNull(parts.tier).end();
                            parts.reads.stop();
                        }
                        return background.ended();
                    });
                    background.start();
                    HeapReturn.every(idleAfterMs);
                });
    }

    /** A shard needs its tier from the start. Then the next owner can tell an empty tier from one whose disk isn't mounted. */
    private Future<Void> tierAnswers(Assembly parts) {
        TierParts tier = parts.tier;
        return tier == null
                        || !configuration.start().isShard()
                        || tier.figures().isReached()
                ? Future.succeededFuture()
                : Future.failedFuture("the tier doesn't answer: " + tier.warning());
    }

    private Future<Void> warmUp(Assembly.Found found) {
        return WarmUp.run(
                vertx,
                configuration.get(ConfigurationKey.HTTP_HOST),
                port,
                configuration.isTls(),
                found.access().ownToken,
                found.listing().streams());
    }

    /** Tells the tier of a stop in order, so that a start from there announces no loss. */
    private Future<?> leaveMark() {
        Assembly ran = parts;
        return ran == null || ran.tier == null ? Future.succeededFuture() : ran.tier.stop.leaveMark();
    }

    private void deployed(String verticle) {
        steps.undoBy(() -> vertx.undeploy(verticle));
    }

    /** Makes the streams ready for requests. A shutdown closes the edges first, then folds what clients have appended. */
    private void serve(Assembly parts, HealthChecks health) {
        if (!configuration.start().isShard()) {
            steps.undoBy(() -> new LastFold(vertx, clock, parts)
                    .run(configuration.get(ConfigurationKey.SHUTDOWN_TIMEOUT))
                    .onSuccess(all -> folded = all && port > 0 ? parts.streams : null));
        }
        steps.undoBy(() -> parts.edges.undeploy().onComplete(ended -> parts.reads.stop()));
        backend = new Backend(parts.ingest(), parts.reads, parts::foldNow, health);
        this.parts = parts;
    }

    /** The parts that answer requests, once the server has started. */
    Backend backend() {
        return Objects.requireNonNull(backend);
    }

    /** Lets clients in. A shard's server doesn't do that by itself, because its node has the edges. */
    Future<Void> listen() {
        Assembly running = Objects.requireNonNull(parts);
        return running.edges.deploy(running, backend()).onSuccess(open -> port = running.edges.port());
    }
}
