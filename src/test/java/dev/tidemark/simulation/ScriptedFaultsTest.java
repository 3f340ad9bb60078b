package dev.tidemark.simulation;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.event.id.Position;
import dev.tidemark.livelog.FakeLiveLog;
import dev.tidemark.read.View;
import dev.tidemark.simulation.machine.World;
import io.vertx.core.Future;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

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
                script.run(site, () -> {
                    assertTrue(read.getAsBoolean());
                    // Scripts read before a further loss, which may widen the gap.
                    model.lose(false);
                });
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

    @ParameterizedTest
    @ValueSource(ints = {0, 1, 3})
    void anUploadThatArrivesAfterItsEventsWereAnnouncedAsLostNeverCounts(int ownersBetween) throws Exception {
        Map<String, String> settings =
                Map.of("tier.url", "file:///simulated", "cluster.shards", "1", "archive.young_bytes", "none");
        Plan plan = new Plan(
                Plan.Kind.CLUSTER,
                Plan.Loss.EVERYTHING,
                true,
                false,
                false,
                false,
                false,
                settings,
                List.of(StreamKind.QUIET));
        Site site = new Site(world, plan, work);
        Model model = new Model(world, plan, site);
        Writers writers = new Writers(world, site, model);
        world.time.host(() -> {
            try {
                site.start();
                assertTrue(site.owner.await("the creation", writers.create(StreamKind.QUIET)));
                History stream = model.look(StreamKind.QUIET);
                assertTrue(site.owner.await("an append", writers.append(stream)));
                assertTrue(site.owner.await("a fold", writers.fold(stream)));
                writers.mayAwaitArchive = false;
                Map<String, byte[]> before = new TreeMap<>(world.bucket);
                assertTrue(site.owner.await("a flood", writers.flood(stream)));
                assertTrue(site.call("an upload", backend -> backend.folds().foldNow(stream.kind.stream))
                        .succeeded());
                site.kill(false);
                Map<String, byte[]> late = new TreeMap<>(world.bucket);
                late.keySet().removeAll(before.keySet());
                late.keySet().removeIf(name -> !name.endsWith(".seg"));
                assertEquals(1, late.size());
                world.bucket.keySet().removeAll(late.keySet());

                model.lose(false);
                startWithEmptyRedis(site);
                // More events than a start loads, so the fold must find them in Redis.
                assertTrue(site.owner.await("a flood", writers.flood(stream)));
                for (int i = 0; i <= ownersBetween; i++) {
                    site.kill(false);
                    if (i == ownersBetween) {
                        world.bucket.putAll(late);
                    }
                    site.start();
                }
                site.run(30_000);
                assertTrue(site.owner.await("an append", writers.append(stream)));
                assertTrue(site.owner.await("a fold", writers.fold(stream)));

                var audit = site.call("the audit", backend -> backend.reads().audit(stream.kind.stream));
                assertEquals(0, audit.result().mismatches(), audit::toString);
                Future<Boolean> whole = new Readers(world, site).read(stream, Position.ZERO, false, View.LIVE, false);
                assertTrue(site.owner.await("the read", whole) && whole.result());
                assertTrue(Collections.disjoint(world.bucket.keySet(), late.keySet()), "the late segment is deleted");
                return this;
            } finally {
                site.close();
            }
        });
    }

    /** The tier has the record of a stream's new folder, but only the shared queue has its events. */
    @Test
    void aDeletionThatIsCutShortAfterAMoveLeavesNoHalfStream() throws Exception {
        Map<String, String> settings = Map.of(
                "tier.url",
                "file:///simulated",
                "cluster.shards",
                "1",
                "archive.young_bytes",
                "1KiB",
                "fold_max_lag",
                "1s");
        Plan plan = new Plan(
                Plan.Kind.CLUSTER,
                Plan.Loss.EVERYTHING,
                true,
                true,
                false,
                false,
                false,
                settings,
                List.of(StreamKind.QUIET));
        Site site = new Site(world, plan, work);
        Model model = new Model(world, plan, site);
        Writers writers = new Writers(world, site, model);
        world.time.host(() -> {
            try {
                site.start();
                // Streams begin young only once the shared queue is admitted.
                site.run(1_000);
                assertTrue(site.owner.await("the creation", writers.create(StreamKind.QUIET)));
                History stream = model.look(StreamKind.QUIET);
                assertTrue(site.owner.await("an append", writers.append(stream)));
                assertTrue(site.owner.await("a fold", writers.fold(stream)));
                writers.mayAwaitArchive = false;
                assertTrue(site.owner.await("a flood", writers.flood(stream)));
                site.run(5_000);
                Map<String, byte[]> folder = new TreeMap<>(world.bucket.subMap("s/quiet/", "s/quiet0"));
                assertEquals(
                        List.of(true),
                        folder.keySet().stream()
                                .map(name -> name.endsWith(".json"))
                                .toList());

                var unused = writers.delete(stream);
                world.runUntil("put s/!1fshared", 5_000);
                site.kill(false);
                // The folder's tombstone was still on its way.
                world.bucket.subMap("s/quiet/", "s/quiet0").clear();
                world.bucket.subMap("deleted/", "deleted0").clear();
                world.bucket.putAll(folder);
                model.lose(false);
                startWithEmptyRedis(site);
                assertNull(site.owner.shard().streams().find(stream.kind.stream));
                site.run(30_000);
                assertEquals(
                        List.of(),
                        List.copyOf(world.bucket.subMap("s/quiet/", "s/quiet0").keySet()));
                return this;
            } finally {
                site.close();
            }
        });
    }

    private interface QuietScript {
        void run(Site site, Writers writers, History stream) throws IOException;
    }

    /** Runs a script on a stream with one event that is idle after a second. No event may be lost, and no gap announced. */
    private void staysWhole(QuietScript script) throws Exception {
        Map<String, String> settings = Map.of(
                "archive.young_bytes", "1KiB",
                "fold_max_lag", "1s",
                "memory.idle_after", "1s",
                "streams.defaults.live_max_age", "2s");
        Plan plan = new Plan(
                Plan.Kind.SERVER,
                Plan.Loss.NOTHING,
                true,
                true,
                false,
                false,
                false,
                settings,
                List.of(StreamKind.QUIET));
        Site site = new Site(world, plan, work);
        Model model = new Model(world, plan, site);
        Writers writers = new Writers(world, site, model);
        world.time.host(() -> {
            try {
                site.start();
                assertTrue(site.owner.await("the creation", writers.create(StreamKind.QUIET)));
                History stream = model.look(StreamKind.QUIET);
                assertTrue(site.owner.await("an append", writers.append(stream)));
                script.run(site, writers, stream);
                Future<Boolean> whole = new Readers(world, site).read(stream, Position.ZERO, false, View.LIVE, false);
                assertTrue(site.owner.await("the read", whole) && whole.result());
                return this;
            } finally {
                site.close();
            }
        });
    }

    private static void awaitIdle(Site site, History stream) throws IOException {
        site.run(20_000);
        assertTrue(site.owner.shard().streams().find(stream.kind.stream).isIdle());
    }

    @Test
    void aStreamWhoseEventsMemoryHasSavedWakesWithoutAGap() throws Exception {
        staysWhole((site, writers, stream) -> {
            assertTrue(site.owner.await("a flood", writers.flood(stream)));
            site.run(2_000);
            assertTrue(site.owner.await("an append", writers.append(stream)));
            world.redis.restore(new FakeLiveLog().image());
            awaitIdle(site, stream);
        });
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1, 2, 3, 4, 5, 6, 7})
    void aStreamWhoseFirstMoveHasFailedIsIdleWithoutAGap(int soundForces) throws Exception {
        staysWhole((site, writers, stream) -> {
            // Small folds, until the recent part is large enough to move and the disk has failed at that.
            for (int i = 0; i < 20; i++) {
                assertTrue(site.owner.await("an append", writers.append(stream)));
                assertTrue(site.owner.await("a fold", writers.fold(stream)));
                world.soundForces = soundForces;
                world.failingForcesPercent = 100;
                site.run(1_000);
                world.failingForcesPercent = 0;
                site.run(1_000);
            }
            awaitIdle(site, stream);
            site.kill(false);
            site.start();
        });
    }
}
