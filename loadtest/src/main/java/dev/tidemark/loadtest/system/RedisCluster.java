package dev.tidemark.loadtest.system;

import dev.tidemark.loadtest.Redis;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** A Redis Cluster on loopback. Each primary has an equal range of the slots, and one replica. Needs Redis 7. One thread. */
public final class RedisCluster implements AutoCloseable {
    private static final int SLOTS = 16_384;
    private static final long FORM_SECONDS_MAX = 60;
    private static final long POLL_MS = 100;

    /** The primaries, and then their replicas in the same order. */
    private final List<RedisServer> servers = new ArrayList<>();

    private final int primaries;

    private RedisCluster(int primaries) {
        this.primaries = primaries;
    }

    /** @param fsync {@code appendfsync} of all its servers */
    public static RedisCluster start(Tidemark.Start start, String fsync, int primaries)
            throws IOException, InterruptedException {
        RedisCluster cluster = new RedisCluster(primaries);
        try {
            for (int i = 0; i < 2 * primaries; i++) {
                cluster.add(start, fsync);
            }
            cluster.form();
            return cluster;
        } catch (IOException | InterruptedException | RuntimeException e) {
            cluster.close();
            throw e;
        }
    }

    private void add(Tidemark.Start start, String fsync) throws IOException, InterruptedException {
        String bus = String.valueOf(ServerProcess.freePort());
        RedisServer added = RedisServer.start(
                start.jar(),
                start.parent(),
                fsync,
                "cluster-enabled yes",
                "cluster-port " + bus,
                "cluster-require-full-coverage no",
                "repl-diskless-sync-delay 0");
        servers.add(added);
        for (int earlier = 0; earlier < servers.size() - 1; earlier++) {
            String unused = call(earlier, "CLUSTER", "MEET", "127.0.0.1", String.valueOf(added.port()), bus);
        }
    }

    private void form() throws IOException, InterruptedException {
        for (int i = 0; i < primaries; i++) {
            String last = String.valueOf(firstSlot(i + 1) - 1);
            String unused = call(i, "CLUSTER", "ADDSLOTSRANGE", String.valueOf(firstSlot(i)), last);
        }
        for (int i = 0; i < servers.size(); i++) {
            await(i, "cluster_slots_ok:" + SLOTS, "CLUSTER", "INFO");
        }
        for (int i = 0; i < primaries; i++) {
            String unused = call(primaries + i, "CLUSTER", "REPLICATE", call(i, "CLUSTER", "MYID"));
        }
        for (int i = 0; i < primaries; i++) {
            await(i, "state=online", "INFO", "replication");
            await(i, "cluster_state:ok", "CLUSTER", "INFO");
        }
    }

    private int firstSlot(int primary) {
        return SLOTS * primary / primaries;
    }

    private void await(int server, String wanted, String... command) throws IOException, InterruptedException {
        long end = System.nanoTime() + TimeUnit.SECONDS.toNanos(FORM_SECONDS_MAX);
        while (!call(server, command).contains(wanted)) {
            if (System.nanoTime() - end > 0) {
                throw new IOException("a Redis didn't say " + wanted + " within " + FORM_SECONDS_MAX + " s");
            }
            Thread.sleep(POLL_MS);
        }
    }

    private String call(int server, String... command) throws IOException {
        try (Redis redis = new Redis(servers.get(server).address())) {
            return String.valueOf(redis.call(command));
        }
    }

    /** The value of {@code redis.url}. */
    String url() {
        return servers.stream()
                .limit(primaries)
                .map(server -> "127.0.0.1:" + server.port())
                .collect(Collectors.joining(",", "redis+cluster://", ""));
    }

    /** Number of the primary that has the keys with a hash tag. */
    public int primaryOf(String tag) throws IOException {
        int slot = Integer.parseInt(call(0, "CLUSTER", "KEYSLOT", tag));
        return (int) IntStream.range(1, primaries)
                .filter(primary -> firstSlot(primary) <= slot)
                .count();
    }

    /** Process ids of the primaries. */
    List<Long> pids() {
        return servers.stream().limit(primaries).map(RedisServer::pid).toList();
    }

    @Override
    public void close() {
        servers.forEach(RedisServer::close);
    }
}
