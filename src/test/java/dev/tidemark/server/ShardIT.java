package dev.tidemark.server;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.access.AccessControl;
import dev.tidemark.archive.ArchiveException;
import dev.tidemark.archive.Trees;
import dev.tidemark.archive.data.Disk;
import dev.tidemark.archive.store.StreamArchive;
import dev.tidemark.cluster.LocalShards;
import dev.tidemark.event.FakeClock;
import dev.tidemark.event.id.EventId;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.keeper.memory.MemoryPool;
import dev.tidemark.livelog.RedisProcess;
import dev.tidemark.livelog.redis.RedisAddress;
import dev.tidemark.livelog.redis.RedisClusterTable;
import dev.tidemark.livelog.redis.RedisSettings;
import dev.tidemark.runtime.Clock;
import dev.tidemark.server.config.Configuration;
import dev.tidemark.server.config.ConfigurationKey;
import dev.tidemark.server.config.ConfigurationLoader;
import dev.tidemark.shard.RealMachine;
import dev.tidemark.shard.Shard;
import dev.tidemark.support.Signals;
import dev.tidemark.support.Waiting;
import dev.tidemark.support.build.Nightly;
import dev.tidemark.support.client.Api;
import dev.tidemark.support.cluster.ClusterMarks;
import dev.tidemark.support.load.Ledger;
import dev.tidemark.tier.DirectoryStore;
import dev.tidemark.tier.TierOwner;
import dev.tidemark.tier.backup.BackupCheck;
import dev.tidemark.tier.sync.TierSync;
import io.netty.util.concurrent.EventExecutor;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.internal.VertxInternal;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.net.http.HttpRequest;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.FileTime;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.stream.Stream;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * A shard of a cluster that changes its owner. Fault model: the old owner is alive and doesn't know, as after a pause, and nothing of it reaches
 * the new one but by Redis and the tier.
 */
@Nightly
class ShardIT {
    private static final String OWNER_KEY = "{tidemark.0}:owner";

    private final List<LocalShards> hosts = new ArrayList<>();
    private final Vertx vertx = Vertx.vertx();
    private RedisProcess redis;
    private Clock clock = Clock.system();

    /** Further settings of the next hosts. */
    private final Map<String, String> settings = new HashMap<>(Map.of("TIDEMARK_REDIS_REPLICAS", "0"));

    @TempDir
    Path data;

    @BeforeEach
    void startRedis() {
        redis = RedisProcess.start();
        settings.put("TIDEMARK_REDIS_URL", redis.address().toString());
    }

    @AfterEach
    void closeAll() {
        for (LocalShards host : hosts) {
            host.served().keySet().forEach(shard -> await(host.stop(shard, false)));
            await(host.close());
        }
        await(vertx.close());
        redis.close();
    }

    private static <T> T await(Future<T> future) {
        return future.toCompletionStage().toCompletableFuture().join();
    }

    /** A loop reads its sockets before it runs a timer. So afterwards the hosts know of connections that were closed. */
    private void awaitTurnOfAllEventLoops() {
        for (EventExecutor loop : ((VertxInternal) vertx).nettyEventLoopGroup()) {
            var unused = loop.schedule(() -> {}, 50, TimeUnit.MILLISECONDS).syncUninterruptibly();
        }
    }

    /** One node, which hosts shard 0 once that is started. */
    private final class Host {
        final NodeShards node;
        final LocalShards shards;
        Api api;

        Host(String name) throws IOException {
            Configuration configuration = ConfigurationLoader.load(
                    null,
                    settings,
                    Map.of(
                            ConfigurationKey.CLUSTER_NAME,
                            "test",
                            ConfigurationKey.CLUSTER_SECRET,
                            "a-secret-that-only-this-test-knows",
                            ConfigurationKey.FOLD_MAX_LAG,
                            "1s",
                            ConfigurationKey.DATA,
                            data.resolve(name).toString(),
                            ConfigurationKey.TIER_URL,
                            data.resolve("tier").toUri().toString()),
                    Configuration.Start.NORMAL);
            node = new NodeShards(vertx, configuration, clock);
            shards = new LocalShards(
                    new RealMachine(vertx, clock, new MemoryPool()),
                    configuration.get(ConfigurationKey.DATA),
                    configuration.get(ConfigurationKey.CLUSTER_SHARDS),
                    node);
            hosts.add(shards);
        }

        void start(long epoch) {
            await(shards.start(0, epoch, false));
            api = new Api("http://127.0.0.1:"
                    + await(ShardWarmUp.listen(node, shards.server(0), new AccessControl(null, null, vertx, clock)))
                            .port());
        }

