package dev.tidemark.cluster.nodes;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.archive.Trees;
import dev.tidemark.event.id.EventId;
import dev.tidemark.event.id.Position;
import dev.tidemark.livelog.RedisProcess;
import dev.tidemark.support.ServerProcess;
import dev.tidemark.support.Signals;
import dev.tidemark.support.Waiting;
import dev.tidemark.support.build.Nightly;
import dev.tidemark.support.client.Api;
import dev.tidemark.support.cluster.LocalCluster;
import dev.tidemark.support.cluster.Patience;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** No owner of a shard serves beyond its term, whatever Redis forgets. The cluster has one shard, and each complete read is checked. */
@Nightly
class TermsIT {
    private static final String STREAM = "orders";
    private static final String EVENTS = Api.stream(STREAM) + "/events?limit=1000";
    private static final String WAITS = "wait for object storage";

    @TempDir
    Path dir;

    private final List<Position> acknowledged = new ArrayList<>();
    private final List<RedisProcess> servers = new ArrayList<>();
    private final List<Long> paused = new ArrayList<>();
    private LocalCluster cluster;
    private RedisProcess redis;
    private RedisProcess replica;
    private RedisProcess sentinel;

    @BeforeEach
    void begin() throws IOException {
        cluster = LocalCluster.of(dir, 1).deadAfter(Patience.SHORT).with(Map.of("TIDEMARK_CLUSTER_HOLD", "1s"));
        redis = cluster.singleRedis();
    }

    @AfterEach
    void end() throws Exception {
        for (long pid : List.copyOf(paused)) {
            wake(pid);
        }
        cluster.close();
        servers.forEach(RedisProcess::close);
    }

    // ---- processes

    private static void await(String what, Callable<Boolean> condition) {
        Waiting.await(what).pollInSameThread().until(condition);
    }

    private void pause(long pid) throws Exception {
        Signals.send("STOP", pid);
        paused.add(pid);
    }

    private void wake(long pid) throws Exception {
        Signals.send("CONT", pid);
        paused.remove(pid);
    }

    /** Starts the first node, and waits until an interim owner could follow it. */
    private ServerProcess startOwner() {
        ServerProcess first = cluster.node("first");
        append(first, 3);
        await(
                "Redis has a voucher",
                () -> redis.ask("HGET", "{tidemark.0}:ends", "").toString().matches("\\[\\d.*"));
        return first;
    }

    /** Gives Redis a replica that events wait for, and starts the first node. */
    private ServerProcess startOwnerWithReplica() throws IOException {
        addReplica();
        cluster.with(Map.of("TIDEMARK_REDIS_REPLICAS", "1"));
        ServerProcess first = startOwner();
        await("the reservation is copied", () -> {
            try (Stream<Path> claims = Files.list(cluster.tier().resolve("shard-0/owner"))) {
                return claims.anyMatch(claim -> claim.toString().contains("reserved_"));
            }
        });
        return first;
    }

    private void restartRedis(Path files) throws IOException {
        redis.kill();
        redis = RedisProcess.start(files, redis.port());
        servers.add(redis);
    }

    private void addReplica() throws IOException {
        replica = RedisProcess.start("--replicaof", "127.0.0.1", Integer.toString(redis.port()));
        servers.add(replica);
        await("the replica follows", () -> replica.ask("INFO").toString().contains("master_link_status:up"));
    }

    private void addSentinel() throws IOException {
        addReplica();
        sentinel = RedisProcess.startSentinel(redis);
        servers.add(sentinel);
        await(
                "Sentinel knows the replica",
                () -> sentinel.ask("INFO").toString().contains("slaves=1"));
        cluster.with(Map.of(
                "TIDEMARK_REDIS_URL",
                "redis+sentinel://127.0.0.1:" + sentinel.port() + "/main",
                "TIDEMARK_REDIS_REPLICAS",
                "1"));
    }

    private void awaitPromotion() {
        await(
                "the replica is promoted",
                () -> sentinel.ask("SENTINEL", "GET-MASTER-ADDR-BY-NAME", "main")
                        .contains(Integer.toString(replica.port())));
    }

    // ---- clients

    private boolean tryAppend(ServerProcess node) {
        Api.Answer response = node.api().append(STREAM, List.of(Integer.toString(acknowledged.size())));
        assertTrue(response.status() == 201 || response.status() == 503, response::text);
        return response.status() == 201
                && acknowledged.add(position(response.json().getString("first")));
    }

    private void append(ServerProcess node, int events) {
        for (int i = 0; i < events; i++) {
            await("an append is acknowledged", () -> tryAppend(node));
        }
    }

