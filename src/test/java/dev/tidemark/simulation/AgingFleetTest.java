package dev.tidemark.simulation;

import static dev.tidemark.event.settings.FileBounds.DAY_MS;
import static dev.tidemark.simulation.Plan.Kind.CLUSTER;
import static dev.tidemark.simulation.Plan.Kind.SERVER;
import static dev.tidemark.simulation.Plan.Kind.SERVER_WITH_TIER;
import static dev.tidemark.simulation.ShardScene.FOLDERS;
import static dev.tidemark.simulation.ShardScene.play;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.event.id.Position;
import dev.tidemark.simulation.machine.World;
import dev.tidemark.support.Seed;
import dev.tidemark.support.build.Slow;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Long files and long segments in real nodes. */
@Slow
class AgingFleetTest {
    private static final String YOUNG = "archive.young_bytes=1KiB memory.idle_after=1s";

    static LongStream seeds() {
        return Seed.range(Seed.count(3));
    }

    @ParameterizedTest(name = "-Dtidemark.seed={0}")
    @MethodSource("seeds")
    void eventsStayAsLongAsTheirLimitsSay(long seed) throws Exception {
        World world = Seeds.newWorld(seed);
        Plan.Kind kind = List.of(SERVER, SERVER_WITH_TIER, CLUSTER).get((int) (seed % 3));
        String settings =
                "memory.idle_after=1s erase_within=8s tier.max_lag=6s archive.young_bytes=%s test.file_bytes=%s %s"
                        .formatted(
                                world.oneOf(List.of("1KiB", "1KiB", "auto", "none")),
                                world.oneOf(Plan.FILE_BYTES),
                                kind != SERVER && world.oneIn(2) ? "tier.local_max_age=2d" : "");
        // The fleet's days pass in jumps of the clock, some of which would make retention wait for a day.
        play(world, kind, "retention_max_pause=none " + settings, scene -> new AgingFleet(scene).run(25));
    }

    /** In this seed, a stream closes between its opening and its audit. */
    @Test
    void anAuditOpensItsStreamAgain() throws Exception {
        eventsStayAsLongAsTheirLimitsSay(27_010_200_074L);
    }

    /** Archives an event of 400 bytes at noon of each day, and ends on the last of them. */
    private static List<String> days(ShardScene s, int count) throws IOException {
        List<String> events = new ArrayList<>();
        for (int day = 0; day < count; day++) {
            suspend(s, DAY_MS * 3 / 2 - s.world.time.wallMs() % DAY_MS);
            events.add("<<" + day + ">>" + s.world.random.longs(20).boxed().toList());
            s.archive("s", events.get(day));
            s.run(s.site.plan.hasTier() ? 3_000 : 600);
        }
        return events;
    }

    private static void suspend(ShardScene s, long ms) throws IOException {
        s.site.trouble(ms);
        s.site.processes.forEach(process -> process.machine.pause());
        s.world.time.run(ms);
        s.site.processes.forEach(process -> process.machine.wake());
        s.run(1_000);
    }

    private static long daysKept(ShardScene s) {
        return (s.world.time.wallMs() - s.read("s").byId().firstKey().ms()) / DAY_MS;
    }

    @ParameterizedTest
    @ValueSource(strings = {FOLDERS, YOUNG})
    void aLateLimitOfAgeHoldsAtOnceAndWhileNobodyUsesTheStream(String settings) throws Exception {
        play(SERVER, settings, s -> {
            s.assertWhole("s", days(s, 45));
            assertEquals(1, AgingFleet.rollFiles(s, "s"));
            s.create("s", Map.of("archive_max_age", "30d"));
            s.run(15_000);
            assertEquals(30, daysKept(s));

            s.run(10_000);
            suspend(s, 10 * DAY_MS);
            s.run(15_000);
            Position erased = s.kept("s").erasure().through();
            assertEquals(31, (s.world.time.wallMs() - erased.ms()) / DAY_MS);
            assertEquals(30, daysKept(s));
        });
    }

