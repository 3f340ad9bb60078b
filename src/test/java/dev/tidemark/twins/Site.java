package dev.tidemark.twins;

import static org.junit.jupiter.api.Assertions.assertAll;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;

import dev.tidemark.client.scenarios.Driver;
import dev.tidemark.livelog.RedisProcess;
import dev.tidemark.support.Seed;
import dev.tidemark.support.ServerProcess;
import dev.tidemark.support.Waiting;
import dev.tidemark.support.build.TestJvms;
import dev.tidemark.support.cluster.LocalCluster;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedDeque;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.function.Executable;

/** One run of a script: the servers of one build, their Redis, the callers' processes, and the outcomes. */
final class Site implements AutoCloseable {
    /** With these settings, a quiet room is idle after a few seconds. */
    private static final Map<String, String> SHORT_LAGS = Map.of(
            "TIDEMARK_ARCHIVE_YOUNG_BYTES", "64KiB",
            "TIDEMARK_MEMORY_IDLE_AFTER", "1s",
            "TIDEMARK_FOLD_MAX_LAG", "1s");

    /** {@code javascript} follows by WebSocket, and {@code javascript-fetch} by event stream. */
    private static final List<String> CLIENTS = List.of("javascript", "javascript-fetch", "python", "java");

    /** A server or node. Its ports outlast a restart. */
    record Node(Path data, int port, int redisPort, Map<String, String> settings) {
        String url() {
            return "http://127.0.0.1:" + port;
        }
    }

    final Build build;
    final Path folder;
    /** The same for each build. */
    final Random random = new Random(Seed.value());

    final List<Node> nodes = new ArrayList<>();
    final List<Outcome> outcomes = new CopyOnWriteArrayList<>();

    private final List<Build> olderClients;
    private final Map<Node, ServerProcess> processes = new HashMap<>();
    private final Deque<AutoCloseable> opened = new ConcurrentLinkedDeque<>();
    private final AtomicLong rooms = new AtomicLong();
    private RedisProcess redis;

    /** @param olderClients builds whose clients call this one too */
    Site(Build build, List<Build> olderClients, Path folder) {
        this.build = build;
        this.olderClients = olderClients;
        this.folder = folder;
    }

    /** Starts a single server or a cluster, with one Redis. The settings replace the usual ones. */
    void start(int count, Map<String, String> settings) throws IOException {
        if (count > 1) {
            LocalCluster cluster = closing(LocalCluster.of(folder, count));
            redis = cluster.singleRedis();
            start(cluster, count, settings);
            return;
        }
        redis = closing(RedisProcess.start());
        launch(addNode("server", Map.of("TIDEMARK_REDIS_URL", "redis://127.0.0.1:" + redis.port()), settings))
                .awaitReady();
    }

    /** Starts nodes with a shard each, on the Redis and tier of that cluster. */
    void start(LocalCluster cluster, int count, Map<String, String> settings) {
        cluster.with(Map.of("TIDEMARK_TIER_MAX_LAG", "1s"));
        for (int n = 0; n < count; n++) {
            launch(addNode("node-" + n, cluster.settings("node-" + n), settings));
        }
        processes.values().forEach(ServerProcess::awaitReady);
        awaitShards();
    }

    private Node addNode(String name, Map<String, String> place, Map<String, String> settings) {
        int redisPort = TestJvms.freePort();
        Map<String, String> all = new HashMap<>(SHORT_LAGS);
        all.putAll(Map.of("TIDEMARK_RESP_PORT", "" + redisPort, "TIDEMARK_RESP_WRITE", "true"));
        all.put("JAVA_TOOL_OPTIONS", String.join(" ", build.flags()));
        all.putAll(place);
        all.putAll(settings);
        Node node = new Node(folder.resolve(name), TestJvms.freePort(), redisPort, all);
        nodes.add(node);
        return node;
    }

    private ServerProcess launch(Node node) {
        ServerProcess process = closing(ServerProcess.launchJar(
                build.jar(), node.data(), node.settings(), "serve", "--port", "" + node.port()));
        processes.put(node, process);
        return process;
    }

    private void awaitShards() {
        Waiting.await("a shard on each node")
                .until(() -> nodes.size() == 1
                        || nodes.stream()
                                .allMatch(node -> Response.get(node.url() + "/health/ready")
                                                .text()
                                                .contains("serves 1 of")
                                        && metric(node, "tidemark_cluster_shards_away") == 0));
    }

    /** The first node. */
    String url() {
        return nodes.get(0).url();
    }

    ServerProcess process() {
        return processes.get(nodes.get(0));
    }

    /** Starts the first node again, after its end. */
    void restart() {
        launch(nodes.get(0)).awaitReady();
        awaitShards();
    }