        Future<Void> warmUp(String name) {
            return ShardWarmUp.run(vertx, node.configuration(), name, clock);
        }

        Api.Answer archive(String stream, String body) {
            return api.send(api.request(Api.stream(stream) + "/events?ack=archived")
                    .header("Content-Type", "application/json")
                    .POST(HttpRequest.BodyPublishers.ofString(body)));
        }

        /** The payloads of a stream. A loss of Redis leaves a gap behind them. */
        List<String> payloads(String stream) {
            return api.lines(Api.stream(stream) + "/events").stream()
                    .filter(line -> line.containsKey("data"))
                    .map(line -> String.valueOf(line.getValue("data")))
                    .toList();
        }

        /** Appends an event with one more field in its envelope. */
        void envelope(String stream, String field, Object value) {
            Api.Answer answer = api.send(api.request(Api.stream(stream) + "/events")
                    .header("Content-Type", "application/vnd.tidemark.events+ndjson")
                    .POST(HttpRequest.BodyPublishers.ofString(
                            JsonObject.of(field, value, "data", 1).encode())));
            assertEquals(201, answer.status(), answer::text);
        }

        Api.Answer produce(int seq, String body) {
            return api.send(api.request(Api.stream("orders") + "/events")
                    .header("Content-Type", "application/json")
                    .header("Producer-Id", "p")
                    .header("Producer-Epoch", "0")
                    .header("Producer-Seq", Integer.toString(seq))
                    .POST(HttpRequest.BodyPublishers.ofString(body)));
        }
    }

    /** Starts the shard on a new node. */
    private Host owner(long epoch) throws IOException {
        Host host = new Host("node-" + epoch);
        host.start(epoch);
        return host;
    }

    @Test
    void aShardUsesMoreThanItsPartOfMemoryUntilAnotherOneNeedsIt() throws IOException {
        settings.put("TIDEMARK_MEMORY_MAX", "16MiB");
        Host host = owner(1);
        await(host.shards.start(1, 1, false));
        Api other = new Api("http://127.0.0.1:"
                + await(ShardWarmUp.listen(
                                host.node, host.shards.server(1), new AccessControl(null, null, vertx, clock)))
                        .port());
        assertEquals(201, host.api.put("cached", "{\"tail_capacity\":10000}").status());
        String event = '"' + "x".repeat(10_000) + '"';
        ConditionFactory retried = Waiting.await().pollDelay(Duration.ZERO);
        for (int i = 0; i < 32; i++) {
            retried.until(() ->
                    host.api.append("cached", Collections.nCopies(50, event)).status() == 201);
        }
        assertEquals(200, host.api.fold("cached").status());
        assertTrue(host.shards.server(0).shard().metrics().keepers().memoryBytes() > 10 << 20);

        retried.until(
                () -> other.append("large", Collections.nCopies(250, event)).status() == 201);
    }

    @Test
    void anOwnerThatCouldNotFenceTheOldOneDoesNotStart() throws IOException {
        Host old = owner(1);
        int epoch = 1;
        for (String allowed : List.of("setname list", "setname kill", "list kill")) {
            var unused =
                    redis.ask(("ACL SETUSER default -client +client|" + allowed.replace(" ", " +client|")).split(" "));
            long next = ++epoch;
            String refusal =
                    assertThrows(CompletionException.class, () -> owner(next)).getMessage();
            assertTrue(refusal.contains("+client|kill"), refusal);
        }
        assertTrue(redis.ask("GET", OWNER_KEY).toString().contains("node-1"));
        assertEquals(201, old.produce(0, "1").status());
    }

    @Test
    void theNextOwnerHasEverythingAndTheOldOneWritesNothingMore() throws IOException {
        Host old = new Host("old");
        old.start(1);
        assertEquals(201, old.api.put("orders", "{\"archive_max_age\":\"30d\"}").status());
        assertEquals(201, old.api.put("gone", "{}").status());
        assertEquals(201, old.produce(0, "1").status());
        assertEquals(201, old.produce(1, "2").status());
        assertTrue(old.api.delete("gone").status() < 300);

        Host next = new Host("next");
        next.start(2);
        assertEquals(List.of("1", "2"), next.api.payloads(Api.stream("orders") + "/events"));
        assertTrue(next.produce(1, "2").json().getBoolean("duplicate"));
        assertEquals(201, next.produce(2, "3").status());
        assertEquals(
                "30d",
                next.api
                        .get(Api.stream("orders"))
                        .json()
                        .getJsonObject("settings")
                        .getString("archive_max_age"));
        assertEquals(404, next.api.get(Api.stream("gone")).status());

        Api.Answer late = old.produce(2, "9");
        assertEquals(503, late.status());
        assertEquals("no", late.json().getString("stored"));
        assertEquals(503, old.api.put("late", "{}").status());
        assertEquals(List.of("1", "2", "3"), next.api.payloads(Api.stream("orders") + "/events"));

        // A starter that was late itself disturbs nobody.
        Future<Void> late2 = new Host("late").shards.start(0, 2, false);
        assertThrows(CompletionException.class, () -> await(late2));
        assertEquals(201, next.produce(3, "4").status());
        await(next.shards.stop(0, true));
        await(old.shards.stop(0, false));
    }

