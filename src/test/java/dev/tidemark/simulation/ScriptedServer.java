package dev.tidemark.simulation;

import dev.tidemark.archive.data.Disk;
import dev.tidemark.backend.Backend;
import dev.tidemark.event.Event;
import dev.tidemark.event.chunk.Slice;
import dev.tidemark.event.id.Gap;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.Problem;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.ingest.AppendRequest;
import dev.tidemark.ingest.BodyMemory;
import dev.tidemark.ingest.BodyOptions;
import dev.tidemark.ingest.LifeOptions;
import dev.tidemark.ingest.ProducerHeaders;
import dev.tidemark.livelog.FakeLiveLog;
import dev.tidemark.read.ReadRequest;
import dev.tidemark.read.Reads;
import dev.tidemark.read.View;
import dev.tidemark.shard.ShardFigures;
import dev.tidemark.simulation.machine.World;
import io.vertx.core.Future;
import io.vertx.core.buffer.Buffer;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.function.Function;

/** A single server on a simulated machine, for scripts that name their own streams and events. Lags are the defaults. */
final class ScriptedServer {
    static final String TIER = "file:///simulated";

    interface Script {
        void run(ScriptedServer server) throws IOException;
    }

    /** A complete read. */
    record Read(NavigableMap<Position, String> byId, List<Gap> gaps) {
        List<String> events() {
            return List.copyOf(byId.values());
        }
    }

    final World world;
    final Site site;
    /** The settings of the next start. */
    final Map<String, String> settings;

    ScriptedServer(World world, Site site, Map<String, String> settings) {
        this.world = world;
        this.site = site;
        this.settings = settings;
    }

    /** Starts a server whose streams begin young, and runs a script. */
    static void run(Path work, Map<String, String> settings, Script script) throws Exception {
        run(new World(1, line -> {}), work, settings, script);
    }

    static void run(World world, Path work, Map<String, String> settings, Script script) throws Exception {
        Map<String, String> all = new TreeMap<>(Map.of("archive.young_bytes", "2KiB"));
        all.putAll(settings);
        Plan plan = new Plan(Plan.Kind.SERVER, Plan.Loss.NOTHING, true, true, false, false, false, all, List.of());
        ScriptedServer server = new ScriptedServer(world, new Site(world, plan, work), all);
        world.time.host(() -> {
            try {
                server.start();
                script.run(server);
                return server;
            } finally {
                server.site.close();
            }
        });
    }

    void start() throws IOException {
        String refusal = site.tryStart();
        world.check(refusal.isEmpty(), "the start is refused: %s", refusal);
    }

    void stop() throws IOException {
        site.stop(false);
    }

    /** The data directory while no server runs. */
    Path directory() {
        return site.owner.machine.remains();
    }

    /** Starts on an empty directory and an empty Redis. */
    void startFromTier() throws IOException {
        Disk.deleteTree(directory());
        world.redis.restore(new FakeLiveLog().image());
        start();
    }

    ShardFigures figures() {
        return site.owner.shard().figures();
    }

    /** @throws Problem if the request is refused */
    private <T> T call(Function<Backend, Future<T>> request) {
        Future<T> response = site.owner.send(request);
        if (!site.owner.await("a request", response)) {
            throw response.cause() instanceof Problem problem ? problem : new IllegalStateException(response.cause());
        }
        return response.result();
    }

    void create(String stream, Map<String, Object> with) {
        call(backend -> backend.ingest().put(new StreamName(stream), with));
    }

    void delete(String stream) {
        call(backend -> backend.ingest().delete(new StreamName(stream)));
    }

    /** Appends a JSON string. Creates the stream if needed. */
    Position append(String stream, String event) {
        if (!has(stream)) {
            create(stream, Map.of("live_max_age", "1s"));
        }
        AppendRequest append = new AppendRequest(
                new StreamName(stream),
                "application/json",
                null,
                null,
                Buffer.buffer('"' + event + '"'),
                new BodyMemory(1 << 30, world.time).share(() -> {}),
                true,
                ProducerHeaders.NONE,
                null,
                "script",
                false,
                false,
                BodyOptions.NONE,
                AppendRequest.WHOLE,
                new LifeOptions(null, Map.of()));
        return call(backend -> backend.ingest().append(append)).ids().get(0).position();
    }

    boolean has(String stream) {
        return site.owner.shard().streams().find(new StreamName(stream)) != null;
    }

    void fold(String stream) {
        call(backend -> backend.folds().foldNow(new StreamName(stream)));
    }

    /** Appends each event, and folds it. */
    void archive(String stream, String... events) {
        for (String event : events) {
            append(stream, event);
            fold(stream);
        }
    }

    /** @throws Problem if the read is refused, or isn't complete */
    Read read(String stream) {
        Read read = new Read(new TreeMap<>(), new ArrayList<>());
        ReadRequest all = new ReadRequest(null, null, null, null, Long.MAX_VALUE, false, View.LIVE, true);
        return call(backend -> backend.reads().scan(new StreamName(stream), all).compose(scan -> pull(scan, read)));
    }

    private Future<Read> pull(Reads.Scan scan, Read read) {
        return scan.next(1_000, 1 << 16).compose(page -> {
            if (!page.complete()) {
                throw new Problem(Problem.Kind.UNAVAILABLE, "the read isn't complete");
            }
            for (Slice slice : page.events()) {
                for (int i = slice.from(); i < slice.to(); i++) {
                    Event event = slice.chunk().event(i);
                    world.check(read.byId.ceilingKey(event.id()) == null, "%s is repeated or out of order", event.id());
                    read.byId.put(event.id(), new String(event.payload(), StandardCharsets.UTF_8).replace("\"", ""));
                }
            }
            read.gaps.addAll(page.gaps());
            return page.end() ? Future.succeededFuture(read) : pull(scan, read);
        });
    }

    void assertWhole(String stream, String... events) {
        Read read = read(stream);
        world.check(read.events().equals(List.of(events)) && read.gaps.isEmpty(), "%s has %s", stream, read);
    }
}
