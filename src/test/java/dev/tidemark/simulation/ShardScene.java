package dev.tidemark.simulation;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.event.id.Gap;
import dev.tidemark.event.id.Position;
import dev.tidemark.keeper.KeeperStream;
import dev.tidemark.livelog.FakeLiveLog;
import dev.tidemark.read.ReadRequest;
import dev.tidemark.read.Reads;
import dev.tidemark.read.View;
import dev.tidemark.simulation.machine.World;
import io.vertx.core.Future;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** The simulated shard with default lags, for a test that chooses each step. The {@link Model} checks each read. */
final class ShardScene {
    interface Script {
        void run(ShardScene scene) throws IOException;
    }

    final World world = new World(1, line -> {});
    final Site site;
    final Model model;
    final Writers writers;

    private ShardScene(Plan plan, Path work) {
        site = new Site(world, plan, work);
        model = new Model(world, plan, site);
        writers = new Writers(world, site, model);
        writers.mayAwaitArchive = false;
    }

    /** @param youngBytes the value of {@code archive.young_bytes} */
    static void play(Plan.Kind kind, String youngBytes, Path work, Script script) throws Exception {
        Map<String, String> settings = new TreeMap<>(Map.of("archive.young_bytes", youngBytes));
        if (kind != Plan.Kind.SERVER) {
            settings.put("tier.url", "file:///simulated");
        }
        if (kind == Plan.Kind.CLUSTER) {
            settings.put("cluster.shards", "1");
        }
        ShardScene scene = new ShardScene(
                new Plan(
                        kind,
                        Plan.Loss.EVERYTHING,
                        true,
                        !youngBytes.equals("none"),
                        false,
                        false,
                        false,
                        settings,
                        List.of()),
                work);
        scene.world.time.host(() -> {
            try {
                scene.site.start();
                script.run(scene);
                return scene;
            } finally {
                scene.site.close();
            }
        });
    }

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
        return (KeeperStream) site.owner.shard().streams().find(stream.kind.stream);
    }

    void emptyRedis() {
        world.redis.restore(new FakeLiveLog().image());
        model.lose(false);
    }

    void killAndStart() throws IOException {
        site.kill(false);
        site.start();
    }

    /** Checks that a read has each event or names its gap, and that the audit adds up. */
    void checkWhole(History stream) {
        Future<Boolean> whole = new Readers(world, site).read(stream, Position.ZERO, false, View.LIVE, false);
        await(whole);
        assertTrue(whole.result());
        var audit = site.call("the audit", backend -> backend.reads().audit(stream.kind.stream));
        assertEquals(0, audit.result().mismatches(), audit::toString);
    }

    /** The ranges that a read of a whole stream names as missing. */
    List<Gap> gaps(StreamKind kind) {
        List<Gap> gaps = new ArrayList<>();
        ReadRequest all = new ReadRequest(null, null, null, null, Long.MAX_VALUE, false, View.LIVE, true);
        await(site.send(
                "a read", backend -> backend.reads().scan(kind.stream, all).compose(scan -> pull(scan, gaps))));
        return GapEnds.ranges(gaps);
    }

    private static Future<Void> pull(Reads.Scan scan, List<Gap> gaps) {
        return scan.next(1_000, 1 << 20).compose(page -> {
            assertTrue(page.complete());
            gaps.addAll(page.gaps());
            return page.end() ? Future.succeededFuture() : pull(scan, gaps);
        });
    }
}