    @Test
    void anArchivedEventOutlivesItsNodeAndRedis() throws IOException {
        Host old = owner(1);
        assertEquals("archived", old.archive("orders", "1").json().getString("ack"));
        assertEquals("archived", old.archive("orders", "2").json().getString("ack"));
        await(old.shards.stop(0, false));
        var unused = redis.ask("FLUSHALL");

        assertEquals(List.of("1", "2"), owner(2).payloads("orders"));
        assertEquals(List.of("1", "2"), owner(3).payloads("orders"), "unknown to Redis isn't deleted");
    }

    @Test
    void aLossIsAnnouncedAlsoIfTheTierHasNoEventYet() throws IOException {
        Host old = owner(1);
        assertEquals(201, old.api.put("orders", "{}").status());
        await(old.shards.server(0).shard().handOver().flush());
        Host next = owner(2);
        assertEquals(List.of(), next.api.events(Api.stream("orders") + "/events"), "a take-over alone is no loss");
        String lost = next.produce(0, "1").json().getString("last");
        await(next.shards.stop(0, false));
        var unused = redis.ask("FLUSHALL");

        JsonObject gap = owner(3).api.lines(Api.stream("orders") + "/events").get(0);
        assertEquals("lost", gap.getString("reason"), gap::encode);
        assertTrue(gap.getString("to").compareTo(lost) >= 0, gap::encode);
    }

