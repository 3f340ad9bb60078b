package dev.tidemark.simulation;

import static dev.tidemark.simulation.Plan.Kind.CLUSTER;
import static dev.tidemark.simulation.ShardScene.FOLDERS;
import static dev.tidemark.simulation.ShardScene.YOUNG;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.Problem;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.group.GroupId;
import dev.tidemark.group.Groups;
import dev.tidemark.group.Start;
import dev.tidemark.group.Take;
import dev.tidemark.group.Taken;
import dev.tidemark.ingest.AppendResult;
import dev.tidemark.ingest.ProducerHeaders;
import dev.tidemark.simulation.machine.World;
import dev.tidemark.support.Seed;
import io.vertx.core.Future;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A lagging replica and an emptied Redis, together with groups, windows, deletions and interim owners. */
class ZoneFeaturesTest {
    private static final GroupId GROUP = new GroupId(new StreamName("jobs"), "g");

    private static void withOneReplica(String settings, ShardScene.Script script) throws Exception {
        World world = Seeds.newWorld(Seed.value());
        world.redis.replicas = 1;
        ShardScene.play(world, CLUSTER, "redis.replicas=auto " + settings, s -> {
            s.site.awaitCopies();
            s.run(15_000);
            s.site.trouble(900_000);
            script.run(s);
        });
    }

    private static void stallTheReplica(ShardScene s) {
        s.world.redis.stalled = 1;
        s.world.time.run(6_000);
    }

    private static Future<AppendResult> send(ShardScene s, String stream) {
        return s.site.owner.send(s.appending(stream, "application/json", "1", ProducerHeaders.NONE));
    }

    private static void createGroup(ShardScene s) {
        s.call(backend -> backend.groups().put(GROUP, Start.EARLIEST, Map.of("ack_wait", "1h"), Groups.Existing.KEEP));
    }

    private static void assertTakes(ShardScene s, String event) {
        Take take = new Take("w", 1, 1 << 20, 0, List.of(), Take.Mode.PLAIN, s.world.random.nextLong() | 1);
        Taken taken = s.call(backend -> backend.groups().take(GROUP, take));
        assertEquals(List.of(event), ScriptedClient.texts(taken.events()));
        assertEquals(List.of(), taken.gaps());
    }

    @ParameterizedTest
    @CsvSource({"drain, 1500, " + FOLDERS, "drain, 30000, " + YOUNG, "interim, 30000, " + FOLDERS})
    void noKindOfStreamGetsAGapAfterAnEmptiedRedis(String next, long afterMs, String storage) throws Exception {
        ShardScene.play(CLUSTER, storage, s -> {
            s.create("empty", Map.of());
            s.create("empty-striped", Map.of("stripes", 2));
            s.create("striped", Map.of("stripes", 4));
            s.create("windowed", Map.of("acceptance_window", "10s", "stripes", 2));
            s.create("expiring", Map.of("expire_after", "1h"));
            s.create("finished", Map.of("finish_after_idle", "2s"));
            s.create("all", Map.of("collect", "o/"));
            s.append("finished", "one");
            s.archive("idle", "one");
            s.run(20_000);
            List<String> written = List.of("striped", "windowed", "expiring", "o/1", "jobs");
            written.forEach(name -> s.append(name, "one"));
            s.append("jobs", "two");
            createGroup(s);
            assertTakes(s, "one");
            s.run(500);
            s.site.trouble(600_000);

            s.emptyRedis();
            s.run(afterMs);
            if (next.equals("drain")) {
                s.site.handOver(() -> {});
            } else {
                s.killAndStartInterim();
                s.world.failingRequestsPercent = 0;
                s.runUntil("the archives are back", () -> !s.site.isInterim());
            }
            s.run(15_000);

            List.of("empty", "empty-striped").forEach(s::assertWhole);
            List.of("striped", "windowed", "expiring", "o/1", "idle").forEach(name -> s.assertWhole(name, "one"));
            List.of("finished", "all")
                    .forEach(name -> assertEquals(List.of(), s.read(name).gaps(), name));
            assertEquals(1, s.read("all").events().size());
            assertNotNull(s.kept("finished").finish());
            assertTakes(s, "two");
        });
    }

    @Test
    void anInterimOwnerRefusesAFirstAppendAtOnceWhileAReplicaLags() throws Exception {
        withOneReplica(FOLDERS, s -> {
            s.archive("old", "one");
            s.run(5_000);
            s.killAndStartInterim();
            s.world.refusedReads = "s/.*";
            s.world.failingRequestsPercent = 0;
            s.world.time.run(5_000);
            stallTheReplica(s);

            s.append("old", "two");
            Problem refusal = assertThrows(Problem.class, () -> s.append("new", "refused"));
            assertTrue(refusal.detail().contains("has a new owner"), refusal::detail);

            // An append that waited would hold up the change of owners.
            var unused = send(s, "new");
            s.world.refusedReads = "";
            assertTrue(s.world.time.runUntil(() -> s.site.isServed() && !s.site.isInterim(), 3_000));
            s.append("new", "one");
            s.assertWhole("new", "one");
        });
    }

    @ParameterizedTest
    @ValueSource(strings = {FOLDERS, YOUNG})
    void aStreamStaysDeletedAlthoughItsFirstAppendWaitedForTheTier(String storage) throws Exception {
        withOneReplica(storage, s -> {
            s.append("old", "one");
            stallTheReplica(s);
            List.of("before", "deleted", "after").forEach(name -> s.create(name, Map.of()));
            s.world.requestMs = 200;
            List<Future<AppendResult>> sent = List.of(send(s, "before"), send(s, "deleted"), send(s, "after"));
            s.world.time.run(50);

            s.delete("deleted");
            s.world.time.run(8_000);

            assertEquals(
                    List.of(true, false, true),
                    sent.stream().map(Future::succeeded).toList());
            s.world.requestMs = 0;
            s.run(20_000);
            s.loseRedisWithTheOwner();
            assertFalse(s.has("deleted"));
        });
    }

    @ParameterizedTest
    @ValueSource(strings = {FOLDERS, YOUNG})
    void aRecreatedStreamAndANewGroupOutliveAFailOverToALaggingReplica(String storage) throws Exception {
        withOneReplica(storage, s -> {
            s.append("s", "old");
            s.append("jobs", "one");
            s.run(3_000);
            Runnable promoteTheReplica = s.world.saveRedis();
            stallTheReplica(s);
            s.delete("s");
            createGroup(s);
            Position lost = s.append("s", "new");

            s.kill();
            promoteTheReplica.run();
            s.world.redisReports.wasReplica = true;
            s.world.redis.stalled = 0;
            s.start();
            s.run(20_000);

            s.assertLacks("s", lost);
            assertTakes(s, "one");
        });
    }
}
