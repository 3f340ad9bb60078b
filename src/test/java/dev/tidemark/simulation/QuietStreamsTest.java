package dev.tidemark.simulation;

import static dev.tidemark.simulation.Plan.Kind.SERVER;
import static dev.tidemark.simulation.Plan.Kind.SERVER_WITH_TIER;
import static dev.tidemark.simulation.ShardScene.YOUNG;
import static dev.tidemark.simulation.ShardScene.play;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.backend.Scrape;
import dev.tidemark.event.id.Gap;
import dev.tidemark.livelog.FakeLiveLog;
import dev.tidemark.server.health.HealthChecks;
import dev.tidemark.shard.ShardMetrics;
import java.io.IOException;
import java.lang.reflect.RecordComponent;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.IntSupplier;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Young streams that nobody uses get their retention and their metrics, as streams with folders do. */
class QuietStreamsTest {
    private static final long DAY_MS = 86_400_000;
    /** Time for an upload, and for a stream to become idle. */
    private static final long SETTLED_MS = 500_000;

    private static void archiveOnTwoDays(ShardScene server) throws IOException {
        server.create("s", Map.of("archive_max_age", "3d"));
        server.archive("s", "old");
        server.stop();
        server.world.time.run(2 * DAY_MS);
        server.start();
        server.archive("s", "newest");
    }

    @Test
    void prunedEventsLeaveTheTierToo() throws Exception {
        play(SERVER_WITH_TIER, "archive.young_bytes=2KiB retention_max_pause=none", server -> {
            archiveOnTwoDays(server);
            server.stop();
            server.world.time.run(38 * DAY_MS);
            server.start();
            server.site.run(SETTLED_MS);
            server.assertWhole("s", "newest");
            server.stop();
            server.startFromTier();
            server.assertWhole("s", "newest");
        });
    }

    @Test
    void eventsThatOnlyTheTierHasAreReadAtOnceAfterAnOutageThatOutlastedTheIdleTime() throws Exception {
        play(SERVER_WITH_TIER, YOUNG + " tier.local_max_age=1h", server -> {
            server.create("s", Map.of());
            String old = "old".repeat(2_000);
            server.archive("s", old);
            server.stop();
            server.world.time.run(2 * DAY_MS);
            server.start();
            server.archive("s", old + "er");
            server.site.run(SETTLED_MS);
            server.stop();
            // A stream with a folder becomes idle only if Redis has none of its events.
            server.emptyRedis();
            server.world.refusedReads = "s/s/.*seg";
            server.start();
            server.site.run(60_000);
            server.world.refusedReads = "";
            server.site.run(60_000);
            server.assertWhole("s", old, old + "er");
        });
    }

    @ParameterizedTest
    @CsvSource({"none,2KiB", "none,none", "file:///simulated,2KiB"})
    void aStreamThatEndsWithAGapIsPrunedAndKeepsTheGap(String tier, String youngBytesLater) throws Exception {
        play(SERVER, "archive.young_bytes=2KiB retention_max_pause=none tier.url=" + tier, server -> {
            archiveOnTwoDays(server);
            server.append("s", "lost");
            server.site.kill(false);
            server.world.redis.restore(new FakeLiveLog().image());
            server.start();
            List<Gap> gaps = server.read("s").gaps();
            assertEquals(1, gaps.size());
            server.site.run(SETTLED_MS);
            server.stop();
            server.world.time.run(38 * DAY_MS);
            server.settings.put("archive.young_bytes", youngBytesLater);
            server.start();
            server.site.run(SETTLED_MS);
            server.stopAndStart();
            assertEquals(List.of("newest"), server.read("s").events());
            assertEquals(gaps, server.read("s").gaps());

            // A second loss of Redis may widen the gap, and must not hide it.
            server.stop();
            server.world.redis.restore(new FakeLiveLog().image());
            server.start();
            assertTrue(History.liesIn(server.read("s").gaps(), gaps.get(0).to()));
        });
    }

    @Test
    void aFoldThatMeetsTheMomentInWhichItsStreamBecomesIdleSucceeds() throws Exception {
        play(SERVER, YOUNG, server -> {
            server.archive("s", "one");
            // A fold is no use, so the stream becomes idle again and again.
            for (long endMs = server.world.time.elapsedMs() + 300_000; server.world.time.elapsedMs() < endMs; ) {
                server.fold("s");
            }
            server.assertWhole("s", "one");
        });
    }

    @Test
    void aStartWakesTheStreamsThatHaveMetricsOfTheirOwn() throws Exception {
        play(SERVER, "memory.idle_after=1s", server -> {
            for (String stream : List.of("a", "b", "c", "y", "z/1", "z/2")) {
                server.archive(stream, "x");
                server.site.run(2_000);
            }
            server.site.run(20_000);
            assertEquals(6, server.figures().idleStreams().getAsInt());
            assertEquals(
                    6, server.world.redis.image().keys().size(), "programs may read the keys in an external Redis");
            server.stop();
            server.settings.put("metrics.streams", "z/");
            server.start();
            server.site.run(20_000);
            assertEquals(4, server.figures().idleStreams().getAsInt());
            assertFalse(server.kept("z/2").isIdle());
        });
    }

    @Test
    void theMetricsCountStreamsThatBecomeIdleOrWakeDuringAScrape() throws Exception {
        play(SERVER, YOUNG, server -> {
            server.archive("a", "x");
            server.archive("b", "x");
            assertEquals(2, streamsInMetrics(server, () -> server.site.run(20_000)));
            assertEquals(2, server.figures().idleStreams().getAsInt());
            assertEquals(2, streamsInMetrics(server, () -> server.archive("a", "y")));
        });
    }

    /** Runs {@code meanwhile} when the scrape has read the number of idle streams. */
    private static double streamsInMetrics(ShardScene server, Executable meanwhile) {
        ShardMetrics real = server.figures();
        IntSupplier idleBefore = () -> {
            int idle = real.idleStreams().getAsInt();
            assertDoesNotThrow(meanwhile);
            return idle;
        };
        List<Object> parts = new ArrayList<>();
        for (RecordComponent part : ShardMetrics.class.getRecordComponents()) {
            parts.add(
                    part.getName().equals("idleStreams")
                            ? idleBefore
                            : assertDoesNotThrow(() -> part.getAccessor().invoke(real)));
        }
        ShardMetrics slow = (ShardMetrics)
                assertDoesNotThrow(() -> ShardMetrics.class.getConstructors()[0].newInstance(parts.toArray()));
        Scrape scrape = new Scrape();
        new HealthChecks(
                        slow, server.site.owner.configuration, none -> {}, List::of, real.retentionClock(), () -> false)
                .measure(scrape);
        return Double.parseDouble(scrape.text()
                .split("\ntidemark_streams ", -1)[1]
                .lines()
                .findFirst()
                .orElseThrow());
    }
}
