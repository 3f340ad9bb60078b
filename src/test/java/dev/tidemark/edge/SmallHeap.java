package dev.tidemark.edge;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.support.ServerProcess;
import dev.tidemark.support.Waiting;
import dev.tidemark.support.build.TestJvms;
import dev.tidemark.support.client.Api;
import dev.tidemark.support.client.GroupAt;
import dev.tidemark.support.cluster.LocalCluster;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpRequest;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.IntFunction;
import java.util.function.IntUnaryOperator;
import java.util.stream.IntStream;

/** A server, or the nodes of a cluster, with 256 MiB of heap each. Streams keep only their newest event outside the archive. */
final class SmallHeap implements AutoCloseable {
    final List<ServerProcess> nodes = new ArrayList<>();
    final List<Integer> respPorts = new ArrayList<>();
    private final LocalCluster cluster;

    SmallHeap(Path dir, int count) throws IOException {
        cluster = count == 1 ? null : LocalCluster.of(dir, count).deadAfter("20s");
        for (int i = 0; i < count; i++) {
            respPorts.add(TestJvms.freePort());
            Map<String, String> settings = new HashMap<>(Map.of(
                    "TIDEMARK_RESP_PORT",
                    respPorts.get(i).toString(),
                    "TIDEMARK_RESP_WRITE",
                    "true",
                    "TIDEMARK_STREAMS_DEFAULTS_LIVE_MAX_EVENTS",
                    "1",
                    "TIDEMARK_STREAMS_DEFAULTS_TAIL_CAPACITY",
                    "1"));
            if (cluster != null) {
                settings.putAll(cluster.settings("node-" + i));
            }
            nodes.add(ServerProcess.startJvm(dir.resolve("node-" + i), settings, List.of("-Xmx256m")));
        }

        Waiting.await()
                .until(() -> count == 1
                        || nodes.stream()
                                .map(node -> node.api().get("/metrics").text())
                                .allMatch(text -> text.contains("\ntidemark_cluster_shards 1")
                                        && text.contains("\ntidemark_cluster_shards_away 0")));
    }

    Api api() {
        return nodes.get(0).api();
    }

    int httpPort(int node) {
        return URI.create(nodes.get(node).url()).getPort();
    }

    /** An event of about so many bytes, with the mark that a {@link MarkReader} finds. Each tenth is a job. */
    static String event(int number, int bytes) {
        return "{\"mark\":\"#" + number + ";\"" + (number % 10 == 0 ? ",\"job\":1" : "") + ",\"pad\":\""
                + "x".repeat(bytes) + "\"}";
    }

    /** Appends numbered events, and folds them. */
    void fill(String stream, int count, IntUnaryOperator bytes) {
        Api api = api();
        for (int next = 0; next < count; ) {
            StringBuilder lines = new StringBuilder();
            for (int i = 0; i < 1_000 && next < count && lines.length() < 1 << 20; i++, next++) {
                lines.append(event(next, bytes.applyAsInt(next))).append('\n');
            }
            // The key chooses the stripe or member.
            Api.Answer stored = api.send(api.request(Api.stream(stream) + "/events")
                    .header("Content-Type", "application/x-ndjson")
                    .header("Idempotency-Key", "to-" + next)
                    .POST(HttpRequest.BodyPublishers.ofString(lines.toString())));
            assertEquals(201, stored.status(), stored::text);
        }
        assertEquals(200, api.fold(stream).status());
    }

    /** Creates the groups g0, g1 and so on. */
    void groups(String stream, int count, String settings) throws Exception {
        Api api = api();
        together(50, first -> () -> {
            for (int i = first; i < count; i += 50) {
                Api.Answer made = new GroupAt(api, stream, "g" + i).put(settings);
                assertEquals(201, made.status(), made::text);
            }
            return null;
        });
    }

    /** Runs so many clients at once, each on a thread of its own. */
    static <T> List<T> together(int clients, IntFunction<Callable<T>> client) throws Exception {
        ExecutorService threads = Executors.newFixedThreadPool(clients);
        try {
            List<T> results = new ArrayList<>();
            for (var result : threads.invokeAll(
                    IntStream.range(0, clients).mapToObj(client).toList())) {
                results.add(result.get());
            }
            return results;
        } finally {
            threads.shutdownNow();
        }
    }

    /** The kinds of memory for clients that are in use on any node, with their greatest size. */
    Map<String, Long> memory() {
        Map<String, Long> used = new TreeMap<>();
        nodes.stream()
                .flatMap(node -> node.api().get("/metrics").text().lines())
                .filter(line -> line.startsWith("tidemark_client_memory_bytes") && !line.endsWith(" 0.0"))
                .forEach(line ->
                        used.merge(line.split("\"")[1], (long) Double.parseDouble(line.split(" ")[1]), Math::max));
        return used;
    }

    /** Checks that all processes live, and that they give back all memory but the state of groups. */
    void assertRecovers() {
        nodes.forEach(node -> assertTrue(node.process().isAlive(), () -> String.join("\n", node.log())));
        Waiting.await().untilAsserted(() -> {
            Map<String, Long> used = memory();
            used.keySet().removeAll(Set.of("pending", "consumers"));
            assertEquals(Map.of(), used);
        });
    }

    @Override
    public void close() {
        nodes.forEach(ServerProcess::close);
        if (cluster != null) {
            cluster.close();
        }
    }
}
