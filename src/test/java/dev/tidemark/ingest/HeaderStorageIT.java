package dev.tidemark.ingest;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.event.Limits;
import dev.tidemark.support.Command;
import dev.tidemark.support.Sample;
import dev.tidemark.support.ServerProcess;
import dev.tidemark.support.Waiting;
import dev.tidemark.support.build.Nightly;
import dev.tidemark.support.client.Api;
import dev.tidemark.support.cluster.LocalCluster;
import java.io.IOException;
import java.net.http.HttpRequest;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The cost of headers in memory and on disk, and the marks of their format. */
@Nightly
class HeaderStorageIT {
    private static final String ENVELOPES = "application/vnd.tidemark.events+ndjson";

    @TempDir
    Path work;

    private static HttpRequest.Builder post(Api api, String path, String type, String body) {
        return api.request("/v1/streams/" + path)
                .header("Content-Type", type)
                .POST(HttpRequest.BodyPublishers.ofString(body));
    }

    /** Empty events whose headers differ, and have 4,096 bytes. */
    private static String largest(int from, int count) {
        return IntStream.range(from, from + count)
                .mapToObj(n -> "{\"text\":\"\",\"headers\":{\"n\":\"" + value(n) + "\"}}\n")
                .collect(Collectors.joining());
    }

    private static String value(int n) {
        return (10_000_000 + n) + "x".repeat(4_080);
    }

    private static void store(Api api, String path, String envelopes) {
        Waiting.await().pollDelay(Duration.ZERO).until(() -> {
            Api.Answer response = api.send(post(api, path, ENVELOPES, envelopes));
            assertTrue(
                    response.status() == 201
                            || response.response()
                                    .headers()
                                    .firstValue("Retry-After")
                                    .isPresent(),
                    response::text);
            return response.status() == 201;
        });
    }

    private static void assertPagesEndEarly(Api api, String stream) {
        for (String read : List.of("/events?limit=10000", "/events?limit=10000&order=desc", "/tail?n=10000")) {
            Api.Answer page = api.get(Api.stream(stream) + read);
            assertEquals(200, page.status(), page::text);
            assertTrue(page.bytes().length <= Limits.DEFAULT.pageBytesMax() + 8_192, read + ": " + page.bytes().length);
            assertEquals(
                    4_088,
                    page.json()
                            .getJsonArray("events")
                            .getJsonObject(0)
                            .getJsonObject("headers")
                            .getString("n")
                            .length());
        }
    }

    private static boolean isMarked(Path data) throws IOException {
        return Files.readString(data.resolve("id")).endsWith("format 12\n");
    }

    @Test
    void aMillionEventsWithTheLargestHeadersFitASmallHeap() {
        try (ServerProcess server = ServerProcess.startJvm(work, Map.of(), List.of("-Xmx512m"))) {
            Api api = server.api();
            for (int n = 0; n < 1_000_000; n += 2_000) {
                store(api, "s/events", largest(n, 2_000));
            }
            assertPagesEndEarly(api, "s");
            assertEquals(200, api.fold("s").status());
            assertEquals(
                    value(999_999),
                    api.events("/v1/streams/s/tail?n=1")
                            .get(0)
                            .getJsonObject("headers")
                            .getString("n"));
            server.assertCleanLog();
        }
    }

    @Test
    void aConstantHeaderAddsAtMostAByteToAnArchivedEvent() throws IOException {
        List<String> flights = Sample.lines(Sample.flights(work)).subList(0, 10_000);
        try (ServerProcess server = ServerProcess.start(work.resolve("data"))) {
            Api api = server.api();
            double[] bytes = new double[2];
            for (int i = 0; i < 2; i++) {
                for (int n = 0; n < flights.size(); n += 500) {
                    assertEquals(
                            201,
                            api.send(post(
                                                    api,
                                                    "s/events" + "?headers=tracestate".repeat(i),
                                                    "application/x-ndjson",
                                                    String.join("\n", flights.subList(n, n + 500)))
                                            .header("tracestate", "com.example.flight.departed"))
                                    .status());
                }
                // A backup has the archive's bytes, without the unused room of its files.
                Path backup = work.resolve("backup" + i);
                Command.against(server.url(), "backup", backup.toString()).succeeded();
                try (Stream<Path> files = Files.walk(backup)) {
                    bytes[i] = files.filter(Files::isRegularFile)
                                    .mapToDouble(file -> file.toFile().length())
                                    .sum()
                            / flights.size();
                }
                api.delete("s");
            }
            System.out.println("bytes an event, without and with a header: " + Arrays.toString(bytes));
            assertTrue(bytes[0] > 1 && bytes[1] <= bytes[0] + 1, Arrays.toString(bytes));
        }
    }

    @Test
    void headersOfOneMemberCrossNodesAndMarkEachCopy() throws Exception {
        try (LocalCluster cluster = LocalCluster.of(work, 2)) {
            List<ServerProcess> nodes = cluster.start(2);
            assertEquals(201, cluster.api().put("s", "{\"spread\":2}").status());
            for (ServerProcess node : nodes) {
                Api api = node.api();
                store(api, "s/events?member=1", largest(0, 3_000));
                assertEquals(
                        201,
                        api.send(api.many(
                                        "",
                                        largest(0, 500)
                                                .replace("{\"text", "{\"stream\":\"w\",\"text")
                                                .lines()
                                                .toList()))
                                .status());
                String id = api.send(post(api, "w/events?headers=tracestate", "text/plain", "1")
                                .header("tracestate", "x".repeat(4_079)))
                        .json()
                        .getString("last");
                assertEquals(
                        4_096,
                        api.get("/v1/streams/w/events/" + id)
                                .response()
                                .headers()
                                .allValues("Event-Headers")
                                .get(0)
                                .length());
            }
            nodes.forEach(node -> assertPagesEndEarly(node.api(), "s"));
            cluster.api().delete("w");
            Command.against(cluster.api().url(), "backup", work.resolve("first").toString())
                    .succeeded();
        }
        try (ServerProcess server = ServerProcess.start(restoreMarked("first"))) {
            assertPagesEndEarly(server.api(), "s");
            Command.against(server.url(), "backup", work.resolve("second").toString())
                    .succeeded();
        }
        restoreMarked("second");
    }

    private Path restoreMarked(String backup) throws IOException {
        Path data = work.resolve(backup + "-restored");
        Command.run(List.of("restore", work.resolve(backup).toString(), "--data", data.toString()))
                .succeeded();
        assertTrue(isMarked(data), backup);
        return data;
    }
}