    private static Position position(String id) {
        return id == null ? Position.ZERO : EventId.parse(id).position();
    }

    private static Stream<JsonObject> objects(JsonObject read, String field) {
        return read.getJsonArray(field, new JsonArray()).stream().map(JsonObject.class::cast);
    }

    /** True if the read is complete. It must then have each acknowledged event, or its gap. */
    private boolean isComplete(ServerProcess node, String path) {
        Api.Answer response = node.api().get(path);
        if (response.status() != 200 || !response.json().getBoolean("complete")) {
            return false;
        }
        JsonObject read = response.json();
        List<Position> missing = new ArrayList<>(acknowledged);
        objects(read, "events").forEach(event -> missing.remove(position(event.getString("id"))));
        objects(read, "gaps")
                .forEach(gap -> missing.removeIf(id ->
                        id.isAfter(position(gap.getString("from"))) && !id.isAfter(position(gap.getString("to")))));
        assertEquals(List.of(), missing, "acknowledged events that a complete read lacks outside a gap");
        return true;
    }

    /** Reads and appends once. True if both have succeeded. */
    private boolean serves(ServerProcess node) {
        boolean unused = isComplete(node, Api.stream(STREAM) + "/tail?n=1000");
        boolean appended = tryAppend(node);
        return isComplete(node, EVENTS) && appended;
    }

    private void awaitServes(ServerProcess node) {
        for (int i = 0; i < 5; i++) {
            await("the shard serves", () -> serves(node));
        }
    }

    private void assertNoGap(ServerProcess node) {
        awaitServes(node);
        assertEquals(List.of(), objects(node.api().get(EVENTS).json(), "gaps").toList());
    }

    /** Waits until refusals, health and the status name the wait. */
    private void awaitWaiting(ServerProcess node) {
        await("the shard reports its wait", () -> {
            assertFalse(serves(node));
            Api api = node.api();
            return api.append(STREAM, List.of("0")).text().contains("waits for object storage")
                    && api.get("/health/ready").text().contains(WAITS)
                    && api.get("/v1/cluster").text().contains("\"waits_for\":\"object storage");
        });
    }

    /** Lets another node take the shard from a paused one, acknowledge events, and die. */
    private void succeedAndDie(ServerProcess successor) {
        append(successor, 20);
        successor.kill();
    }

    // ---- Redis forgets a take-over

    @Test
    void aWokenOwnerMeetsACopyOfRedissFiles() throws Exception {
        ServerProcess first = startOwner();
        ServerProcess second = cluster.node("second");
        pause(first.pid());
        Trees.copy(redis.directory(), dir.resolve("copy"));
        succeedAndDie(second);
        restartRedis(dir.resolve("copy"));
        wake(first.pid());
        awaitServes(first);
    }

