package dev.tidemark.simulation;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.Problem;
import dev.tidemark.ingest.AppendResult;
import dev.tidemark.ingest.ProducerHeaders;
import dev.tidemark.support.build.Slow;
import io.vertx.core.Future;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Idempotency keys of events, over time and through faults. */
class EventKeysScriptsTest {
    private static final String ENVELOPES = "application/vnd.tidemark.events+ndjson";
    private static final long MINUTE = 60_000;
    private static final long DAY = 24 * 60 * MINUTE;

    private static String rows(int from, int to) {
        return IntStream.range(from, to)
                .mapToObj(n -> "{\"idempotency_key\":\"row-" + n + "\",\"data\":" + n + "}")
                .collect(Collectors.joining("\n"));
    }

    private static AppendResult send(ShardScene s, String stream, int from, int to) {
        return s.call(s.appending(stream, ENVELOPES, rows(from, to), ProducerHeaders.NONE));
    }

    private static void fill(ShardScene s, int from, int to) {
        for (int at = from; at < to; at += 2_000) {
            assertEquals(2_000, send(s, "s", at, at + 2_000).count());
        }
    }

    /** True if the stream has stored this row before. It has the row afterwards in any case. */
    private static boolean knows(ShardScene s, int row) {
        return send(s, "s", row, row + 1).duplicate();
    }

    private static void pause(ShardScene s, long ms) throws IOException {
        s.stop();
        s.world.time.run(ms);
        s.start();
    }

    @ParameterizedTest
    @ValueSource(strings = {"{}", "{\"stripes\":3}", "{\"acceptance_window\":\"2s\"}"})
    void aBatchThatHasGrownIsStoredOnceAndInOrder(String settings) throws Exception {
        ShardScene.play(Plan.Kind.SERVER, ShardScene.YOUNG, s -> {
            s.create("s", new JsonObject(settings).getMap());
            AppendResult first = send(s, "s", 0, 30);
            s.connection = "another";
            s.killAndStart();
            AppendResult grown = send(s, "s", 10, 40);
            assertEquals(10, grown.count());
            assertEquals(IntStream.range(0, 20).boxed().toList(), grown.skipped());
            assertEquals(first.ids().subList(10, 30), grown.ids().subList(0, 20));
            assertEquals(grown.ids().get(20), grown.first());

            if (settings.equals("{}")) {
                s.awaitIdle("s");
            }
            assertEquals(0, send(s, "s", 0, 40).count());
            s.assertWhole(
                    "s", IntStream.range(0, 40).mapToObj(Integer::toString).toList());
        });
    }

    @Test
    void twoRelaysAtOnceStoreEachRowOnce() throws Exception {
        ShardScene.play(Plan.Kind.SERVER, ShardScene.FOLDERS, s -> {
            s.create("s", Map.of());
            List<Future<AppendResult>> sent = IntStream.of(20, 30, 20, 25)
                    .mapToObj(to -> s.site.owner.send(s.appending("s", ENVELOPES, rows(0, to), ProducerHeaders.NONE)))
                    .toList();
            sent.forEach(s::await);
            assertEquals(30, sent.stream().mapToInt(one -> one.result().count()).sum());
            s.assertWhole(
                    "s", IntStream.range(0, 30).mapToObj(Integer::toString).toList());
        });
    }

    @Test
    void keysLastAsLongAfterAStartFromTheTier() throws Exception {
        allKeysLastAQuarterOfAnHourAndTheNewestAWeek(Plan.Kind.SERVER_WITH_TIER);
    }

    @Slow
    @ParameterizedTest
    @EnumSource(Plan.Kind.class)
    void allKeysLastAQuarterOfAnHourAndTheNewestAWeek(Plan.Kind kind) throws Exception {
        ShardScene.play(kind, ShardScene.FOLDERS, s -> {
            s.create("s", Map.of("live_max_age", "1s"));
            fill(s, 0, 56_000);
            s.fold("s");
            ErasingScriptsTest.erase(s, send(s, "s", 0, 1).first().position());
            s.run(20_000);
            if (kind == Plan.Kind.SERVER_WITH_TIER) {
                s.stop();
                s.startFromTier();
            } else {
                s.killAndStart();
            }
            assertEquals(0, send(s, "s", 0, 2_000).count());
            assertEquals(0, send(s, "s", 45_000, 47_000).count());

            pause(s, 6 * DAY);
            assertTrue(knows(s, 46_000));
            assertFalse(knows(s, 45_999));

            pause(s, 2 * DAY);
            assertTrue(knows(s, 45_999));
            assertFalse(knows(s, 55_999));
        });
    }

