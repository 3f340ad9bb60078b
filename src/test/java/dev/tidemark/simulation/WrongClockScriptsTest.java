package dev.tidemark.simulation;

import static dev.tidemark.simulation.Plan.Kind.SERVER;
import static dev.tidemark.simulation.Plan.Kind.SERVER_WITH_TIER;
import static dev.tidemark.simulation.ShardScene.FOLDERS;
import static dev.tidemark.simulation.ShardScene.YOUNG;
import static dev.tidemark.simulation.ShardScene.play;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.support.LogLines;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/** A start with a clock that is far ahead removes nothing at once, and the log reports all that retention removes. */
class WrongClockScriptsTest {
    private static final long DAY_MS = 86_400_000;
    private static final long AHEAD_MS = 40 * DAY_MS;

    private static final String NO_LIMIT = " retention_max_pause=none";

    private static void fill(ShardScene s) throws IOException {
        s.create("aged", Map.of("event_max_age", "30d"));
        s.create("expiring", Map.of("expire_after", "30d"));
        s.archive("aged", "one", "two");
        s.archive("expiring", "one");
        s.run(5_000);
    }

    private static void restartLater(ShardScene s, long byMs) throws IOException {
        s.kill();
        s.world.time.stepClock(byMs);
        s.start();
    }

    /** Lets uptime pass quickly. */
    private static void suspend(ShardScene s, long ms) {
        s.site.owner.machine.pause();
        s.world.time.run(ms);
        s.site.owner.machine.wake();
    }

    private static void assertKept(ShardScene s) {
        assertEquals(List.of("one", "two"), s.read("aged").events());
        assertEquals(List.of("one"), s.read("expiring").events());
    }

    private static void assertRemoved(ShardScene s) {
        assertFalse(s.has("expiring"));
        assertEquals(List.of(), s.read("aged").events());
    }

    @ParameterizedTest
    @CsvSource({
        "SERVER," + FOLDERS,
        "SERVER," + YOUNG,
        "SERVER_WITH_TIER," + YOUNG,
        "CLUSTER," + FOLDERS,
        "CLUSTER," + YOUNG
    })
    void aClockThatIsCorrectedWithinAMinuteRemovesNothing(Plan.Kind kind, String settings) throws Exception {
        play(kind, settings + NO_LIMIT, s -> {
            fill(s);
            restartLater(s, AHEAD_MS);
            s.run(30_000);
            assertKept(s);
            s.world.time.stepClock(-AHEAD_MS);
            s.run(70_000);
            assertKept(s);
        });
    }

    @ParameterizedTest
    @EnumSource(Plan.Kind.class)
    void aTruePauseIsBelievedAfterAWholeMinuteOfOneRun(Plan.Kind kind) throws Exception {
        try (LogLines log = new LogLines()) {
            play(kind, YOUNG + NO_LIMIT, s -> {
                fill(s);
                restartLater(s, AHEAD_MS);
                s.run(35_000);
                log.assertHas("the clock is 40 days after the last run");
                s.killAndStart();
                s.run(35_000);
                assertKept(s);
                s.run(40_000);
                assertRemoved(s);
                log.assertHas("event_max_age has erased 2 events of 1 stream: 'aged'");
                log.assertHas("expiry has deleted 1 stream: 'expiring'");
            });
        }
    }

    @ParameterizedTest
    @EnumSource(Plan.Kind.class)
    void aPauseBeyondTheLimitWaitsForTheOperator(Plan.Kind kind) throws Exception {
        play(kind, FOLDERS, s -> {
            fill(s);
            restartLater(s, AHEAD_MS);
            s.run(90_000);
            s.killAndStart();
            s.run(90_000);
            assertKept(s);
            assertTrue(s.figures().retentionClock().warning().contains("retention_max_pause"));
            s.settings.put("retention_max_pause", "41d");
            s.killAndStart();
            s.run(75_000);
            assertRemoved(s);
            s.settings.put("retention_max_pause", "7d");
            s.killAndStart();
            assertEquals("", s.figures().retentionClock().warning());
        });
    }

    @ParameterizedTest
    @EnumSource(Plan.Kind.class)
    void aYearAheadFor70SecondsRemovesNothingByDefault(Plan.Kind kind) throws Exception {
        play(kind, "", s -> {
            fill(s);
            restartLater(s, 365 * DAY_MS);
            s.run(70_000);
            s.append("other", "appends go on");
            s.world.time.stepClock(-365 * DAY_MS);
            s.run(70_000);
            assertKept(s);
        });
    }

