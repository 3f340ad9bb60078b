package dev.tidemark.simulation;

import static dev.tidemark.simulation.Plan.Kind.SERVER;
import static dev.tidemark.simulation.ShardScene.YOUNG;
import static dev.tidemark.simulation.ShardScene.play;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.event.id.EventId;
import dev.tidemark.event.id.Position;
import dev.tidemark.ingest.ProducerHeaders;
import dev.tidemark.livelog.FakeLiveLog;
import io.vertx.core.Future;
import java.time.Instant;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Streams finish and expire in time, and never early. */
class LifeScriptsTest {
    private static final long MINUTE_MS = 60_000;

    private static void renew(ShardScene s, String stream) {
        s.call(backend -> s.site.owner.shard().streams().renew(s.kept(stream)));
    }

    @Test
    void aLifetimeWaitsForAnAppendThatBeganBeforeIt() throws Exception {
        play(SERVER, "", s -> {
            s.append("s", "one");
            s.world.redis.holdReplies(FakeLiveLog.Command.APPEND);
            Future<?> append = s.site.send("two", s.appending("s", "application/json", "2", ProducerHeaders.NONE));
            long sentMs = s.world.time.wallMs();
            s.run(50);
            s.create("s", Map.of("expire_at", Instant.ofEpochMilli(sentMs + 400).toString()));
            s.run(sentMs + 700 - s.world.time.wallMs());
            assertTrue(s.has("s"));
            s.world.redis.deliver();
            s.await(append);
        });
    }

    @ParameterizedTest
    @ValueSource(strings = {"expire_after", "finish_after_idle"})
    void anAppendInTheLastMomentPutsOffTheEnd(String lifetime) throws Exception {
        play(SERVER, "", s -> {
            s.create("s", Map.of(lifetime, "10s"));
            s.run(s.append("s", "one").ms() + 9_700 - s.world.time.wallMs());
            s.world.redis.holdReplies(FakeLiveLog.Command.APPEND);
            s.world.time.after(700, s.world.redis::deliver);
            s.append("s", "two");
            s.run(5_000);
            s.assertWhole("s", "one", "two");
        });
    }

    @ParameterizedTest
    @CsvSource({"expire_at, 2090-01-01T00:00:00Z", "event_max_age, 30d", "expire_after, 30d"})
    void aFinishOutlastsTheRemovalOfASettingAndALossOfRedis(String setting, String value) throws Exception {
        play(SERVER, "", s -> {
            s.create("s", Map.of(setting, value));
            s.call(s.appending(
                    "s",
                    "application/vnd.tidemark.events+ndjson",
                    "{\"data\":1}\n{\"finish\":\"done\"}",
                    ProducerHeaders.NONE));
            s.create("s", Collections.singletonMap(setting, null));
            s.stop();
            s.emptyRedis();
            s.start();
            s.call(backend -> s.kept("s").open());
            assertNotNull(s.kept("s").finish());
        });
    }

    @Test
    void anImportOfOldEventsCountsAsAUse() throws Exception {
        play(SERVER, "", s -> {
            s.create("s", Map.of("expire_after", "20s"));
            s.run(15_000);
            String old = "{\"id\":\"" + EventId.of(new Position(EventId.EPOCH_MS + 1, 0)) + "\",\"data\":1}";
            s.call(s.appending("s", "application/vnd.tidemark.events+ndjson", old, ProducerHeaders.NONE));
            s.run(15_000);
            assertTrue(s.has("s"));
        });
    }

    @Test
    void anIdleStreamExpiresAfterARestart() throws Exception {
        play(SERVER, YOUNG, s -> {
            s.create("s", Map.of("expire_after", "30s"));
            s.awaitIdle("s");
            s.killAndStart();
            s.run(40_000);
            assertFalse(s.has("s"));
        });
    }