    /** Returns once each node has noticed. */
    void killRedis() {
        redis.kill();
        for (Node node : nodes) {
            Waiting.await("a refusal")
                    .until(() -> Response.of("POST", node.url() + "/v1/streams/probe/events", "1")
                            .isPassing());
        }
        // For a moment, a node still trusts its lease, and calls reads complete.
        Waiting.ms(nodes.size() > 1 ? 3_000 : 0);
    }

    void startRedis() throws IOException {
        redis = closing(RedisProcess.start(redis.directory(), redis.port()));
    }

    /**
     * Waits until followers have parked, and rooms are idle, as far as this build lets them. A new stream without followers shows how long
     * that takes on this machine.
     */
    void awaitQuiet() {
        newRoom().append(1);
        long before = idleStreams();
        AtomicLong last = new AtomicLong();
        Waiting.await("idle rooms")
                .pollInterval(Duration.ofMillis(250))
                .during(Duration.ofSeconds(3))
                .until(() -> last.getAndSet(idleStreams()) == last.get() && last.get() > before);
    }

    private long idleStreams() {
        return nodes.stream()
                .mapToLong(node -> metric(node, "tidemark_streams_idle"))
                .sum();
    }

    private static long metric(Node node, String name) {
        return Response.get(node.url() + "/metrics")
                .text()
                .lines()
                .filter(line -> line.startsWith(name + " ") || line.startsWith(name + "{"))
                .mapToLong(line -> (long) Double.parseDouble(line.substring(line.lastIndexOf(' '))))
                .sum();
    }

    /** Starts this build's clients. A single server also gets those of the older builds, to which a node looks the same. */
    List<Client> clients() throws IOException {
        List<Client> all = new ArrayList<>(clientsOf(build));
        for (Build older : nodes.size() == 1 ? olderClients : List.<Build>of()) {
            all.addAll(clientsOf(older));
        }
        return all;
    }

    List<Client> clientsOf(Build owner) throws IOException {
        Path token = Files.writeString(Files.createTempFile(folder, "token", ""), "none");
        List<Client> clients = new ArrayList<>();
        for (String name : CLIENTS) {
            clients.add(new Client(name, owner, closing(Driver.ofBuild(owner.folder(), name, this::url, token))));
        }
        return clients;
    }

    /** A room that doesn't exist yet. */
    Room newRoom() {
        return new Room(this, "new-" + rooms.incrementAndGet());
    }

    Invocation command(String url, String input, String... words) throws IOException {
        return closing(new Invocation(build, folder, url, input, words));
    }

    void note(String caller, Build client, Object seen, Set<Harm> harms) {
        outcomes.add(new Outcome(caller, client, seen, harms));
    }

    /** Notes a result that must stay as it is, even a refusal. */
    void note(String caller, Object seen) {
        note(caller, null, seen, Set.of());
    }

    /** Notes a result for which success is better than a refusal. */
    void noteAttempt(String caller, Object seen, boolean hasFailed) {
        note(caller, null, seen, hasFailed ? Set.of(Harm.FAILED) : Set.of());
    }

    /** Sends a request to the first node, and notes its response. */
    Response call(String caller, String method, String path, String body, String... headers) {
        Response response = withLease(
                () -> Response.of(method, url() + path, body, headers),
                one -> one.status() == 503 || one.lacksEvents() || (method.equals("GET") && one.isNotUpToDate()));
        note(caller, response.seen());
        return response;
    }

    /** Repeats a call to a cluster a few times while its result is that of a node that has missed its lease, as on a busy machine. */
    <T> T withLease(Supplier<T> call, Predicate<T> isWithout) {
        T result = call.get();
        for (int tries = 1; tries < 15 && nodes.size() > 1 && isWithout.test(result); tries++) {
            Waiting.ms(1_000);
            result = call.get();
        }
        return result;
    }

    /** Waits for a caller, which a faulty build may keep waiting for ever. False after the deadline. */
    static boolean eventually(BooleanSupplier condition) {
        for (long untilNs = Waiting.deadlineNs(); !condition.getAsBoolean(); Waiting.ms(20)) {
            if (System.nanoTime() > untilNs) {
                return false;
            }
        }
        return true;
    }

    /** Runs each on a thread of its own, and waits for all. */
    static void together(List<Executable> actors) {
        List<CompletableFuture<Void>> runs = actors.stream()
                .map(actor ->
                        CompletableFuture.runAsync(() -> assertDoesNotThrow(actor), task -> new Thread(task).start()))
                .toList();
        assertAll(runs.stream().map(run -> run::join));
    }

    <T extends AutoCloseable> T closing(T resource) {
        opened.push(resource);
        return resource;
    }

    /** The servers' logs. */
    Stream<String> logs() {
        return processes.values().stream().flatMap(process -> process.log().stream());
    }

    @Override
    public void close() throws Exception {
        for (AutoCloseable resource : opened) {
            resource.close();
        }
    }
}
