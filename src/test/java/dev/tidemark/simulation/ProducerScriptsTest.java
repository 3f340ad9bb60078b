package dev.tidemark.simulation;

import static dev.tidemark.simulation.Plan.Kind.CLUSTER;
import static dev.tidemark.simulation.Plan.Kind.SERVER;
import static dev.tidemark.simulation.Plan.Kind.SERVER_WITH_TIER;
import static dev.tidemark.simulation.ShardScene.FOLDERS;
import static dev.tidemark.simulation.ShardScene.YOUNG;
import static dev.tidemark.simulation.ShardScene.play;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.Problem;
import dev.tidemark.ingest.ProducerHeaders;
import dev.tidemark.livelog.FakeLiveLog;
import dev.tidemark.livelog.FakePacks;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Each next owner knows the keys, the sequence and the finish of events that have left Redis. */
class ProducerScriptsTest {

    @ParameterizedTest
    @ValueSource(strings = {FOLDERS, YOUNG})
    void aKeyIsRememberedFromTheArchive(String settings) throws Exception {
        play(SERVER, settings, s -> {
            Map<String, Position> ids = new TreeMap<>();
            // The first fold after a start writes a checkpoint.
            for (String key : List.of("a", "b", "c")) {
                ids.put(key, s.appendOnce("s", key));
                s.archive("s", "later");
                s.awaitTrim("s");
                s.killAndStart();
                ids.forEach((same, id) -> assertEquals(id, s.appendOnce("s", same), same));
            }
        });
    }

    @Test
    void aCheckpointHasTheKeyWhoseSliceAwaitedItsForceWhenProducersWereRead() throws Exception {
        play(SERVER_WITH_TIER, "archive.young_bytes=2KiB", s -> {
            s.create("s", Map.of("live_max_events", 2));
            s.appendOnce("s", "first");
            s.fold("s");
            Position earlier = s.appendOnce("s", "earlier");
            s.kill();
            s.world.time.run(12_000);
            s.start();
            // Nobody waits for the fold that follows this opening, so its force comes with the next round.
            s.read("s");
            s.run(500);
            for (int i = 0; i < 12; i++) {
                s.appendOnce("s", "k" + i);
                s.fold("s");
            }
            s.run(3_000);
            s.killAndStart();
            assertEquals(earlier, s.appendOnce("s", "earlier"));
        });
    }

    @Test
    void anInterimOwnerKnowsKeysSequencesAndFinishes() throws Exception {
        play(CLUSTER, FOLDERS, s -> {
            Position once = s.appendOnce("s", "once");
            s.create("finished", Map.of("live_max_age", "1s", "finish_after_idle", "1s"));
            History plain = s.create(StreamKind.PLAIN);
            s.create("plain", Map.of("live_max_age", "1s"));
            Sequences sequences = new Sequences(s.world, s.site, s.model);
            sequences.append(plain, s.writers.newEvent(plain));
            s.run(3_000);
            for (String stream : List.of("s", "finished", "plain")) {
                s.fold(stream);
                s.awaitTrim(stream);
            }
            s.killAndStartInterim();
            assertEquals(once, s.appendOnce("s", "once"));
            assertEquals(
                    Problem.Kind.FINISHED,
                    assertThrows(Problem.class, () -> s.append("finished", "x")).kind());
            sequences.appendStale(plain, s.writers.newEvent(plain));
            s.site.awaitResponses();
        });
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aPackThatArrivesAfterItsConnectionIsStoredOnce(boolean isFenceInside) throws Exception {
        play(SERVER, "redis.pack=on", s -> {
            s.world.redis.packs.from(2, 1 << 10);
            if (isFenceInside) {
                s.world.redis.packs.buildIn(FakePacks.Bug.LOW_FENCE);
            }
            s.appendAll("s", List.of("a", "b"), ProducerHeaders.NONE);
            s.run(1_000);
            s.world.redis.holdBytes(FakeLiveLog.Command.APPEND);
            ProducerHeaders once = new ProducerHeaders("p", "0", "0", null);
            var unused = s.site.owner.send(s.appending("s", "application/x-ndjson", "\"c\"\n\"d\"", once));
            s.run(500);
            s.world.redis.dropConnections();
            s.world.runUntil("fence", 5_000);
            s.world.redis.arriveLate();
            s.run(2_000);
            s.appendAll("s", List.of("c", "d"), once);
            s.killAndStart();
            s.assertWhole("s", "a", "b", "c", "d");
            assertNotEquals(0, s.world.redis.packs.stored());
        });
    }
}