    @Test
    void eventsThatRedisLostGoIntoTheTierAtOnce() throws IOException {
        Host old = owner(1);
        String folded = old.produce(0, "1").json().getString("last");
        Waiting.await().until(() -> old.api.seam("orders").getLong("archived_events") == 1);
        var unused = redis.ask("FLUSHALL");
        unused = redis.ask("CLIENT", "KILL", "TYPE", "normal");
        Waiting.await().until(() -> folded.equals(old.api.watermark("orders")));
        await(old.shards.stop(0, false));

        assertEquals(List.of("1"), owner(2).payloads("orders"));
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aHandOverUploadsWhatRedisHasLostOrHasItAnnounced(boolean tierIsBack) throws IOException {
        Host old = owner(1);
        assertEquals(201, old.produce(0, "1").status());
        await(old.shards.flush(0));
        // A file takes the folder's place, and later a link takes the file's, so that no upload creates the folder
        // anew.
        Path link = Files.createSymbolicLink(data.resolve("link"), data.resolve("away"));
        Files.move(data.resolve("tier"), data.resolve("away"));
        Files.createFile(data.resolve("tier"));
        String key = redis.ask("KEYS", "*:live").get(0);
        var unused = redis.ask("COPY", key, "older");
        assertEquals(201, old.produce(1, "2").status());
        unused = redis.ask("RENAME", "older", key);
        unused = redis.ask("CLIENT", "KILL", "TYPE", "normal");
        TierSync tier = old.shards.server(0).shard().metrics().tier();
        Waiting.await().until(tier::hasUrgent);

        if (tierIsBack) {
            Files.move(link, data.resolve("tier"), StandardCopyOption.ATOMIC_MOVE);
            await(old.shards.stop(0, true));
        } else {
            assertThrows(CompletionException.class, () -> await(old.shards.stop(0, true)));
            Files.move(link, data.resolve("tier"), StandardCopyOption.ATOMIC_MOVE);
        }
        List<String> read = owner(2).api.lines(Api.stream("orders") + "/events").stream()
                .filter(line -> !"end".equals(line.getString("type")))
                .map(line -> String.valueOf(line.getValue("data", line.getValue("reason"))))
                .toList();
        assertEquals(tierIsBack ? List.of("1", "2") : List.of("1", "lost"), read);
    }

    @Test
    void aShardWithoutStreamsIsToldFromAWrongAddress() throws IOException {
        var unused = owner(1);
        assertTrue(new BackupCheck(new DirectoryStore(data.resolve("tier/shard-0"))).isOfShard());
        assertFalse(new BackupCheck(new DirectoryStore(data.resolve("tier"))).isOfShard());
    }

    @Test
    void thePortOfAWarmUpRefusesStrayClientsAlthoughTheNodeIsOpenToAll() throws IOException {
        Host host = owner(1);
        assertTrue(host.node.configuration().isOpen());
        Edges edges = await(ShardWarmUp.listen(host.node, host.shards.server(0)));
        Api api = new Api("http://127.0.0.1:" + edges.port());
        HttpRequest.Builder append = api.many("p", 0, List.of(Api.envelope("orders", 1)));
        assertEquals(401, api.send(append).status());
        assertEquals(
                201,
                api.send(append.header("Authorization", "Bearer " + edges.ownToken()))
                        .status());
    }

    @Test
    void aFlushBringsEverythingIntoTheTier() throws IOException {
        Host host = owner(1);
        String last = host.produce(0, "1").json().getString("last");
        await(host.shards.server(0).shard().handOver().flush());
        assertEquals(last, new ClusterMarks(data.resolve("tier")).safe("orders"));
        // The watermark also waits for the stream's end in Redis.
        Waiting.await().until(() -> last.equals(host.api.watermark("orders")));
    }

    @Test
    void anArchivedAppendWaitsForATierThatIsAway() throws IOException {
        Host host = owner(1);
        Files.move(data.resolve("tier"), data.resolve("away"));
        CompletableFuture<Api.Answer> answer = CompletableFuture.supplyAsync(() -> host.archive("orders", "1"));
        assertThrows(TimeoutException.class, () -> answer.get(1_000, TimeUnit.MILLISECONDS));
        Files.move(data.resolve("away"), data.resolve("tier"));
        assertEquals("archived", answer.join().json().getString("ack"));
    }

    @Test
    void theWatermarkNeverGoesBackAcrossTakeOvers() throws IOException {
        Host old = owner(1);
        assertEquals(201, old.produce(0, "1").status());
        String shown = old.api.fold("orders").json().getString("watermark");
        Waiting.await().until(() -> seamCopy().contains(shown));
        assertEquals(201, old.produce(1, "2").status());
        Waiting.await().until(() -> old.api.seam("orders").getLong("archived_events") == 2);
        assertEquals(shown, old.api.watermark("orders"), "the second event is only on this node's disk");
        assertTrue(seamCopy().contains(shown));

        Host next = owner(2);
        assertEquals(shown, next.api.watermark("orders"));
        String later = next.api.fold("orders").json().getString("watermark");
        assertTrue(later.compareTo(shown) > 0);
        Host third = owner(3);
        assertEquals(later, third.api.watermark("orders"));

        // The check of the cluster's harness agrees, and can fail.
        Ledger ledger = new Ledger();
        ClusterMarks marks = new ClusterMarks(data.resolve("tier"));
        marks.checkShown("orders", third.api, ledger);
        marks.checkSafe(ledger);
        ledger.assertClean();
        Files.move(data.resolve("tier/shard-0"), data.resolve("away"));
        marks.checkShown("orders", third.api, ledger);
        marks.checkSafe(ledger);
        assertEquals(2, ledger.watermarksBack());
    }

    private String seamCopy() {
        return redis.ask("GET", "{tidemark.0}:{orders}:archived").toString();
    }

    @Test
    void changesThatTheTierHasNotSeenAreKeptAndTheNextOwnerRemovesDeletedCopies() throws IOException {
        Host old = owner(1);
        for (String stream : List.of("changed", "gone", "again")) {
            assertEquals(201, old.archive(stream, "1").status());
        }
        String gone = old.api.seam("gone").getString("generation");
        String replaced = old.api.seam("again").getString("generation");
        Files.move(data.resolve("tier"), data.resolve("away"));
        assertEquals(
                200, old.api.put("changed", "{\"archive_max_age\":\"30d\"}").status());
        assertEquals(503, old.api.delete("gone").status());
        assertEquals(503, old.api.delete("again").status());
        assertEquals(201, old.api.append("again", List.of("2")).status());
        await(old.shards.stop(0, false));
        Files.move(data.resolve("away"), data.resolve("tier"));

        Host next = owner(2);
        assertTrue(next.api.get(Api.stream("changed")).text().contains("\"archive_max_age\":\"30d\""));
        assertEquals(404, next.api.get(Api.stream("gone")).status());
        assertEquals(List.of("2"), next.payloads("again"));
        Waiting.await().until(() -> !redis.ask("KEYS", "*").toString().contains(":deleted"));
        String objects =
                new DirectoryStore(data.resolve("tier")).list("shard-0/s/").toString();
        assertFalse(objects.contains(gone) || objects.contains(replaced), objects);

        Host third = owner(3);
        assertEquals(
                503, next.api.put("changed", "{\"archive_max_age\":\"20d\"}").status());
        assertEquals(503, next.api.delete("changed").status());
        assertEquals(List.of("1"), third.payloads("changed"));
        assertEquals(List.of("2"), third.payloads("again"));
    }

    @Test
    void changesOfStreamsWaitForTheReplica() throws IOException, InterruptedException {
        settings.put("TIDEMARK_REDIS_REPLICAS", "auto");
        var unused = redis.ask("CONFIG", "SET", "repl-diskless-sync-delay", "0");
        try (RedisProcess replica = RedisProcess.start("--replicaof", "127.0.0.1", Integer.toString(redis.port()))) {
            Waiting.await()
                    .until(() -> !redis.ask("INCR", "probe").isEmpty()
                            && redis.ask("INFO", "replication")
                                    .toString()
                                    .matches("(?s).*state=online,offset=[1-9].*"));
            Host host = owner(1);
            assertEquals(201, host.produce(0, "1").status());
            Signals.send("STOP", replica.pid());
            CompletableFuture<Api.Answer> answer = CompletableFuture.supplyAsync(() -> host.api.delete("orders"));
            try {
                assertThrows(TimeoutException.class, () -> answer.get(700, TimeUnit.MILLISECONDS));
            } finally {
                Signals.send("CONT", replica.pid());
            }
            assertTrue(answer.join().status() < 300);
        }
    }

    @Test
    void withoutItsReplicaAShardUploadsAtOnceAndNeedsMostSentinels() throws IOException {
        try (RedisProcess near = RedisProcess.startSentinel(redis);
                RedisProcess far = RedisProcess.startSentinel(redis)) {
            settings.put("TIDEMARK_REDIS_REPLICAS", "auto");
            settings.put(
                    "TIDEMARK_REDIS_URL",
                    "redis+sentinel://127.0.0.1:1,127.0.0.1:" + near.port() + ",127.0.0.1:" + far.port() + "/main");
            Host host = owner(1);
            String last = host.produce(0, "1").json().getString("last");
            Waiting.await("the tier has the event").until(() -> last.equals(host.api.watermark("orders")));

            RedisClusterTable table = new RedisClusterTable(
                    vertx, RedisSettings.of(RedisAddress.parse(settings.get("TIDEMARK_REDIS_URL"))), Clock.system());
            assertEquals(1, await(table.assignShard(0, 0, "node")).epoch());

            far.kill();
            assertThrows(CompletionException.class, () -> await(table.assignShard(0, 1, "node")));
            Waiting.await("the shard feels cut off")
                    .until(() -> host.api.get("/health/ready").text().contains("Sentinels"));
            assertEquals(503, host.produce(1, "2").status());
            assertThrows(CompletionException.class, () -> owner(2));
            assertEquals(
                    2,
                    new DirectoryStore(data.resolve("tier/shard-0"))
                            .list("owner/0", "", 9)
                            .size(),
                    "the claims of the first owner");
        }
    }

    @Test
    void importsAndAcceptanceWindowsGoOnAfterAHandOver() throws IOException {
        Host old = owner(1);
        long beforeMs = Clock.system().wallMs() - 60_000;
        assertEquals(
                201, old.api.put("sorted", "{\"acceptance_window\":\"10m\"}").status());
        old.envelope("sorted", "time", beforeMs);
        old.envelope("imported", "id", EventId.of(new Position(beforeMs, 0)).toString());
        // The second flush has a deadline, and so gets little to do.
        await(old.shards.server(0).shard().handOver().flush());
        await(old.shards.flush(0));
        await(old.shards.stop(0, true));

        Host next = owner(2);
        next.envelope("sorted", "time", beforeMs - 1);
        next.envelope(
                "imported", "id", EventId.of(new Position(beforeMs + 1, 0)).toString());
        assertEquals(
                List.of(beforeMs - 1, beforeMs),
                next.api.events(Api.stream("sorted") + "/tail").stream()
                        .map(event -> event.getLong("at"))
                        .toList());
        await(old.shards.close());
        assertFalse(Files.exists(data.resolve("node-1/shard-0/1")), "the old owner's disk is free");
    }

    @Test
    void aLossAfterAHandOverIsAnnounced() throws IOException {
        Host old = owner(1);
        assertEquals(201, old.produce(0, "1").status());
        await(old.shards.stop(0, true));
        var unused = redis.ask("DEL", redis.ask("KEYS", "*:live").get(0));
        assertEquals(
                "lost",
                owner(2).api.lines(Api.stream("orders") + "/events").get(0).getString("reason"));
    }

    @Test
    void aNodeStartsAndArchivesWhileRedisIsFull() throws IOException {
        String last = owner(1).produce(0, "1").json().getString("last");
        var unused = redis.ask("CONFIG", "SET", "maxmemory", "1");
        Host next = new Host("next");
        await(next.warmUp("next"));
        next.start(2);
        assertEquals(last, next.api.fold("orders").json().getString("watermark"));
    }

    @Test
    void aRehearsalLeavesNothingInRedis() throws IOException {
        settings.put("TIDEMARK_STREAMS_AUTO_CREATE", "false");
        await(new Host("new").warmUp("new"));
        String keys = redis.ask("KEYS", "*").toString();
        assertFalse(keys.contains("rehearsal"), keys);
    }

    @Test
    void sortedEventsAreInTheTierBeforeTheirWindowEnds() throws IOException {
        Host old = owner(1);
        assertEquals(
                201, old.api.put("orders", "{\"acceptance_window\":\"10s\"}").status());
        assertEquals(201, old.produce(0, "1").status());
        assertEquals(200, old.api.put("orders", "{\"acceptance_window\":null}").status());
        Host next = owner(2);
        assertEquals(next.api.seam("orders").getString("tail"), next.api.watermark("orders"));
        assertEquals(List.of("1"), next.payloads("orders"));
    }

    @Test
    void aPreparedStartCopiesOnlyTheStreamsThatHaveChangedSince() throws IOException {
        Host old = owner(1);
        assertEquals(
                201,
                old.api
                        .put("tuned", "{\"archive_max_age\":\"30d\",\"stripes\":2}")
                        .status());
        assertEquals(201, old.api.put("grown", "{\"live_max_age\":\"1s\"}").status());
        for (String stream : List.of("same", "tuned", "grown", "changed", "gone", "again")) {
            assertEquals(201, old.archive(stream, "1").status());
        }
        Host next = new Host("next");
        await(next.shards.prepare(0, 2));
        FileTime mark = FileTime.fromMillis(0);
        for (String stream : List.of("same", "tuned", "grown")) {
            Files.setLastModifiedTime(preparedRecord(stream), mark);
        }

        assertEquals(201, old.archive("grown", "2").status());
        assertEquals(201, old.archive("grown", "3").status());
        Waiting.await().until(() -> old.api.seam("grown").getLong("live_events") <= 1);
        assertEquals(201, old.api.append("same", List.of("2")).status());
        assertEquals(
                200, old.api.put("changed", "{\"archive_max_age\":\"20d\"}").status());
        assertTrue(old.api.delete("gone").status() < 300);
        assertTrue(old.api.delete("again").status() < 300);
        assertEquals(201, old.archive("again", "2").status());
        assertEquals(201, old.api.append("new", List.of("1")).status());
        await(old.shards.stop(0, true));
        next.start(2);

        assertEquals(mark, Files.getLastModifiedTime(preparedRecord("same")));
        assertEquals(mark, Files.getLastModifiedTime(preparedRecord("tuned")));
        assertTrue(Files.getLastModifiedTime(preparedRecord("grown")).compareTo(mark) > 0);
        assertEquals(List.of("1", "2"), next.payloads("same"));
        assertEquals(List.of("1", "2", "3"), next.payloads("grown"));
        assertEquals(List.of("1"), next.payloads("changed"));
        assertTrue(next.api.get(Api.stream("changed")).text().contains("\"archive_max_age\":\"20d\""));
        assertEquals(404, next.api.get(Api.stream("gone")).status());
        assertEquals(List.of("2"), next.payloads("again"));
        assertEquals(List.of("1"), next.payloads("new"));
    }

    @Test
    void aPreparationThatWasOvertakenLeavesNoFilesAndALostConnectionIsMadeAgain() throws IOException {
        assertEquals(201, owner(1).archive("orders", "1").status());
        Host next = new Host("next");
        await(next.shards.prepare(0, 2));
        await(next.shards.prepare(0, 3));
        assertEquals(List.of(data.resolve("next/shard-0/3")), Disk.entries(data.resolve("next/shard-0")));

        var unused = redis.ask("CLIENT", "KILL", "TYPE", "normal");
        awaitTurnOfAllEventLoops();
        next.start(3);
        assertEquals(List.of("1"), next.payloads("orders"));
    }

    @Test
    void theDirectoryOfAnEarlierServerStaysForADay() throws IOException {
        FakeClock days = FakeClock.atStart();
        clock = days;
        Path left = Files.createDirectories(data.resolve("next/shard-3/7"));
        Host next = new Host("next");
        for (int hours = 0; hours <= 24; hours++) {
            assertTrue(Files.exists(left));
            next.shards.checkDisk();
            days.advanceMs(3_600_000);
        }
        assertFalse(Files.exists(left));
    }

    @Test
    void aLateReadOpensNoFileOfALostShard() throws IOException {
        Host old = owner(1);
        assertEquals(201, old.archive("orders", "1").status());
        Shard shard = old.shards.server(0).shard();
        StreamArchive archive = (StreamArchive)
                shard.archive(shard.streams().find(new StreamName("orders")).id());
        await(old.shards.stop(0, false));
        assertThrows(ArchiveException.class, () -> archive.read(Position.ZERO, Position.MAX, 1, 1));
        assertEquals(0, shard.metrics().archive().openCount());
    }

    private Path preparedRecord(String stream) throws IOException {
        try (Stream<Path> files =
                Trees.walk(data.resolve("next/shard-0/2/archive").resolve(stream))) {
            return files.filter(file -> file.endsWith("stream.json")).findAny().orElseThrow();
        }
    }

    @Test
    void aLeftoverDirectoryOfTheSameEpochDoesNoHarm() throws IOException {
        Host earlier = owner(2);
        assertEquals(201, earlier.archive("orders", "1").status());
        await(earlier.shards.stop(0, false));
        Files.writeString(data.resolve("node-2/shard-0/2/id"), "torn");
        var unused = redis.ask("DEL", OWNER_KEY);
        Host between = owner(1);
        assertTrue(between.api.delete("orders").status() < 300);
        assertEquals(201, between.archive("orders", "2").status());

        assertEquals(List.of("2"), owner(2).payloads("orders"));
    }

    @Test
    void anOwnerWhoseClaimWasUndoneGivesUpForGood() throws IOException {
        Host undone = owner(2);
        assertEquals(201, undone.produce(0, "1").status());
        assertFalse(undone.shards.isFenced(0));
        var unused = redis.ask("SET", OWNER_KEY, "shard 0123456789abcdef/1/7 elsewhere");
        unused = redis.ask("CLIENT", "KILL", "TYPE", "normal");
        Waiting.await().until(() -> undone.shards.isFenced(0));
        assertTrue(redis.ask("GET", OWNER_KEY).toString().contains("elsewhere"));
        unused = redis.ask("DEL", OWNER_KEY);
        assertEquals(503, undone.produce(1, "2").status());

        await(undone.shards.stop(0, false));
        undone.start(3);
        assertEquals(List.of("1"), undone.payloads("orders"));
    }

    /** Copies all keys of Redis. The result brings them back in one step, as a restart with older files does. */
    private Runnable copyOfRedis() {
        String copy = "for _, key in ipairs(redis.call('KEYS', '*')) do redis.call('COPY', key, key, 'DB', 1) end";
        var copied = redis.ask("EVAL", copy, "0");
        return () -> {
            var unused = redis.ask("SWAPDB", "0", "1");
            unused = redis.ask("CLIENT", "KILL", "TYPE", "normal");
        };
    }

    /** The first owner makes a stream, archives an event in "orders", and hands the shard over. */
    private void handOverWith(String stream, String settings) throws IOException {
        Host first = owner(1);
        assertEquals(201, first.api.put(stream, settings).status());
        assertEquals(201, first.archive("orders", "1").status());
        await(first.shards.flush(0));
        await(first.shards.stop(0, true));
    }

    @Test
    void anOwnerWhoseClaimIsLostWithAnOlderRedisUploadsWhatItHas() throws IOException {
        handOverWith("sorted", "{\"acceptance_window\":\"10m\"}");
        Runnable older = copyOfRedis();
        Host second = owner(2);
        assertEquals(201, second.produce(0, "2").status());
        second.envelope("sorted", "time", clock.wallMs());
        older.run();
        Waiting.await().until(() -> second.shards.isFenced(0));
        await(second.shards.stop(0, false));

        Host third = owner(3);
        assertEquals(List.of("1", "2"), third.payloads("orders"));
        assertEquals(List.of("1"), third.payloads("sorted"));
        assertEquals(201, third.produce(1, "3").status());
        assertEquals(List.of("1", "2", "3"), third.payloads("orders"));
        for (String stream : List.of("orders", "sorted")) {
            assertFalse(third.api.ndjson(Api.stream(stream) + "/events").text().contains("lost"), stream);
        }
    }

    @Test
    void anOwnerWhoseClaimIsLostDoesNotVouchForAStreamThatItNeverOpened() throws IOException {
        Host first = owner(1);
        assertEquals(201, first.archive("orders", "1").status());
        Runnable older = copyOfRedis();
        assertEquals(201, first.api.append("orders", List.of("2")).status());
        await(first.shards.stop(0, true));
        Host second = owner(2);
        assertEquals(201, second.api.append("other", List.of("1")).status());
        older.run();
        Waiting.await().until(() -> second.shards.isFenced(0));
        await(second.shards.stop(0, false));

        List<JsonObject> lines = owner(3).api.lines(Api.stream("orders") + "/events");
        assertTrue(
                lines.get(1).containsKey("data") || "lost".equals(lines.get(1).getString("reason")), lines::toString);
    }

    @Test
    void anOlderRedisBringsNoDeletedStreamBack() throws IOException {
        Host first = owner(1);
        assertEquals(201, first.archive("copied", "1").status());
        assertEquals(201, first.api.append("uncopied", List.of("1")).status());
        Runnable older = copyOfRedis();
        assertEquals(204, first.api.delete("copied").status());
        assertEquals(204, first.api.delete("uncopied").status());
        await(first.shards.stop(0, false));
        older.run();

        Host second = owner(2);
        assertEquals(404, second.api.get(Api.stream("copied")).status());
        assertEquals(404, second.api.get(Api.stream("uncopied")).status());
        Waiting.await().until(() -> !redis.ask("KEYS", "*").toString().contains("copied"));
    }

    @Test
    void anOlderRedisThatForgotAnOwnerIsALossAndBringsNoOldSettingsBack() throws IOException {
        handOverWith("orders", "{\"archive_max_age\":\"2h\"}");
        Runnable older = copyOfRedis();
        Host second = owner(2);
        assertEquals(
                200, second.api.put("orders", "{\"archive_max_age\":\"30d\"}").status());
        await(second.shards.flush(0));
        assertEquals(201, second.produce(0, "2").status());
        await(second.shards.stop(0, false));
        older.run();

        Host third = owner(3);
        JsonObject settings = third.api.get(Api.stream("orders")).json().getJsonObject("settings");
        assertEquals("30d", settings.getString("archive_max_age"));
        assertEquals(
                "lost", third.api.lines(Api.stream("orders") + "/events").get(1).getString("reason"));
    }

    @Test
    void sortedEventsThatRedisLostDoNotWaitForTheirWindow() throws IOException {
        Host old = owner(1);
        assertEquals(
                201,
                old.api
                        .put("sorted", "{\"acceptance_window\":\"10m\",\"stripes\":2}")
                        .status());
        old.envelope("sorted", "time", clock.wallMs());
        var unused = redis.ask("FLUSHALL");
        unused = redis.ask("CLIENT", "KILL", "TYPE", "normal");
        Waiting.await().until(() -> old.api.seam("sorted").getValue("watermark") != null);
        await(old.shards.stop(0, false));

        assertEquals(List.of("1"), owner(2).payloads("sorted"));
    }

    @Test
    void aClaimThatRedisLostIsMadeAgainUnderTheSameEpoch() throws IOException {
        Host host = owner(1);
        var unused = redis.ask("DEL", OWNER_KEY);
        Waiting.await().until(() -> redis.ask("KEYS", "*").toString().contains(OWNER_KEY));
        assertEquals(201, host.produce(0, "1").status());
        assertEquals(List.of("1"), owner(2).payloads("orders"));
    }

    @Test
    void anOwnerThatLostOnlyTheTierIsFencedAndTheNextEpochUploads() throws IOException {
        Host host = owner(1);
        TierOwner undone = new TierOwner(new DirectoryStore(data.resolve("tier/shard-0")), "undone", 2, data);
        undone.claimAfter(undone.listNewestClaim());
        assertEquals(201, host.produce(0, "1").status());
        Waiting.await().until(() -> host.shards.isFenced(0));

        await(host.shards.stop(0, false));
        host.start(2);
        assertEquals("archived", host.archive("orders", "2").json().getString("ack"));
        assertEquals(List.of("1", "2"), host.payloads("orders"));
    }
}
