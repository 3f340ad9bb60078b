package dev.tidemark.simulation;

import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.event.id.Position;
import dev.tidemark.livelog.FakeLiveLog;
import dev.tidemark.read.View;
import dev.tidemark.simulation.machine.World;
import io.vertx.core.Future;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Orders of faults that few seeds meet. */
class ScriptedFaultsTest {
    private final World world = new World(1, line -> {});

    @TempDir
    Path work;

    private interface Script {
        void run(Site site, Runnable read) throws IOException;
    }

    /** Appends to a new stream, lets the machine stop, and runs a script. True if the read after that is complete; each read is checked. */
    private boolean afterAPowerLoss(boolean mayLose, Script script) throws Exception {
        Plan plan = new Plan(
                Plan.Kind.SERVER,
                Plan.Loss.EVERYTHING,
                true,
                false,
                false,
                false,
                mayLose,
                Map.of(),
                List.of(StreamKind.QUIET));
        Site site = new Site(world, plan, work);
        Model model = new Model(world, plan, site);
        Writers writers = new Writers(world, site, model);
        return world.time.host(() -> {
            try {
                site.start();
                assertTrue(site.owner.await("the creation", writers.create(StreamKind.QUIET)));
                History stream = model.look(StreamKind.QUIET);
                assertTrue(site.owner.await("the append", writers.append(stream)));
                stream.mayHaveGap = mayLose;
                stream.events.values().forEach(event -> event.mayBeLost = mayLose);
                BooleanSupplier read = () -> {
                    Future<Boolean> whole =
                            new Readers(world, site).read(stream, Position.ZERO, false, View.LIVE, false);
                    return site.owner.await("the read", whole) && whole.result();
                };
                site.kill(true);
                script.run(site, () -> assertTrue(read.getAsBoolean()));
                return read.getAsBoolean();
            } finally {
                site.close();
            }
        });
    }

    private void startWithEmptyRedis(Site site) throws IOException {
        world.redis.restore(new FakeLiveLog().image());
        site.start();
    }

    @Test
    void aCleanStopAfterAPowerLossLeavesNothingOnlyInRedis() throws Exception {
        assertTrue(afterAPowerLoss(false, (site, read) -> {
            site.start();
            site.stop(false);
            startWithEmptyRedis(site);
        }));
    }

    @Test
    void theGapOfANewStreamOutlivesASecondLossOfRedis() throws Exception {
        assertTrue(afterAPowerLoss(true, (site, read) -> {
            startWithEmptyRedis(site);
            read.run();
            site.kill(false);
            startWithEmptyRedis(site);
        }));
    }
}