    @Test
    void aWokenOwnerMeetsAnEmptyRedisAndNoTier() throws Exception {
        ServerProcess first = startOwner();
        ServerProcess second = cluster.node("second");
        pause(first.pid());
        succeedAndDie(second);
        restartRedis(Files.createDirectory(dir.resolve("empty")));
        cluster.takeTier();
        wake(first.pid());
        long untilNs = System.nanoTime() + 5_000_000_000L;
        await("the outage is over", () -> {
            assertFalse(serves(first));
            return System.nanoTime() > untilNs;
        });
        awaitWaiting(first);
        cluster.returnTier();
        awaitServes(first);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aWokenOwnerMeetsALaggingReplicaThatSentinelHasPromoted(boolean hasThirdNode) throws Exception {
        addSentinel();
        ServerProcess first = startOwner();
        List<ServerProcess> others = new ArrayList<>(List.of(cluster.node("second")));
        if (hasThirdNode) {
            others.add(cluster.node("third"));
        }
        pause(first.pid());
        pause(replica.pid());
        // Else the replica would still find in its socket what it missed.
        redis.ask("CLIENT", "KILL", "TYPE", "replica");
        append(others.get(0), 20);
        ServerProcess successor = others.stream()
                .filter(node -> node.api().get("/health/ready").text().contains("serves 1 of"))
                .findFirst()
                .orElseThrow();
        redis.kill();
        successor.kill();
        others.remove(successor);
        wake(replica.pid());
        awaitPromotion();
        wake(first.pid());
        awaitServes(first);
        others.forEach(this::awaitServes);
    }

    // ---- replicas that lack events

    private void promoteForNewNodes() {
        replica.ask("REPLICAOF", "NO", "ONE");
        cluster.with(Map.of("TIDEMARK_REDIS_URL", "redis://127.0.0.1:" + replica.port()));
    }

    /** Events are read after each append, so an owner that has lost its term would call a read complete without the other's. */
    @Test
    void anOwnerStaysWithTheOldPrimary() throws Exception {
        ServerProcess first = startOwnerWithReplica();
        promoteForNewNodes();
        append(first, 5);
        int beforeSecond = acknowledged.size();
        ServerProcess second = cluster.node("second");
        Waiting.await("both sides have had clients for a while")
                .during(Duration.ofSeconds(15))
                .pollInSameThread()
                .until(() -> {
                    Stream.of(first, second).forEach(this::serves);
                    return acknowledged.size() > beforeSecond + 5;
                });
        assertFalse(serves(first));
        assertTrue(first.log().stream().anyMatch(line -> line.contains("has gone on with another primary")));
        for (String path : List.of("/health/ready", "/v1/cluster")) {
            Waiting.await(path).until(() -> first.api().get(path).text().contains("has gone on with another primary"));
        }
        awaitServes(second);
    }

    @Test
    void aStaleReplicaIsPromotedWhileAllNodesAreKilled() throws Exception {
        ServerProcess first = startOwnerWithReplica();
        pause(replica.pid());
        redis.ask("CLIENT", "KILL", "TYPE", "replica");
        append(first, 20);
        first.kill();
        redis.kill();
        wake(replica.pid());
        promoteForNewNodes();
        awaitServes(cluster.node("second"));
    }

    @Test
    void withoutItsReplicaAndTheTierAShardWaits() throws Exception {
        ServerProcess first = startOwnerWithReplica();
        cluster.takeTier();
        append(first, 3);
        pause(replica.pid());
        await(
                "the shard reports its wait",
                () -> first.api().get("/v1/cluster").text().contains("\"waits_for\":\"object storage"));
        await("a refusal names the cause", () -> {
            Api.Answer refused = first.api().append(STREAM, List.of("0"));
            assertEquals(503, refused.status(), refused::text);
            return refused.text().contains("object storage");
        });
        wake(replica.pid());
        append(first, 3);
        cluster.returnTier();
        assertNoGap(first);
    }

    // ---- take-overs while the tier is unreachable

    @Test
    void aSilentNodesShardWaitsForTheTier() throws Exception {
        ServerProcess first = startOwner();
        ServerProcess second = cluster.node("second");
        cluster.takeTier();
        pause(first.pid());
        await(
                "the second node starts the shard",
                () -> second.api().get("/health/ready").text().contains(WAITS));
        awaitWaiting(second);
        cluster.returnTier();
        assertNoGap(second);
        wake(first.pid());
        assertNoGap(first);
    }

    @Test
    void anUnsafeClusterGoesOnWithoutTheTier() throws Exception {
        cluster.with(Map.of("TIDEMARK_CLUSTER_UNSAFE_TAKEOVER", "true"));
        ServerProcess first = startOwner();
        ServerProcess second = cluster.node("second");
        cluster.takeTier();
        pause(first.pid());
        await(
                "the second node serves",
                () -> second.api().get("/health/ready").text().contains("serves 1 of"));
        append(second, 3);
        restartRedis(redis.directory());
        append(second, 3);
        cluster.returnTier();
        assertNoGap(second);
    }

    @Test
    void aKilledNodesShardWaitsForTheTier() throws Exception {
        ServerProcess first = startOwner();
        ServerProcess second = cluster.node("second");
        cluster.takeTier();
        first.kill();
        await(
                "the second node starts the shard",
                () -> second.api().get("/health/ready").text().contains(WAITS));
        awaitWaiting(second);
        cluster.returnTier();
        assertNoGap(second);
    }

    // ---- changes of Redis that lose nothing

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aRestartOfRedisWithItsFilesLeavesNoGap(boolean ownerIsKilled) throws Exception {
        ServerProcess first = startOwner();
        ServerProcess second = cluster.node("second");
        append(second, 20);
        redis.kill();
        if (ownerIsKilled) {
            first.kill();
        }
        restartRedis(redis.directory());
        assertNoGap(second);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aFailoverToACurrentReplicaLeavesNoGap(boolean ownerIsKilled) throws Exception {
        addSentinel();
        ServerProcess first = startOwner();
        ServerProcess second = cluster.node("second");
        append(second, 20);
        redis.kill();
        if (ownerIsKilled) {
            first.kill();
        }
        awaitPromotion();
        assertNoGap(second);
    }
}
