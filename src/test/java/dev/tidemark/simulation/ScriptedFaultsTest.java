package dev.tidemark.simulation;

import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.event.id.Position;
import dev.tidemark.livelog.FakeLiveLog;
import dev.tidemark.read.View;
import dev.tidemark.simulation.machine.World;
import io.vertx.core.Future;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Orders of faults that few seeds meet. */
class ScriptedFaultsTest {
    @Test
    void aCleanStopAfterAPowerLossLeavesNothingOnlyInRedis(@TempDir Path work) throws Exception {
        World world = new World(1, line -> {});
        Plan plan = new Plan(
                Plan.Kind.SERVER,
                Plan.Loss.EVERYTHING,
                true,
                false,
                false,
                false,
                false,
                Map.of(),
                List.of(StreamKind.QUIET));
        Site site = new Site(world, plan, work);
        Model model = new Model(world, plan, site);
        Writers writers = new Writers(world, site, model);
        assertTrue(world.time.host(() -> {
            try {
                site.start();
                assertTrue(site.owner.await("the creation", writers.create(StreamKind.QUIET)));
                History stream = model.look(StreamKind.QUIET);
                assertTrue(site.owner.await("the append", writers.append(stream)));
                site.kill(true);
                site.start();
                site.stop();
                world.redis.restore(new FakeLiveLog().image());
                site.start();
                Future<Boolean> whole = new Readers(world, site).read(stream, Position.ZERO, false, View.LIVE, false);
                return site.owner.await("the read", whole) && whole.result();
            } finally {
                site.close();
            }
        }));
    }
}