    @Test
    void anInterimOwnerServesProducersBesideMoreKeysThanItKnows() throws Exception {
        ShardScene.play(Plan.Kind.CLUSTER, ShardScene.FOLDERS, s -> {
            s.create("s", Map.of("live_max_age", "1s"));
            fill(s, 0, 6_000);
            s.fold("s");
            pause(s, DAY);
            ProducerHeaders first = new ProducerHeaders("p", "0", "0", null);
            List<Position> stored = s.appendAll("s", List.of("a"), first);
            s.run(3_000);
            s.fold("s");
            s.awaitTrim("s");
            s.killAndStartInterim();

            assertEquals(stored, s.appendAll("s", List.of("a"), first));
            assertEquals(
                    1,
                    s.appendAll("s", List.of("b"), new ProducerHeaders("p", "0", "1", null))
                            .size());
            assertTrue(assertThrows(Problem.class, () -> knows(s, 0)).kind().retryable());
        });
    }

    @Test
    void aStreamThatIsOpenedForEachKeyWritesNoCheckpointForIt() throws Exception {
        ShardScene.play(Plan.Kind.SERVER, ShardScene.FOLDERS, s -> {
            s.create("s", Map.of());
            fill(s, 0, 10_000);
            s.fold("s");
            s.stopAndStart();
            assertTrue(knows(s, 0));
            long before = ErasingScriptsTest.seam(s).archiveBytes();
            for (int row = 10_000; row < 10_005; row++) {
                assertEquals(1, send(s, "s", 9_990, row + 1).count());
                s.fold("s");
                s.stopAndStart();
            }
            assertTrue(knows(s, 9_000));
            long grown = ErasingScriptsTest.seam(s).archiveBytes() - before;
            assertTrue(grown < 100_000, grown + " bytes");
        });
    }

    @Test
    void atTheLimitOfMemoryKeysAreRefusedAndOtherAppendsGoOn() throws Exception {
        ShardScene.play(Plan.Kind.SERVER, ShardScene.FOLDERS + " memory.max=2MiB", s -> {
            s.create("s", Map.of());
            int[] rows = {0};
            Problem refused = assertThrows(Problem.class, () -> {
                for (; rows[0] < 100_000; rows[0] += 200) {
                    send(s, "s", rows[0], rows[0] + 200);
                }
            });
            assertEquals(Problem.Kind.TOO_MANY_KEYS, refused.kind());
            assertEquals("no", refused.fields().get("stored"));
            assertTrue(rows[0] > (1 << 20) / 64, rows[0] + " keys");

            assertTrue(knows(s, 0));
            s.append("s", "without a key");
            s.create("other", Map.of());
            assertEquals(200, send(s, "other", 0, 200).count());

            s.run(16 * MINUTE);
            assertEquals(200, send(s, "s", rows[0] - 200, rows[0] + 200).count());
        });
    }

    @Test
    void aQuietStreamKeepsItsKeysWhileAnotherFillsTheMemory() throws Exception {
        ShardScene.play(Plan.Kind.SERVER, ShardScene.FOLDERS + " memory.max=4MiB", s -> {
            s.create("s", Map.of());
            s.create("busy", Map.of());
            fill(s, 0, 2_000);
            s.run(60 * MINUTE);
            assertThrows(
                    Problem.class, () -> IntStream.range(0, 500).forEach(n -> send(s, "busy", 200 * n, 200 * n + 200)));
            s.run(2 * MINUTE);

            assertEquals(1, send(s, "s", 1_800, 2_001).count());
            for (int from = 0; from < 2_000; from += 200) {
                assertEquals(0, send(s, "s", from, from + 200).count());
            }
        });
    }

    @Slow
    @Test
    void theNewestKeysAreThoseThatArrivedLast() throws Exception {
        ShardScene.play(Plan.Kind.SERVER, ShardScene.FOLDERS, s -> {
            s.create("s", Map.of("acceptance_window", "1m"));
            long claimedMs = s.world.time.wallMs();
            s.eventTimeMs = claimedMs;
            fill(s, 0, 10_000);
            s.run(20_000);
            s.eventTimeMs = claimedMs - 5_000;
            fill(s, 10_000, 42_000);
            s.run(2 * MINUTE);
            s.fold("s");

            pause(s, DAY);
            assertTrue(knows(s, 41_999));
            assertTrue(knows(s, 32_000));
        });
    }

    @Test
    void aServerWithTooLittleMemoryForTheStoredKeysRefusesInsteadOfForgetting() throws Exception {
        ShardScene.play(Plan.Kind.SERVER, ShardScene.FOLDERS, s -> {
            s.create("s", Map.of());
            fill(s, 0, 56_000);
            s.stop();
            s.settings.put("memory.max", "2MiB");
            s.start();
            assertEquals(
                    Problem.Kind.TOO_MANY_KEYS,
                    assertThrows(Problem.class, () -> knows(s, 0)).kind());
            s.run(16 * MINUTE);
            assertTrue(knows(s, 55_999));
        });
    }
}
