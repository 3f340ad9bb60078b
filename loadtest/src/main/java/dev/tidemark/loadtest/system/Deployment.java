package dev.tidemark.loadtest.system;

import dev.tidemark.loadtest.Http;
import dev.tidemark.loadtest.Throughput;
import java.io.IOException;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;

/**
 * Three servers on a Redis Cluster, with a directory as object storage unless their start names a tier: single ones, or the nodes of a cluster. All settings that cost
 * something are the same for both. Any thread.
 */
public final class Deployment implements AutoCloseable {
    public static final int SERVERS = 3;

    /** The default of {@code cluster.shards}. */
    public static final int SHARDS = 12;

    private static final long SPREAD_SECONDS_MAX = 60;
    private static final long POLL_MS = 200;
    private static final int NAMES_MAX = 200;
    private static final Pattern MEMBER_OWNER = Pattern.compile("\"owner\":\"[^\"]*:(\\d+)\"");
    private static final Pattern IDLE_OF_SHARD = Pattern.compile("(?m)^tidemark_streams_idle\\S* (\\S+)$");

    private final RedisCluster redis;
    private final List<Tidemark> servers = new CopyOnWriteArrayList<>();

    /** By their ports for clients. */
    private final Map<Integer, Node> nodes = new ConcurrentHashMap<>();

    /** @param port for other nodes */
    private record Node(Tidemark.Start start, int port) {}

    private Deployment(RedisCluster redis) {
        this.redis = redis;
    }

    /** Single servers that know nothing of each other, each with its keys on another primary. */
    public static Deployment singles(Tidemark.Start start, RedisCluster redis)
            throws IOException, InterruptedException {
        Deployment singles = new Deployment(redis);
        return singles.started(number -> {
            int suffix = 0;
            while (redis.primaryOf("server" + suffix) != number) {
                suffix++;
            }
            singles.servers.add(Tidemark.start(singles.withStores(start, "server" + suffix)));
        });
    }

    /** @param name of the cluster, and the prefix of its keys */
    public static Deployment cluster(Tidemark.Start start, RedisCluster redis, String name)
            throws IOException, InterruptedException {
        Deployment cluster = new Deployment(redis);
        Tidemark.Start common = cluster.withStores(start, name)
                .with(Map.of(
                        "TIDEMARK_CLUSTER_NAME",
                        name,
                        "TIDEMARK_CLUSTER_SECRET",
                        UUID.randomUUID().toString()));
        return cluster.started(number -> {
            int nodePort = ServerProcess.freePort();
            Tidemark.Start own = common.with(Map.of(
                    "TIDEMARK_CLUSTER_NODE", "node-" + number, "TIDEMARK_CLUSTER_LISTEN", "127.0.0.1:" + nodePort));
            cluster.add(Tidemark.start(own), new Node(own, nodePort));
        });
    }

    private void add(Tidemark server, Node node) {
        servers.add(server);
        nodes.put(server.port(), node);
    }

    private Tidemark.Start withStores(Tidemark.Start start, String prefix) throws IOException {
        String tier = start.environment().get("TIDEMARK_TIER_URL");
        return start.with(Map.of(
                "TIDEMARK_REDIS_URL",
                redis.url(),
                "TIDEMARK_REDIS_PREFIX",
                prefix,
                "TIDEMARK_REDIS_REPLICAS",
                "1",
                "TIDEMARK_TIER_URL",
                tier != null
                        ? tier
                        : ServerProcess.newDirectory(start.parent(), "tier")
                                .toUri()
                                .toString(),
                "TIDEMARK_TIER_REQUIRED",
                "true"));
    }

    private Deployment started(Throughput.Task<Integer> startOne) throws IOException, InterruptedException {
        try {
            Throughput.onThreads(IntStream.range(0, SERVERS).boxed().toList(), startOne);
            for (int port : nodes.keySet()) {
                awaitShards(port);
            }
            return this;
        } catch (IOException | InterruptedException | RuntimeException e) {
            close();
            throw e;
        }
    }

    /** Waits until a node has its share of the shards: they move while the nodes start. */
    private static void awaitShards(int port) throws IOException, InterruptedException {
        long end = System.nanoTime() + TimeUnit.SECONDS.toNanos(SPREAD_SECONDS_MAX);
        while (metric(port, "tidemark_cluster_shards") != SHARDS / SERVERS) {
            if (System.nanoTime() - end > 0) {
                throw new IOException("the shards weren't spread over the nodes within " + SPREAD_SECONDS_MAX + " s");
            }
            Thread.sleep(POLL_MS);
        }
    }

    private static long metric(int port, String name) throws IOException {
        Matcher line = Pattern.compile("\n" + name + " (\\S+)\n")
                .matcher(get(port, "/metrics").text());
        if (!line.find()) {
            throw new IOException("the server has no metric " + name);
        }
        return (long) Double.parseDouble(line.group(1));
    }