    @Test
    void anOutagePutsOffTheFinishOfAnIdleStream() throws Exception {
        play(SERVER, YOUNG, s -> {
            s.create("s", Map.of("finish_after_idle", "30s"));
            s.awaitIdle("s");
            s.run(2_000);
            s.world.redis.away();
            s.run(15_000);
            s.world.redis.back();
            s.run(25_000);
            assertNull(s.kept("s").finish());
            s.run(15_000);
            assertNotNull(s.kept("s").finish());
        });
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aReadPutsOffTheExpiryButNotTheFinish(boolean restarts) throws Exception {
        play(SERVER, "", s -> {
            s.create("s", Map.of("finish_after_idle", "5s", "expire_after", "4m", "expire_from", "use"));
            s.run(1_000);
            renew(s, "s");
            if (restarts) {
                s.killAndStart();
            }
            s.run(20_000);
            assertNotNull(s.kept("s").finish());
            s.run(4 * MINUTE_MS);
            assertTrue(s.has("s"));
        });
    }

    @ParameterizedTest
    @CsvSource({"480, 75000, 3", "5, 75000, 3", "480, 0, 5", "5, 0, 5"})
    void usesAfterASleepCountAtTheNewTimeAlsoAfterARestart(long sleepMinutes, long runMs, long restMinutes)
            throws Exception {
        play(SERVER, "", s -> {
            List<String> all = List.of("unused", "appended", "read", "changed", "created");
            Map<String, Object> settings = Map.of("expire_after", "10m", "expire_from", "use");
            all.subList(0, 3).forEach(name -> s.create(name, settings));
            s.create("changed", Map.of());
            s.run(1_000);
            renew(s, "read");
            renew(s, "unused");
            s.world.time.stepClock(sleepMinutes * MINUTE_MS);
            s.append("appended", "x");
            renew(s, "read");
            s.create("changed", settings);
            s.create("created", settings);
            s.run(runMs);
            s.killAndStart();
            s.run(8 * MINUTE_MS);
            assertEquals(all.subList(1, 5), all.stream().filter(s::has).toList());
            s.run(restMinutes * MINUTE_MS);
            assertEquals(List.of(), all.stream().filter(s::has).toList());
        });
    }

    @Test
    void usesDuringAJumpThatIsUndoneCountAtTheOldTime() throws Exception {
        play(SERVER, "", s -> {
            List<String> all = List.of("appended", "read");
            all.forEach(name -> s.create(name, Map.of("expire_after", "2m", "expire_from", "use")));
            s.run(MINUTE_MS);
            s.world.time.stepClock(480 * MINUTE_MS);
            s.append("appended", "x");
            renew(s, "read");
            s.run(1_000);
            s.world.time.stepClock(-480 * MINUTE_MS);
            s.run(2 * MINUTE_MS - 5_000);
            assertEquals(all, all.stream().filter(s::has).toList());
            s.run(10_000);
            assertEquals(List.of(), all.stream().filter(s::has).toList());
        });
    }

    @Test
    void aJumpThatDoesntLastLengthensNoLife() throws Exception {
        play(SERVER, "", s -> {
            s.world.time.stepClock(MINUTE_MS);
            s.create("s", Map.of("expire_after", "2m"));
            s.run(1_000);
            s.world.time.stepClock(-MINUTE_MS);
            s.run(2 * MINUTE_MS + 5_000);
            assertFalse(s.has("s"));
        });
    }

    @ParameterizedTest
    @ValueSource(strings = {ShardScene.FOLDERS, YOUNG})
    void aPauseOfTheProcessPutsOffTheFinish(String settings) throws Exception {
        play(SERVER, settings, s -> {
            s.create("s", Map.of("finish_after_idle", "30s"));
            s.append("s", "one");
            s.run(5_000);
            s.site.owner.machine.pause();
            s.world.time.run(15_000);
            s.site.owner.machine.wake();

            s.run(25_000);
            assertNull(s.kept("s").finish());
            s.run(15_000);
            assertNotNull(s.kept("s").finish());
        });
    }
}
