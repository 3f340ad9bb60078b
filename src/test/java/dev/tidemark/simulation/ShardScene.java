package dev.tidemark.simulation;

import static dev.tidemark.simulation.Plan.Kind.CLUSTER;
import static dev.tidemark.simulation.Plan.Kind.SERVER;
import static dev.tidemark.simulation.Plan.Kind.SERVER_WITH_TIER;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.archive.data.Disk;
import dev.tidemark.event.id.Gap;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.event.id.StripeId;
import dev.tidemark.ingest.ProducerHeaders;
import dev.tidemark.keeper.KeeperStream;
import dev.tidemark.livelog.FakePrefix;
import dev.tidemark.read.View;
import dev.tidemark.simulation.machine.World;
import dev.tidemark.support.Seed;
import io.vertx.core.Future;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;

/**
 * The simulated shard, for a script: a test that chooses each step and each fault. The seed only orders the tasks, so a script holds with any.
 * Lags are the defaults, unless the script sets others.
 */
final class ShardScene extends ScriptedClient {
    static final String TIER = "file:///simulated";
    /** Streams begin in the shared queue, and are soon idle. */
    static final String YOUNG = "archive.young_bytes=2KiB memory.idle_after=1s";

    static final String FOLDERS = "archive.young_bytes=none";

    interface Script {
        void run(ShardScene scene) throws IOException;
    }

    final Model model;
    final Writers writers;
    /** The settings of the next start. */
    final Map<String, String> settings;

    private final Plan plan;

    private ShardScene(World world, Plan plan, Path work) {
        super(world, new Site(world, plan, work));
        this.plan = plan;
        settings = plan.settings();
        model = new Model(world, plan, site);
        writers = new Writers(world, site, model);
        writers.mayAwaitArchive = false;
        writers.sendsHeaders = false;
        site.killsStarts = false;
        world.redisReports.maxBytes = 1 << 30;
    }

    /** @param settings such as {@code fold_max_lag=1s tier.max_lag=6s}; of two values the later counts */
    static void play(Plan.Kind kind, String settings, Script script) throws Exception {
        play(newWorld(settings), kind, settings, script);
    }

    /** A world whose Redis has a replica only if the settings want one. */
    static World newWorld(String settings) {
        World world = Seeds.newWorld(Seed.value());
        world.redis.replicas = settings.contains("redis.replicas") ? 1 : 0;
        return world;
    }

    static void play(World world, Plan.Kind kind, String settings, Script script) throws Exception {
        Map<String, String> all = new TreeMap<>(
                switch (kind) {
                    case SERVER -> Map.<String, String>of();
                    case SERVER_WITH_TIER -> Map.of("tier.url", TIER);
                    case CLUSTER -> Map.of("tier.url", TIER, "cluster.shards", "1");
                });
        Stream.of(settings.split(" "))
                .filter(pair -> !pair.isEmpty())
                .map(pair -> pair.split("=", 2))
                .forEach(pair -> all.put(pair[0], pair[1]));
        boolean young = !settings.contains(FOLDERS);
        Plan plan = new Plan(kind, Plan.Loss.EVERYTHING, true, young, false, false, false, all, List.of());
        Path work = Seeds.newDirectory();
        ShardScene scene = new ShardScene(world, plan, work);
        try {
            world.time.host(() -> {
                try {
                    scene.start();
                    // The background work begins a moment after the start.
                    scene.run(2_000);
                    script.run(scene);
                    return scene;
                } finally {
                    scene.site.close();
                }
            });
        } finally {
            // The simulation's thread counts as an event loop, where each deleted file would be logged as an error.
            Disk.deleteTree(work);
        }
    }

    /** Appends small events in large batches. */
    List<String> flood(String stream, int count) {
        List<String> events =
                world.random.ints(count).mapToObj(number -> "e" + number).toList();
        for (int from = 0; from < count; from += 2_000) {
            appendAll(stream, events.subList(from, Math.min(count, from + 2_000)), ProducerHeaders.NONE);
        }
        return new ArrayList<>(events);
    }