    private static Http.Answer get(int port, String path) throws IOException {
        try (Http http = new Http(port)) {
            return http.expect(200, Http.get(path));
        }
    }

    /** The ports for clients. */
    public List<Integer> ports() {
        return servers.stream().map(Tidemark::port).toList();
    }

    /** Port of a node that forwards what is for the owner at the given port. Each node forwards for one other. */
    public int forwardingPort(int ownerPort) {
        return ports().get((ports().indexOf(ownerPort) + 1) % SERVERS);
    }

    // ---- streams

    /**
     * Makes an ordinary stream that belongs to the server at a port, by trying names there. Other nodes forward nothing for this.
     *
     * @param settings a JSON object
     * @return the stream's name, which begins with {@code prefix}
     */
    public String createAt(int port, String prefix, String settings) throws IOException {
        byte[] body = settings.getBytes(StandardCharsets.UTF_8);
        try (Http http = new Http(port)) {
            for (int i = 0; i < NAMES_MAX; i++) {
                String path = "/v1/streams/" + prefix + "-" + i;
                if (ownerPort(http.expect(201, Http.request("PUT", path, "application/json", body)), port) == port) {
                    return prefix + "-" + i;
                }
                Http.Answer unused = http.send(Http.request("DELETE", path, "", new byte[0]));
            }
        }
        throw new IOException("none of " + NAMES_MAX + " streams belongs to the node at port " + port);
    }

    /** Port of the owner that an answer names. A single server names none, and is the owner. */
    public static int ownerPort(Http.Answer answer, int askedPort) {
        String owner = answer.header("Tidemark-Owner");
        return owner.isEmpty() ? askedPort : URI.create(owner).getPort();
    }

    /** Makes a spread stream whose members keep 1,000 live events each, and gives the ports of their owners. */
    public List<Integer> createSpread(String stream, int members) throws IOException {
        servers.get(0).putStream(stream, "{\"spread\":" + members + ",\"live_max_events\":" + 1_000 * members + "}");
        String description = get(ports().get(0), "/v1/streams/" + stream).text();
        List<Integer> owners = MEMBER_OWNER
                .matcher(description)
                .results()
                .map(owner -> Integer.valueOf(owner.group(1)))
                .toList();
        if (owners.size() != members) {
            throw new IOException("not every member has an owner: " + description);
        }
        return owners;
    }

    // ---- figures

    /** Seconds since the start. The servers stand in the order of {@link #ports}. */
    public CpuUse cpuSeconds() throws IOException {
        CpuUse use = new CpuUse(new ArrayList<>(), new ArrayList<>(), new ArrayList<>());
        for (Tidemark server : servers) {
            use.servers().add(ProcessFigures.cpuSeconds(server.pid()));
            use.compilers().add(ProcessFigures.compilerSeconds(server.pid()));
        }
        for (long pid : redis.pids()) {
            use.primaries().add(ProcessFigures.cpuSeconds(pid));
        }
        return use;
    }

    /** Events that the nodes have got in answers to their calls of each other. */
    public long linkPayloads() throws IOException {
        long payloads = 0;
        for (int port : ports()) {
            payloads += metric(port, "tidemark_link_payloads_total");
        }
        return payloads;
    }

    /** Number of idle streams of all nodes. */
    public long idleStreams() throws IOException {
        long idle = 0;
        for (int port : ports()) {
            idle += IDLE_OF_SHARD
                    .matcher(get(port, "/metrics").text())
                    .results()
                    .mapToLong(line -> (long) Double.parseDouble(line.group(1)))
                    .sum();
        }
        return idle;
    }

    /** Counts the connections that one node has opened to another. Both are named by their ports for clients. */
    public long connections(int fromPort, int toPort) throws IOException {
        return ProcessFigures.connections(server(fromPort).pid(), Objects.requireNonNull(nodes.get(toPort)).port);
    }

    /** Ends a server with SIGKILL. */
    public void kill(int port) {
        ProcessHandle.of(server(port).pid()).ifPresent(ProcessHandle::destroyForcibly);
    }

    /** Starts a killed node again on its data, and waits for its share of the shards. It gets a new port, the last of {@link #ports}. */
    public void restart(int port) throws IOException, InterruptedException {
        Tidemark killed = server(port);
        Node node = Objects.requireNonNull(nodes.remove(port));
        servers.remove(killed);
        add(killed.restart(node.start), node);
        for (int each : ports()) {
            awaitShards(each);
        }
    }

    private Tidemark server(int port) {
        return servers.get(ports().indexOf(port));
    }

    @Override
    public void close() {
        servers.parallelStream().forEach(Tidemark::close);
    }
}
