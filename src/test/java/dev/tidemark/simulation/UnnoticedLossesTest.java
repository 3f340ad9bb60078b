package dev.tidemark.simulation;

import static dev.tidemark.simulation.LossSteps.AUTO;
import static dev.tidemark.simulation.LossSteps.begin;
import static dev.tidemark.simulation.LossSteps.recover;
import static dev.tidemark.simulation.Plan.Kind.CLUSTER;
import static dev.tidemark.simulation.Plan.Kind.SERVER;
import static dev.tidemark.simulation.Plan.Kind.SERVER_WITH_TIER;
import static dev.tidemark.simulation.ShardScene.FOLDERS;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.event.id.Position;
import dev.tidemark.simulation.machine.DiskImage;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * One script for each row of "Losses that can stay unnoticed" in guarantees.md, in their order. With all of a row's
 * conditions, an event is missing without a gap. Without any one of them, it is read or lies in a gap.
 */
class UnnoticedLossesTest {
    private static final String NOTHING = "nothing";

    /** The one condition that a run leaves out. */
    private record Without(String condition) {
        boolean has(String asked) {
            return !condition.equals(asked);
        }

        /** @param event null if it wasn't acknowledged */
        void check(ShardScene s, String stream, Position event) {
            assertEquals(!has(NOTHING), LossSteps.isSilent(s, stream, event), String.valueOf(event));
        }
    }

    @Test
    void eachRowHasAScript() throws IOException {
        String page = Files.readString(Path.of("docs/guarantees.md"));
        long rows = page.substring(page.indexOf("## Losses that can stay unnoticed"))
                .lines()
                .filter(line -> line.startsWith("| ") && !line.startsWith("| all of this"))
                .count();

        assertEquals(
                rows,
                Stream.of(getClass().getDeclaredMethods())
                        .filter(method -> method.isAnnotationPresent(ParameterizedTest.class))
                        .count());
    }

    // ---- events that aren't archived

    @ParameterizedTest
    @ValueSource(strings = {NOTHING, "power loss", "backup", "recent"})
    void aSingleServerLosesPowerAndRedisIsRestored(String leftOut) throws Exception {
        Without run = new Without(leftOut);
        ShardScene.play(SERVER, FOLDERS, s -> {
            begin(s);
            Runnable backup = s.world.saveRedis();
            s.run(run.has("recent") ? 0 : SilentLosses.RECENT_MS);
            byte[] forced = Files.readAllBytes(s.site.data.resolve("acknowledged"));
            Position event = s.append("s", "two");
            s.site.kill(run.has("power loss"));
            if (run.has("power loss")) {
                Files.write(s.directory().resolve("acknowledged"), forced);
            }
            (run.has("backup") ? backup : s.world.saveRedis()).run();
            s.start();
            run.check(s, "s", event);
        });
    }

    @ParameterizedTest
    @ValueSource(strings = {NOTHING, "backup", "all nodes", "owner"})
    void aClusterLosesItsNodesAndRedisIsRestored(String leftOut) throws Exception {
        Without run = new Without(leftOut);
        ShardScene.play(CLUSTER, FOLDERS, s -> {
            s.site.add();
            begin(s);
            Runnable backup = s.world.saveRedis();
            s.run(2_000);
            Position event = s.append("s", "two");
            if (run.has("owner")) {
                s.kill();
            }
            if (run.has("owner") && run.has("all nodes")) {
                s.site.killAll();
            }
            (run.has("backup") ? backup : s.world.saveRedis()).run();
            recover(s, true);
            run.check(s, "s", event);
        });
    }

    @ParameterizedTest
    @ValueSource(strings = {NOTHING, "within seconds", "Redis", "owner"})
    void aNewStreamIsLostWithRedisAndItsOwner(String leftOut) throws Exception {
        Without run = new Without(leftOut);
        ShardScene.play(CLUSTER, AUTO, s -> {
            begin(s);
            s.world.refusedWrites = run.has("within seconds") ? "put s/new/.*" : "";
            Position event = s.append("new", "one");
            s.run(run.has("within seconds") ? 0 : 4_000);
            if (run.has("owner")) {
                s.kill();
            }
            s.world.refusedWrites = "";
            if (run.has("Redis")) {
                s.emptyRedis();
            }
            recover(s, run.has("owner"));
            run.check(s, "new", event);
        });
    }

    @ParameterizedTest
    @ValueSource(strings = {NOTHING, "clocks", "Redis", "owner"})
    void theClocksAreSetBackWhileRedisAndTheOwnerAreLost(String leftOut) throws Exception {
        Without run = new Without(leftOut);
        ShardScene.play(CLUSTER, FOLDERS, s -> {
            begin(s);
            s.run(60_000);
            Position event = s.append("s", "two");
            if (run.has("owner")) {
                s.kill();
            }
            if (run.has("Redis")) {
                s.emptyRedis();
            }
            s.world.time.stepClock(run.has("clocks") ? -30_000 : 0);
            recover(s, run.has("owner"));
            run.check(s, "s", event);
        });
    }

    @ParameterizedTest
    @ValueSource(strings = {NOTHING, "setting", "no tier", "forgets"})
    void redisForgetsAnUnsafeTakeOver(String leftOut) throws Exception {
        Without run = new Without(leftOut);
        ShardScene.play(
                CLUSTER,
                FOLDERS + " cluster.unsafe_takeover=" + run.has("setting"),
                s -> run.check(
                        s, "s", LossSteps.sleepThroughATakeOver(s, false, !run.has("no tier"), run.has("forgets"))));
    }

    // ---- archived events

    @ParameterizedTest
    @ValueSource(strings = {NOTHING, "older directory", "no newer Redis", "no newer tier"})
    void anOlderDataDirectoryIsPutBack(String leftOut) throws Exception {
        Without run = new Without(leftOut);
        ShardScene.play(run.has("no newer tier") ? SERVER : SERVER_WITH_TIER, FOLDERS, s -> {
            begin(s);
            s.stop();
            DiskImage snapshot = new DiskImage(s.directory());
            Runnable itsRedis = s.world.saveRedis();
            s.start();
            Position event = s.append("s", "two");
            s.stop();
            if (run.has("older directory")) {
                snapshot.putBack(s.directory());
            }
            if (run.has("no newer Redis")) {
                itsRedis.run();
            }

            if (run.has("no newer tier")) {
                s.start();
                run.check(s, "s", event);
            } else {
                assertTrue(s.site.tryStart().contains("older"));
            }
        });
    }

    @ParameterizedTest
    @ValueSource(strings = {NOTHING, "option", "later append"})
    void aBackupIsRestoredWithAcceptLoss(String leftOut) throws Exception {
        Without run = new Without(leftOut);
        ShardScene.play(SERVER, FOLDERS, s -> {
            Backups backups = new Backups(s.world, s.site, s.model, s.writers);
            Position event = s.append("s", "one");
            assertTrue(backups.runUnchecked());
            if (run.has("later append")) {
                event = s.append("s", "two");
            }
            backups.restore(run.has("option"));
            s.start();
            run.check(s, "s", event);
        });
    }
}