    /** The owner has run for all but ten minutes of that day, and is then replaced twice. */
    @ParameterizedTest
    @EnumSource(Plan.Kind.class)
    void deletionsGoOnAfterADayWithThatClock(Plan.Kind kind) throws Exception {
        play(kind, FOLDERS, s -> {
            fill(s);
            restartLater(s, AHEAD_MS);
            s.run(70_000);
            suspend(s, DAY_MS - 600_000);
            s.run(20_000);
            s.stopAndStart();
            s.run(70_000);
            s.killAndStart();
            s.run(70_000);
            assertKept(s);
            assertTrue(s.figures().retentionClock().warning().endsWith("has run for 1 h more"));
            s.run(600_000);
            assertRemoved(s);
            assertEquals("", s.figures().retentionClock().warning());
        });
    }

    @Test
    void aSecondJumpBeginsThatDayAnew() throws Exception {
        play(SERVER, FOLDERS, s -> {
            fill(s);
            restartLater(s, 8 * DAY_MS);
            s.run(70_000);
            suspend(s, DAY_MS - 300_000);
            s.run(20_000);
            restartLater(s, AHEAD_MS);
            s.run(400_000);
            assertKept(s);
        });
    }

    @Test
    void aJumpBeyondTheLimitWaitsToo() throws Exception {
        play(SERVER, "", s -> {
            fill(s);
            s.create("finishing", Map.of("finish_after_idle", "30d"));
            s.world.time.stepClock(AHEAD_MS);
            s.run(150_000);
            assertKept(s);
            assertNull(s.kept("finishing").finish());
            s.world.time.stepClock(-AHEAD_MS);
            s.run(2_000);
            assertEquals("", s.figures().retentionClock().warning());
        });
    }

    @Test
    void daysWithoutAnAppendAreNoPause() throws Exception {
        play(SERVER, "retention_max_pause=2d", s -> {
            for (int day = 0; day < 3; day++) {
                s.world.time.stepClock(DAY_MS);
                s.run(65_000);
            }
            s.create("s", Map.of("finish_after_idle", "2s"));
            s.killAndStart();
            s.run(5_000);
            assertNotNull(s.kept("s").finish());
        });
    }

    @Test
    void filesAndSegmentsWaitToo() throws Exception {
        try (LogLines log = new LogLines()) {
            play(SERVER_WITH_TIER, FOLDERS + NO_LIMIT + " test.file_bytes=none tier.max_lag=1s", s -> {
                s.create("s", Map.of("archive_max_age", "30d", "live_max_age", "1s"));
                for (String event : List.of("one", "two", "three")) {
                    s.world.time.stepClock(DAY_MS);
                    s.run(62_000);
                    s.archive("s", event);
                    s.run(5_000);
                }
                Set<String> objects = Set.copyOf(s.objects("s/s/").keySet());
                restartLater(s, AHEAD_MS);
                s.run(50_000);
                s.assertWhole("s", "one", "two", "three");
                assertTrue(s.world.bucket.keySet().containsAll(objects));
                s.run(100_000);
                assertEquals(List.of("three"), s.read("s").events());
                log.assertHas(
                        "have deleted local files with 2 events, which object storage may still serve, of 1 stream: 's'");
                log.assertHas("bytes in object storage of 1 stream: 's'");
            });
        }
    }

    @Test
    void deletionsAreLoggedAndManyAreSummedUp() throws Exception {
        try (LogLines log = new LogLines()) {
            play(SERVER, "", s -> {
                for (int i = 0; i < 25; i++) {
                    s.append("s" + i, "one");
                    s.delete("s" + i);
                }
                s.run(5_000);
                log.assertHas("stream 's0' is deleted on request");
                assertEquals(20, log.with("is deleted on request").size());
                log.assertHas("requests have also deleted 5 streams: 's20'");
            });
        }
    }

    @Test
    void aShorterLimitIsLogged() throws Exception {
        try (LogLines log = new LogLines()) {
            play(SERVER, "", s -> {
                fill(s);
                s.create("aged", Map.of("event_max_age", "30d", "live_max_events", 5));
                assertEquals(List.of(), log.with("stream 'aged'"));
                s.create("aged", Map.of("event_max_age", "6m"));
                log.assertHas("stream 'aged': event_max_age is 6m instead of 30d");
            });
        }
    }
}