    void beginToDelete(String stream) {
        var unused = site.owner.send(backend -> backend.ingest().delete(new StreamName(stream)));
    }

    // ---- time

    void run(long ms) throws IOException {
        site.run(ms);
    }

    void runUntil(String what, BooleanSupplier holds) {
        world.check(world.time.runUntil(holds, 900_000), "it never happens that %s", what);
    }

    /** Waits until a stream has left Redis. */
    void awaitIdle(String stream) {
        runUntil(
                stream + " is idle",
                () -> kept(stream).isIdle() && !world.redis.registry().containsKey(new StreamName(stream)));
        // The response of Redis ends the rest.
        world.time.run(200);
    }

    /** Waits until Redis has no event of a stream. */
    void awaitTrim(String stream) {
        StripeId key = kept(stream).stripe(0);
        runUntil(
                stream + " is trimmed",
                () -> !world.redis.exists(key) || world.redis.entries(key).isEmpty());
    }

    // ---- faults

    @Override
    void start() throws IOException {
        if (plan.inCluster()) {
            site.start();
        } else {
            super.start();
        }
    }

    void kill() throws IOException {
        site.kill(false);
    }

    void killAndStart() throws IOException {
        kill();
        start();
    }

    void stopAndStart() throws IOException {
        stop();
        start();
    }

    /** Stops a single server while its tier is unreachable. It leaves no mark, so its next run takes appends without the tier. */
    void stopWithoutMark() throws IOException {
        int before = world.failingRequestsPercent;
        world.failingRequestsPercent = 100;
        stop();
        world.failingRequestsPercent = before;
    }

    /** Removes the marker by which Redis refuses a data directory from before an erasure or a deletion. */
    void acceptOlderCopy() {
        FakePrefix.dropProgress(world.redis, "removal");
    }

    void emptyRedis() {
        world.emptyRedis();
        model.lose(false);
    }

    /** Starts the next owner with the archives alone, as after a restore. */
    void loseRedisWithTheOwner() throws IOException {
        kill();
        emptyRedis();
        start();
    }

    /** Ends a cluster's owner like a kill, except that it records its end. So the next one needn't wait for the tier. */
    void abort() throws IOException {
        kill();
        world.redis.forgetLate();
        FakePrefix.release(world.redis);
    }

    /** {@linkplain #abort Aborts} a cluster's owner, and lets the next one serve while the tier is unreachable. */
    void killAndStartInterim() throws IOException {
        abort();
        world.failingRequestsPercent = 100;
        start();
        assertTrue(site.isInterim());
    }

    /** A view of the bucket's objects whose names begin so. */
    NavigableMap<String, byte[]> objects(String prefix) {
        return world.bucket.subMap(prefix, true, prefix + Character.MAX_VALUE, false);
    }

    // ---- streams whose responses the model checks

    void await(Future<?> request) {
        assertTrue(site.owner.await("a request", request), request::toString);
    }

    /** Creates a stream with some archived events. */
    History create(StreamKind kind) throws IOException {
        await(writers.create(kind));
        History stream = model.look(kind);
        append(stream);
        append(stream);
        site.run(2_000);
        await(writers.fold(stream));
        return stream;
    }

    void append(History stream) {
        await(writers.withKey(stream).get());
    }

    KeeperStream kept(History stream) {
        return kept(stream.kind.stream.value());
    }

    /** Checks that a read has each event or names its gap, and that the audit adds up. */
    void checkWhole(History stream) {
        Future<Boolean> whole = new Readers(world, site).read(stream, Position.ZERO, false, View.LIVE, false);
        await(whole);
        assertTrue(whole.result());
        if (!model.silentLosses.mayHaveRivals(stream)) {
            assertAuditAddsUp(stream.kind.stream.value());
        }
    }

    /** The ranges that a read of a whole stream names as missing. */
    List<Gap> gaps(StreamKind kind) {
        return GapEnds.ranges(read(kind.stream.value()).gaps());
    }
}
