package dev.tidemark.cluster.nodes;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.tidemark.livelog.RedisProcess;
import dev.tidemark.support.ServerProcess;
import dev.tidemark.support.Signals;
import dev.tidemark.support.Waiting;
import dev.tidemark.support.build.Nightly;
import dev.tidemark.support.build.TestJvms;
import dev.tidemark.support.client.Api;
import dev.tidemark.support.cluster.LocalCluster;
import dev.tidemark.support.cluster.NodeNetwork;
import dev.tidemark.support.cluster.Patience;
import dev.tidemark.support.cluster.ZonedRedis;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** One node, three Sentinels and two replicas. One replica is lost, stalls, or is never promoted. */
@Nightly
class ReplicasIT {
    private static final int SHARDS = 6;
    private static final List<String> STREAMS =
            IntStream.range(0, 8).mapToObj(i -> "s" + i).toList();

    @TempDir
    Path dir;

    private final List<AutoCloseable> resources = new ArrayList<>();
    private ZonedRedis redis;
    private Api api;

    @AfterEach
    void end() throws Exception {
        Collections.reverse(resources);
        ServerProcess.closeAll(resources);
    }

    private LocalCluster startRedis(NodeNetwork network) throws IOException {
        redis = new ZonedRedis(dir, network);
        LocalCluster cluster = LocalCluster.inZones(dir, SHARDS, network, redis).deadAfter(Patience.SHORT);
        resources.add(cluster);
        return cluster;
    }

    private void startNode(LocalCluster cluster, String... sentinels) {
        if (sentinels.length > 0) {
            cluster.with(Map.of("TIDEMARK_REDIS_URL", "redis+sentinel://" + String.join(",", sentinels) + "/main"));
        }
        api = cluster.start(1).get(0).api();
        STREAMS.forEach(stream -> Waiting.await().until(() -> append(stream).status() == 201));
        awaitReservations("\"copied\":true");
    }

    private void awaitReservations(String part) {
        RedisProcess primary = redis.server(0);
        Waiting.await("the reservations have " + part)
                .until(() -> IntStream.range(0, SHARDS)
                        .allMatch(shard -> primary.ask("GET", "{tidemark." + shard + "}:reserved")
                                .toString()
                                .contains(part)));
    }

    private Api.Answer append(String stream) {
        return api.append(stream, "application/json", "1".getBytes(StandardCharsets.UTF_8));
    }

    private String health() {
        return api.get("/health/ready").text();
    }

    private void awaitHealth(String part) {
        Waiting.await().untilAsserted(() -> assertTrue(health().contains(part), this::health));
    }

    /** Appends to all streams during a fault, and demands that none is refused. */
    private void assertNoRefusal(Callable<?> fault) throws Exception {
        AtomicBoolean runs = new AtomicBoolean(true);
        List<String> refusals = new CopyOnWriteArrayList<>();
        List<Long> timesMs = new CopyOnWriteArrayList<>();
        List<CompletableFuture<Void>> writers = STREAMS.stream()
                .map(stream -> CompletableFuture.runAsync(
                        () -> {
                            for (; runs.get(); Waiting.ms(200)) {
                                long sentNs = System.nanoTime();
                                Api.Answer response = append(stream);
                                timesMs.add((System.nanoTime() - sentNs) / 1_000_000);
                                if (response.status() != 201) {
                                    refusals.add(response.text());
                                }
                            }
                        },
                        task -> new Thread(task).start()))
                .toList();
        try {
            fault.call();
        } finally {
            runs.set(false);
        }
        writers.forEach(CompletableFuture::join);
        List<Long> sorted = timesMs.stream().sorted().toList();
        String result = "%d of %d appends were refused; median %d ms, p95 %d ms, slowest %d ms"
                .formatted(
                        refusals.size(),
                        sorted.size(),
                        sorted.get(sorted.size() / 2),
                        sorted.get(sorted.size() * 95 / 100),
                        sorted.get(sorted.size() - 1));
        System.out.println(result);
        assertEquals(List.of(), refusals.stream().distinct().toList(), result);
    }

    private Void stall(RedisProcess replica, long ms, int times) throws IOException, InterruptedException {
        for (int i = 0; i < times; i++) {
            Signals.send("STOP", replica.pid());
            Waiting.ms(ms);
            Signals.send("CONT", replica.pid());
            Waiting.ms(1_200 + i * 370L % 1_000);
        }
        return null;
    }

    @ParameterizedTest
    @ValueSource(strings = {"two", "one is outdated", "only the lost one"})
    void aLostMachineStopsNoAppendAlthoughTheUrlLacksASentinel(String listed) throws Exception {
        LocalCluster cluster = startRedis(NodeNetwork.ofLoopback());
        String lost = redis.sentinelAddress(1);
        switch (listed) {
            case "two" -> startNode(cluster, redis.sentinelAddress(0), lost);
            case "one is outdated" ->
                startNode(cluster, redis.sentinelAddress(0), lost, "127.0.0.1:" + TestJvms.freePort());
            default -> startNode(cluster, lost);
        }
        String before = health();

        assertNoRefusal(() -> {
            redis.sentinel(1).kill();
            redis.server(1).kill();
            Waiting.ms(8_000);
            return null;
        });

        assertTrue(before.contains("redis.url lacks the Sentinel at " + redis.sentinelAddress(2)), before);
        awaitHealth("the Sentinel at " + lost + " is unreachable");
    }

    @Test
    void aNodeThatListsOnlyTheSentinelOfItsZoneAcknowledgesNothingInAPartition() throws Exception {
        assumeTrue(NodeNetwork.hasNamespaces(), "network namespaces need root and iproute2");
        NodeNetwork network = NodeNetwork.ofNamespaces();
        startNode(startRedis(network), redis.sentinelAddress(0));

        network.partition(redis.places().get(0));

        Waiting.await("the other zones have a new primary").pollInSameThread().until(() -> {
            assertEquals(503, append("s0").status());
            return redis.primary() != 0;
        });
        STREAMS.forEach(stream -> assertEquals(503, append(stream).status()));
    }

    @ParameterizedTest
    @ValueSource(ints = {800, 2_000})
    void aReplicaThatStallsCausesNoRefusal(int stallMs) throws Exception {
        startNode(startRedis(NodeNetwork.ofLoopback()));

        assertNoRefusal(() -> stall(redis.server(1), stallMs, 12_800 / stallMs));

        awaitHealth("the replica at 127.0.0.1:" + redis.server(1).port() + " is slow");
        assertFalse(health().contains("Sentinel"), this::health);
    }

    @Test
    void appendsDoNotWaitForAReplicaThatIsNeverPromoted() throws Exception {
        LocalCluster cluster = startRedis(NodeNetwork.ofLoopback());
        redis.server(1).ask("CONFIG", "SET", "replica-priority", "0");
        startNode(cluster);
        awaitReservations("replicated_on");

        assertNoRefusal(() -> {
            Signals.send("STOP", redis.server(1).pid());
            Waiting.ms(6_000);
            return null;
        });

        assertFalse(health().contains("replica"), this::health);
    }
}
