package dev.tidemark.crash;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.event.id.EventId;
import dev.tidemark.livelog.RedisCluster;
import dev.tidemark.livelog.RedisProcess;
import dev.tidemark.support.ServerProcess;
import dev.tidemark.support.Signals;
import dev.tidemark.support.Waiting;
import dev.tidemark.support.build.Nightly;
import dev.tidemark.support.client.Api;
import dev.tidemark.support.load.Ledger;
import dev.tidemark.support.load.NumberedWriter;
import dev.tidemark.support.load.ProducerWriter;
import dev.tidemark.support.load.WatchedStream;
import dev.tidemark.support.load.Writer;
import io.vertx.core.json.JsonObject;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A Sentinel, or a Redis Cluster, puts the replica in the place of a Redis that was killed. */
@Tag("failure-15")
class FailoverIT {
    private static final String STREAM = "flights";
    /** Time without a replica after which a server acknowledges all the same. */
    private static final long REPLICA_MISSING_MS = 3_000;

    private final List<AutoCloseable> toClose = new ArrayList<>();

    @TempDir
    Path data;

    @AfterEach
    void closeAll() throws Exception {
        ServerProcess.closeAll(toClose);
    }

    /** A server with a prefix of its own, and its stream. */
    private final class Scene {
        final String prefix;
        final ServerProcess server;
        final WatchedStream stream;

        Scene(String prefix, ServerProcess server) {
            this.prefix = prefix;
            this.server = server;
            assertEquals(201, server.api().put(STREAM, "{}").status());
            int port = URI.create(server.url()).getPort();
            stream = new WatchedStream(
                    STREAM,
                    true,
                    server::api,
                    List.of(
                            new Writer(0, STREAM, server::api, 1, 20, 5),
                            new ProducerWriter(1, STREAM, () -> port, 1, 20, 5)));
            toClose.add(0, stream);
            stream.writers().forEach(NumberedWriter::start);
        }

        void awaitAcked() throws InterruptedException {
            for (NumberedWriter writer : stream.writers()) {
                writer.awaitAcked(100);
            }
        }

        /** The entry id of the last event that was acknowledged to the first writer. */
        String lastAcked() {
            List<NumberedWriter.Batch> acked = stream.writers().get(0).batches().stream()
                    .filter(NumberedWriter.Batch::acked)
                    .toList();
            return EventId.parse(acked.get(acked.size() - 1).last()).position().entryId();
        }

        boolean isIn(RedisProcess redis, String entryId) {
            String key = redis.ask("KEYS", prefix + ":*:live").get(0);
            return !redis.ask("XRANGE", key, entryId, entryId).isEmpty();
        }

        void awaitOrders(String... payloads) {
            Waiting.await("the adopted stream has all")
                    .until(() -> server.api().payloads(Api.stream("orders") + "/events"), List.of(payloads)::equals);
        }

        /** Nothing but the lack of replicas makes the server fold that early. */
        void awaitFoldedWithoutReplicas() {
            assertTrue(server.api().get("/health/ready").text().contains("Redis has 0 of 1 replicas"));
            stream.writers().forEach(NumberedWriter::stop);
            Waiting.await("all is folded").until(() -> {
                JsonObject seam = server.api().seam(STREAM);
                return Objects.equals(seam.getString("tail"), seam.getString("watermark"));
            });
        }

        void settle() throws InterruptedException {
            stream.writers().forEach(NumberedWriter::stop);
            Ledger ledger = new Ledger();
            stream.settle(ledger);
            stream.settleAtEnd(ledger);
            ledger.assertClean();
        }
    }