    @ParameterizedTest
    @ValueSource(strings = {FOLDERS, YOUNG})
    void aLimitFromTheFirstDayLeavesFewFilesAndSegmentsAndErasesNothing(String settings) throws Exception {
        play(SERVER_WITH_TIER, settings + " tier.max_lag=1s fold_max_lag=1s", s -> {
            s.create("s", Map.of("archive_max_age", "30d", "live_max_age", "1s"));
            days(s, 45);
            // Replaced segments stay for a while.
            s.run(400_000);
            long segments = s.objects("s/s/").keySet().stream()
                    .filter(name -> name.endsWith(".seg"))
                    .count();
            assertEquals(11, AgingFleet.rollFiles(s, "s"), 1);
            assertEquals(11, segments, 1);
            assertEquals(31.5, daysKept(s), 1.5);
            assertTrue(s.kept("s").erasure().isEmpty());
        });
    }

    @ParameterizedTest
    @ValueSource(strings = {"archive_max_age=30d", "archive_max_bytes=1KiB", "none=none"})
    void aStreamWhoseFilesMustStayStaysIdle(String limit) throws Exception {
        play(SERVER_WITH_TIER, YOUNG + " test.file_bytes=8KiB tier.max_lag=1s tier.local_max_age=10d", s -> {
            days(s, 20);
            String[] setting = limit.split("=", 2);
            s.create("s", setting[0].equals("none") ? Map.of() : Map.of(setting[0], setting[1]));
            for (long days : new long[] {0, 60}) {
                suspend(s, days * DAY_MS);
                s.run(60_000);
                s.awaitIdle("s");
                assertFalse(
                        s.world.time.runUntil(() -> !s.kept("s").isIdle(), 60_000), "it wakes " + days + " days later");
            }
        });
    }

    @ParameterizedTest
    @ValueSource(strings = {FOLDERS, YOUNG})
    void eventsOfALongFileLeaveDiskAndTierByTheirAge(String settings) throws Exception {
        play(SERVER_WITH_TIER, settings + " erase_within=20s tier.max_lag=1s", s -> {
            List<String> events = days(s, 30);
            long bytes = s.figures().archive().bytes(s.kept("s").id());
            s.create("s", Map.of("event_max_age", "20d"));
            for (int erased : new int[] {9, 14}) {
                s.run(30_000);
                assertEquals(events.subList(erased, 30), s.read("s").events());
                assertEquals(Set.of(), Remains.placesOf("<<" + (erased - 1) + ">>", s.world, s.site));
                assertFalse(
                        Remains.placesOf("<<" + erased + ">>", s.world, s.site).isEmpty());
                assertTrue(s.figures().archive().bytes(s.kept("s").id()) < bytes);
                suspend(s, 5 * DAY_MS);
            }
        });
    }

    @Test
    void anEventThatComesAfterMidnightFindsItsPlaceInALongFile() throws Exception {
        play(SERVER_WITH_TIER, FOLDERS + " tier.max_lag=1s", s -> {
            s.create("s", Map.of("acceptance_window", "1m", "stripes", 2, "live_max_age", "70s"));
            List<String> events = new ArrayList<>();
            for (int day = 0; day < 4; day++) {
                suspend(s, DAY_MS - s.world.time.wallMs() % DAY_MS + 5_000);
                s.run(10_000);
                s.append("s", "early " + day);
                s.eventTimeMs = s.world.time.wallMs() - 30_000;
                s.appendOnce("s", "late " + day);
                s.eventTimeMs = 0;
                events.addAll(List.of("late " + day, "early " + day));
                s.run(80_000);
                s.fold("s");
            }
            s.killAndStart();
            s.assertWhole("s", events);
            assertEquals(1, AgingFleet.rollFiles(s, "s"));
            s.stop();
            s.startFromTier();
            s.assertWhole("s", events);
        });
    }

    @Test
    void theNewestOfDailyFilesBecomesLong() throws Exception {
        play(SERVER, FOLDERS + " test.file_bytes=none", s -> {
            List<String> events = days(s, 3);
            assertEquals(3, AgingFleet.rollFiles(s, "s"));

            s.settings.put("test.file_bytes", "4MiB");
            s.stopAndStart();
            events.addAll(days(s, 5));
            assertEquals(3, AgingFleet.rollFiles(s, "s"));
            s.assertWhole("s", events);
        });
    }

    @Test
    void theMetricsKnowTheSizeOfAFolderThatIsNotOpen() throws Exception {
        play(SERVER, FOLDERS, s -> {
            days(s, 5);
            long bytes = s.figures().archive().bytes(s.kept("s").id());
            s.awaitTrim("s");
            s.stopAndStart();
            s.run(15_000);
            assertEquals(bytes, s.figures().archive().bytes(s.kept("s").id()), 1_000);
        });
    }
}
