package dev.tidemark.release;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.tidemark.support.client.Api;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.net.http.HttpRequest;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.stream.Stream;

/**
 * The record of a release, and everything that {@link Recorder} and {@link SamplesIT} must do alike. Each release has a folder:
 *
 * <pre>
 *   surface.txt      see {@link Surface}; only the last release has this file and the next
 *   python.txt       the same of the Python client, see test_surface.py
 *   samples.tar.gz   recorded.json    what the release answered
 *                    data/ tier/      a server that was killed with unfolded events
 *                    stopped-tier/    its tier after an earlier stop in order; backup/ and export.ndjson are of that time, too
 *                    cluster/         Redis and tier of a node that was killed
 *                    tokens.yaml, app.log, app.log.tidemark
 *   formats/         a {@link FormatSample} of each later format than the first
 * </pre>
 */
final class Release {
    static final String SURFACE = "surface.txt";
    static final String SAMPLES = "samples.tar.gz";
    static final String FORMATS = "formats";
    static final Path FOLDER = Path.of("src/test/resources/releases");

    private Release() {}

    static List<Path> all() throws IOException {
        try (Stream<Path> files = Files.list(FOLDER)) {
            return files.filter(Files::isDirectory).sorted().toList();
        }
    }

    /** The newest release, whose programs must keep working. */
    static Path last() throws IOException {
        return Collections.max(
                all(), Comparator.comparing(folder -> Runtime.Version.parse("1." + folder.getFileName() + ".1")));
    }

    static void tar(Object... words) throws IOException, InterruptedException {
        List<String> command = new ArrayList<>(List.of("tar"));
        Stream.of(words).forEach(word -> command.add(word.toString()));
        assertEquals(0, new ProcessBuilder(command).inheritIO().start().waitFor());
    }

    /** Settings of a server that folds only when it is told to. */
    static Map<String, String> withTier(Path tier) throws IOException {
        Map<String, String> settings = new HashMap<>();
        settings.put("TIDEMARK_TIER_URL", Files.createDirectories(tier).toUri().toString());
        settings.put("TIDEMARK_FOLD_MAX_LAG", "30m");
        settings.put("TIDEMARK_METRICS_STREAMS", "plain");
        return settings;
    }

    static Map<String, String> ofNode(Path tier, int redisPort, int nodePort) throws IOException {
        Map<String, String> settings = withTier(tier);
        settings.put("TIDEMARK_REDIS_URL", "redis://127.0.0.1:" + redisPort);
        settings.put("TIDEMARK_REDIS_REPLICAS", "0");
        settings.put("TIDEMARK_CLUSTER_NAME", "sample");
        settings.put("TIDEMARK_CLUSTER_NODE", "node");
        settings.put("TIDEMARK_CLUSTER_SHARDS", "2");
        settings.put("TIDEMARK_CLUSTER_SECRET", "0123456789abcdef0123456789abcdef");
        settings.put("TIDEMARK_CLUSTER_LISTEN", "127.0.0.1:" + nodePort);
        return settings;
    }

    /** A request of a producer. */
    static Api.Answer produce(Api api, int seq) {
        return append(
                api,
                "plain",
                "{\"seq\":" + seq + "}",
                "Producer-Id",
                "till",
                "Producer-Epoch",
                "3",
                "Producer-Seq",
                "" + seq);
    }

    /** A request with an idempotency key. */
    static Api.Answer keyed(Api api) {
        return append(api, "plain", "\"once\"", "Idempotency-Key", "order-17");
    }

    static Api.Answer append(Api api, String stream, String json, String... headers) {
        return api.send(api.request(Api.stream(stream) + "/events")
                .header("Content-Type", "application/json")
                .headers(headers)
                .POST(HttpRequest.BodyPublishers.ofString(json)));
    }

    /** All streams by name, each with generation, settings, events and gaps. */
    static JsonObject streams(Api api) {
        JsonObject streams = new JsonObject();
        for (Object listed : api.get("/v1/streams").json().getJsonArray("streams")) {
            String name = ((JsonObject) listed).getString("stream");
            JsonObject info = api.get(Api.stream(name)).json();
            JsonArray events = new JsonArray();
            JsonArray gaps = new JsonArray();
            for (JsonObject line : api.lines(Api.stream(name) + "/events?on_gap=continue")) {
                if (line.remove("provisional") != null) {
                    // The event gets another cursor when its place is final.
                    line.remove("cursor");
                }
                if (!line.containsKey("type")) {
                    events.add(line);
                } else if (line.getString("type").equals("gap")) {
                    gaps.add(line);
                }
            }
            streams.put(
                    name,
                    JsonObject.of(
                            "generation",
                            info.getValue("generation"),
                            "settings",
                            info.getValue("settings"),
                            "events",
                            events,
                            "gaps",
                            gaps));
        }
        return streams;
    }

    /** The names of all metrics, alone and with each of their labels. */
    static SortedSet<String> metrics(Api api) {
        SortedSet<String> names = new TreeSet<>();
        api.get("/metrics")
                .text()
                .lines()
                .filter(line -> line.startsWith("tidemark_"))
                .forEach(line -> {
                    String[] parts =
                            line.replaceAll("=\"[^\"]*\"", "").split(" ")[0].split("[{},]");
                    Stream.of(parts).forEach(part -> names.add(part.equals(parts[0]) ? part : parts[0] + " " + part));
                });
        return names;
    }
}
