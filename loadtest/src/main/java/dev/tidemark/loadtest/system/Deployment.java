package dev.tidemark.loadtest.system;

import dev.tidemark.loadtest.Http;
import dev.tidemark.loadtest.Throughput;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;

/** Servers with the Redis that they share: single ones, or the nodes of a cluster. Any thread. */
public final class Deployment implements AutoCloseable {
    /** The default of {@code cluster.shards}. */
    private static final int SHARDS = 12;

    private static final long SPREAD_SECONDS_MAX = 60;
    private static final long POLL_MS = 200;

    private final List<Tidemark> servers = new CopyOnWriteArrayList<>();
    private final Deque<RedisServer> redis = new ArrayDeque<>();

    private Deployment() {}

    /**
     * Servers with a Redis that has a replica, and with a directory as object storage. All settings that cost something are the same for one
     * server and for several.
     *
     * @param fsync {@code appendfsync} of Redis and its replica
     * @param joined true for the nodes of a cluster, false for single servers that know nothing of each other
     */
    public static Deployment replicated(Tidemark.Start start, String fsync, int count, boolean joined)
            throws IOException, InterruptedException {
        Deployment deployment = new Deployment();
        try {
            RedisServer primary = RedisServer.start(start.jar(), start.parent(), fsync, "repl-diskless-sync-delay 0");
            deployment.redis.push(primary);
            deployment.redis.push(
                    RedisServer.start(start.jar(), start.parent(), fsync, "replicaof 127.0.0.1 " + primary.port()));

            Tidemark.Start common = start.with(Map.of(
                    "TIDEMARK_REDIS_URL",
                    "redis://127.0.0.1:" + primary.port(),
                    "TIDEMARK_REDIS_REPLICAS",
                    "1",
                    "TIDEMARK_TIER_REQUIRED",
                    "true"));
            if (joined) {
                deployment.startNodes(withTier(common), count);
            } else {
                for (int i = 0; i < count; i++) {
                    deployment.servers.add(
                            Tidemark.start(withTier(common).with(Map.of("TIDEMARK_REDIS_PREFIX", "server" + i))));
                }
            }
            return deployment;
        } catch (IOException | InterruptedException | RuntimeException e) {
            deployment.close();
            throw e;
        }
    }

    private static Tidemark.Start withTier(Tidemark.Start start) throws IOException {
        Path tier = ServerProcess.newDirectory(start.parent(), "tier");
        return start.with(Map.of("TIDEMARK_TIER_URL", tier.toUri().toString()));
    }

    private void startNodes(Tidemark.Start common, int count) throws IOException, InterruptedException {
        String secret = UUID.randomUUID().toString();
        List<Integer> numbers = IntStream.range(0, count).boxed().toList();
        Throughput.onThreads(numbers, number -> {
            Tidemark.Start start = common.with(Map.of(
                    "TIDEMARK_CLUSTER_NAME",
                    "loadtest",
                    "TIDEMARK_CLUSTER_NODE",
                    "node-" + number,
                    "TIDEMARK_CLUSTER_LISTEN",
                    "127.0.0.1:" + ServerProcess.lowFreePort(),
                    "TIDEMARK_CLUSTER_SECRET",
                    secret));
            servers.add(Tidemark.start(start));
        });
        for (int port : ports()) {
            awaitShards(port, SHARDS / count);
        }
    }

    /** Waits until a node has its share of the shards: they move while the nodes start. */
    private static void awaitShards(int port, int wanted) throws IOException, InterruptedException {
        long end = System.nanoTime() + TimeUnit.SECONDS.toNanos(SPREAD_SECONDS_MAX);
        try (Http http = new Http(port)) {
            while (!http.expect(200, Http.get("/metrics"))
                    .text()
                    .contains("\ntidemark_cluster_shards " + wanted + "\n")) {
                if (System.nanoTime() - end > 0) {
                    throw new IOException(
                            "the shards weren't spread over the nodes within " + SPREAD_SECONDS_MAX + " s");
                }
                Thread.sleep(POLL_MS);
            }
        }
    }

    /** The ports for clients. */
    public List<Integer> ports() {
        return servers.stream().map(Tidemark::port).toList();
    }

    /** Port of the server that has a stream. */
    public int ownerPort(String stream) throws IOException {
        int any = ports().get(0);
        try (Http http = new Http(any)) {
            String owner = http.expect(200, Http.get("/v1/streams/" + stream + "/tail?n=1"))
                    .header("Tidemark-Owner");
            return owner.isEmpty() ? any : URI.create(owner).getPort();
        }
    }

    /** Port of a node that forwards what is for the owner at the given port. */
    public int forwardingPort(int ownerPort) {
        return ports().stream().filter(port -> port != ownerPort).findFirst().orElseThrow();
    }

    /** CPU time that the servers have used since their start, in seconds, without that of Redis. */
    public double cpuSeconds() throws IOException {
        double seconds = 0;
        for (Tidemark server : servers) {
            seconds += ProcessFigures.cpuSeconds(server.pid());
        }
        return seconds;
    }

    /** The part of {@link #cpuSeconds} in which the JVMs have compiled. */
    public double compilerSeconds() throws IOException {
        double seconds = 0;
        for (Tidemark server : servers) {
            seconds += ProcessFigures.compilerSeconds(server.pid());
        }
        return seconds;
    }

    @Override
    public void close() {
        servers.forEach(Tidemark::close);
        redis.forEach(RedisServer::close);
    }
}