    /** Fault model: the replica is cut off shortly before, so the new primary lacks what the old one took last. */
    @Test
    void afterAFailoverNothingIsLostOrRepeatedThoughTheNewPrimaryHasLess() throws Exception {
        RedisProcess primary = opened(RedisProcess.start());
        RedisProcess replica = opened(RedisProcess.start("--replicaof", "127.0.0.1", Integer.toString(primary.port())));
        awaitInfo(replica, "replication", "master_link_status:up");
        RedisProcess sentinel = opened(RedisProcess.startSentinel(primary));
        awaitInfo(sentinel, "sentinel", "slaves=1");
        // The first Sentinel is away.
        String url = "redis+sentinel://127.0.0.1:1,127.0.0.1:" + sentinel.port() + "/main";
        ServerProcess first = launch("plain", 0, url);
        ServerProcess second = launch("replicated", 1, url);
        Scene plain = new Scene("plain", first);
        Scene replicated = new Scene("replicated", second);
        plain.awaitAcked();
        replicated.awaitAcked();
        primary.ask("XADD", "orders", "1-1", "n", "1");
        assertEquals(201, plain.server.api().put("orders", "{\"adopt\":{}}").status());
        plain.awaitOrders("{\"n\":\"1\"}");

        String beforeCut = replicated.lastAcked();
        long cutNs = System.nanoTime();
        Signals.send("STOP", replica.pid());
        // Else the replica would still find in its socket what it missed.
        primary.ask("CLIENT", "KILL", "TYPE", "replica");
        plain.awaitAcked();
        primary.kill();
        String lastOfPlain = plain.lastAcked();
        String lastOfReplicated = sinceMs(cutNs) < REPLICA_MISSING_MS ? replicated.lastAcked() : beforeCut;
        Signals.send("CONT", replica.pid());
        long killedNs = System.nanoTime();

        plain.awaitAcked();
        System.out.printf("appends succeed again %d ms after Redis was killed", sinceMs(killedNs));
        replicated.awaitAcked();
        System.out.printf(", with redis.replicas: 1 and none left after %d ms%n", sinceMs(killedNs));
        assertFalse(plain.isIn(replica, lastOfPlain), "the new primary has all");
        assertTrue(replicated.isIn(replica, lastOfReplicated), "acknowledged without the replica");
        replica.ask("XADD", "orders", "2-1", "n", "2");
        plain.awaitOrders("{\"n\":\"1\"}", "{\"n\":\"2\"}");
        plain.settle();
        replicated.awaitFoldedWithoutReplicas();
        replicated.settle();
    }

    /** Primary and replica change places first. The old primary lives on then, and says where the keys are. */
    @Test
    void afterAFailoverInARedisClusterNothingIsLostOrRepeated() throws Exception {
        RedisCluster cluster = new RedisCluster();
        toClose.add(cluster);
        Scene scene = new Scene("clustered", launch("clustered", 1, cluster.url()));
        scene.awaitAcked();
        String health = scene.server.api().get("/health/ready").text();
        assertTrue(health.contains("cluster-require-full-coverage is yes"), health);
        assertFalse(health.contains("cluster-node-timeout"), health);

        List<RedisProcess> nodes = cluster.nodesOf("{clustered}:owner");
        nodes.get(1).ask("CLUSTER", "FAILOVER");
        awaitInfo(nodes.get(0), "replication", "master_link_status:up");
        scene.awaitAcked();
        nodes.get(1).kill();
        long killedNs = System.nanoTime();
        scene.awaitAcked();
        System.out.printf("appends succeed again %d ms after the primary of the slot was killed%n", sinceMs(killedNs));
        scene.settle();
    }

    /** Starts a server without waiting for it. */
    private ServerProcess launch(String prefix, int replicas, String url) {
        Map<String, String> environment = Map.of(
                "TIDEMARK_REDIS_PREFIX",
                prefix,
                "TIDEMARK_REDIS_REPLICAS",
                Integer.toString(replicas),
                "TIDEMARK_FOLD_MAX_LAG",
                "1h");
        ServerProcess server = ServerProcess.launch(data.resolve(prefix), environment, List.of(), "--redis", url);
        toClose.add(0, server);
        return server;
    }

    @Test
    @Nightly
    void anAppendThatWaitsInVainNamesTheStalledReplica() throws Exception {
        RedisProcess primary = opened(RedisProcess.start());
        RedisProcess replica = opened(RedisProcess.start("--replicaof", "127.0.0.1", Integer.toString(primary.port())));
        awaitInfo(replica, "replication", "master_link_status:up");
        ServerProcess server = launch("stalled", 1, "redis://127.0.0.1:" + primary.port());
        server.awaitReady();
        Waiting.await().until(() -> server.api().append(STREAM, List.of("1")).status() == 201);
        Signals.send("STOP", replica.pid());
        try {
            Api.Answer refused = server.api().append(STREAM, List.of("2"));
            assertTrue(refused.text().contains("didn't answer in time: Redis has 0 of 1 replicas"), refused::text);
        } finally {
            Signals.send("CONT", replica.pid());
        }
    }

    private RedisProcess opened(RedisProcess process) {
        toClose.add(process);
        return process;
    }

    private static void awaitInfo(RedisProcess redis, String section, String line) {
        Waiting.await(line).until(() -> redis.ask("INFO", section).toString().contains(line));
    }

    private static long sinceMs(long ns) {
        return Duration.ofNanos(System.nanoTime() - ns).toMillis();
    }
}
