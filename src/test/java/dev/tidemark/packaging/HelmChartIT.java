package dev.tidemark.packaging;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.livelog.RedisProcess;
import dev.tidemark.support.Command;
import dev.tidemark.support.Waiting;
import dev.tidemark.support.build.Nightly;
import dev.tidemark.support.build.SkippedTests;
import dev.tidemark.support.client.Api;
import dev.tidemark.tier.S3Server;
import io.vertx.core.json.Json;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.yaml.snakeyaml.Yaml;

/** The chart as Helm renders it, and its pods as processes. {@code .ci/kubernetes} gives the manifests to a real API server. */
@Timeout(Waiting.TEST_DEADLINE_S)
class HelmChartIT {
    private static final String CHART = "packaging/helm";
    private static final String VALUES = "src/test/resources/helm/";

    @TempDir
    Path dir;

    private final Map<String, Map<String, String>> sources = new HashMap<>();
    private String token;

    private record Said(int exit, String text) {}

    private static Said helm(String... words) throws IOException, InterruptedException {
        if (new ProcessBuilder("sh", "-c", "command -v helm").start().waitFor() != 0) {
            throw SkippedTests.skip("helm isn't installed (conda-forge's package: kubernetes-helm)");
        }
        ProcessBuilder builder = new ProcessBuilder(
                Stream.concat(Stream.of("helm"), Stream.of(words)).toList());
        builder.environment().put("KUBECONFIG", "/nonexistent");
        Process process = builder.redirectErrorStream(true).start();
        String text = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        return new Said(process.waitFor(), text);
    }

    /** Renders the chart, makes the Secret with the tokens, and returns the specification of the pods. */
    private JsonObject install(String workload, String... values) throws IOException, InterruptedException {
        Said rendered = helm(Stream.concat(Stream.of("template", "tidemark", CHART), Stream.of(values))
                .toArray(String[]::new));
        assertEquals(0, rendered.exit, rendered.text);
        Map<String, JsonObject> byKind = new HashMap<>();
        for (Object document : new Yaml().loadAll(rendered.text)) {
            JsonObject manifest = new JsonObject(Json.encode(document));
            byKind.put(manifest.getString("kind"), manifest);
        }
        JsonObject settings = byKind.get("ConfigMap");
        sources.put(
                settings.getJsonObject("metadata").getString("name"),
                Map.of("tidemark.yaml", settings.getJsonObject("data").getString("tidemark.yaml")));
        Path tokens = dir.resolve("tokens.yaml");
        token = Command.run(List.of("token", "create", "admin", "--admin", "--file", tokens.toString()))
                .succeeded()
                .text()
                .strip();
        sources.put("tidemark-tokens", Map.of("tokens.yaml", Files.readString(tokens)));
        return byKind.get(workload)
                .getJsonObject("spec")
                .getJsonObject("template")
                .getJsonObject("spec");
    }

    private Api.Answer get(Pod pod, String path) {
        Api api = new Api(pod.url());
        return api.send(api.request(path).header("Authorization", "Bearer " + token));
    }

    /** Appends ten numbers and has them archived. A tail, a read and a subscription must then have all numbers up to the last one. */
    private void mainJob(Pod pod, int last) throws IOException {
        Api api = new Api(pod.url());
        List<String> all =
                IntStream.rangeClosed(1, last).mapToObj(String::valueOf).toList();
        assertEquals(401, api.append("orders", List.of("0")).status());
        Api.Answer appended = api.send(api.request("/v1/streams/orders/events?ack=archived")
                .header("Authorization", "Bearer " + token)
                .header("Content-Type", "application/x-ndjson")
                .POST(HttpRequest.BodyPublishers.ofString(String.join("\n", all.subList(last - 10, last)))));
        assertEquals(201, appended.status(), appended::text);
        assertEquals(all.subList(last - 3, last), lines(pod, "tail", "-n", "3"));
        assertEquals(all, lines(pod, "read"));
        HttpRequest follow = api.request("/v1/streams/orders/events?after=earliest")
                .header("Authorization", "Bearer " + token)
                .header("Accept", "text/event-stream")
                .build();
        try (Stream<String> lines = HttpClient.newHttpClient()
                .sendAsync(follow, HttpResponse.BodyHandlers.ofLines())
                .join()
                .body()) {
            assertEquals(
                    all,
                    lines.filter(line -> line.contains("\"data\":"))
                            .limit(last)
                            .map(line -> new JsonObject(line.substring(line.indexOf('{')))
                                    .getValue("data")
                                    .toString())
                            .toList());
        }
        for (String host : List.of("tidemark:8440", "tidemark.default.svc.cluster.local:8440", "other.example.org")) {
            try (Socket socket = new Socket(
                    URI.create(pod.url()).getHost(), URI.create(pod.url()).getPort())) {
                socket.getOutputStream()
                        .write(("GET /health/live HTTP/1.1\r\nHost: " + host + "\r\n\r\n")
                                .getBytes(StandardCharsets.US_ASCII));
                String status = new String(socket.getInputStream().readNBytes(12), StandardCharsets.US_ASCII);
                assertEquals(host.startsWith("tidemark"), status.endsWith("200"), host + ": " + status);
            }
        }
    }

    private List<String> lines(Pod pod, String... words) {
        return Command.against(
                        pod.url(),
                        Stream.concat(Stream.of(words), Stream.of("orders", "--output", "data", "--token", token))
                                .toArray(String[]::new))
                .succeeded()
                .lines();
    }

    @ParameterizedTest
    @CsvSource({"cluster.yaml, false", "cluster.yaml, true", "all-values.yaml, false", "all-values.yaml, true"})
    void lintFindsNothing(String values, boolean isCluster) throws Exception {
        Said said = helm("lint", "--strict", CHART, "-f", VALUES + values, "--set", "cluster.enabled=" + isCluster);
        assertEquals(0, said.exit, said.text);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            cluster.enabled=true                         | a cluster needs tierUrl
            cluster.enabled=true,tierUrl=s3://a/b        | a cluster needs envSecret
            tokensSecret=                                | name a Secret with tokens
            settings.redis.url=redis://a                 | into envSecret
            cluster.nodes=5                              | but cluster.enabled
            settings.http.port=9000                      | the ports are 8440
            replicas=3                                   | replicas
            memoryMiB=100                                | memoryMiB
            terminationGracePeriodSeconds=30             | terminationGracePeriodSeconds
            """)
    void wrongValuesAreRefused(String values, String why) throws Exception {
        Said said = helm("template", "tidemark", CHART, "--set", values);
        assertFalse(said.exit == 0 || !said.text.contains(why), said.text);
    }

    @Test
    void theChartHasTheProjectsVersion() throws IOException {
        Map<String, Object> chart = new Yaml().load(Files.readString(Path.of(CHART, "Chart.yaml")));
        assertTrue(Files.readString(Path.of("pom.xml"))
                .contains("\n  <version>" + chart.get("appVersion") + "</version>"));
    }

    @Test
    @Nightly
    void aSingleServerKeepsItsEventsOnItsVolume() throws Exception {
        JsonObject spec = install("StatefulSet", "--set", "settings.redis.pack=false");
        for (int last = 10; last <= 20; last += 10) {
            try (Pod pod = new Pod("tidemark-0", spec, dir, sources)) {
                pod.awaitReady();
                mainJob(pod, last);
                String metrics = get(pod, "/metrics").text();
                assertEquals(512 << 20, Api.figure(metrics, "tidemark_redis_memory_max_bytes"));
                assertEquals(0.3 * 819, Api.figure(metrics, "tidemark_client_memory_max_bytes") / (1 << 20), 15);
                assertEquals(404, get(pod, "/v1/cluster").status());
                if (last == 10) {
                    pod.delete();
                }
            }
        }
    }

    @Test
    @Nightly
    void aNewNodeIsReadyWithItsShareAndThenTheOldOneGoes() throws Exception {
        try (S3Server s3 = S3Server.start();
                RedisProcess redis = RedisProcess.start()) {
            JsonObject spec = install(
                    "Deployment",
                    "-f",
                    VALUES + "cluster.yaml",
                    "--set",
                    "cluster.shards=4,settings.cluster.dead_after=8s,settings.redis.replicas=0",
                    "--set-literal",
                    "tierUrl=" + s3.url("chart"));
            Map<String, String> secret = new HashMap<>(S3Server.LOGIN);
            secret.put("TIDEMARK_REDIS_URL", "redis://127.0.0.1:" + redis.port());
            secret.put("TIDEMARK_CLUSTER_SECRET", "the-secret-of-the-nodes-of-the-chart");
            sources.put("tidemark-env", secret);
            try (Pod old = new Pod("tidemark-a", spec, dir, sources)) {
                old.awaitReady();
                mainJob(old, 10);
                try (Pod next = new Pod("tidemark-b", spec, dir, sources)) {
                    next.awaitReady();
                    assertEquals(2, Api.figure(get(next, "/metrics").text(), "tidemark_cluster_shards"));
                    JsonObject status = get(old, "/v1/cluster").json();
                    assertTrue(status.getBoolean("complete"), status::encode);
                    assertEquals(
                            "tidemark-b",
                            status.getJsonArray("nodes").getJsonObject(1).getString("name"));
                    assertOnlyAdmins(next);
                    old.delete();
                    mainJob(next, 20);
                }
            }
        }
    }

    private static void assertOnlyAdmins(Pod pod) {
        Api stranger = new Api(pod.url());
        assertEquals(401, stranger.get("/v1/cluster").status());
        assertEquals(
                401,
                stranger.send(stranger.request("/v1/cluster/nodes/tidemark-a/drain")
                                .PUT(HttpRequest.BodyPublishers.noBody()))
                        .status());
        assertEquals(Set.of("status"), stranger.get("/health/settled").json().fieldNames());
    }

    @Test
    void aSingleServerIsReadyWhileItAnswers() throws Exception {
        JsonObject container = install("StatefulSet").getJsonArray("containers").getJsonObject(0);
        assertEquals(
                "/health/live",
                container
                        .getJsonObject("readinessProbe")
                        .getJsonObject("httpGet")
                        .getString("path"));
    }

    @Test
    void thePlatformMayChooseIdsAndAnnotateTheService() throws Exception {
        JsonObject spec = install(
                "StatefulSet",
                "--set",
                "enabled=true,podSecurityContext.runAsUser=null,podSecurityContext.runAsGroup=null,podSecurityContext.fsGroup=null");
        assertEquals(
                Set.of("runAsNonRoot", "fsGroupChangePolicy", "seccompProfile"),
                spec.getJsonObject("securityContext").fieldNames());
        assertEquals(helm("template", CHART), helm("template", CHART, "--set", "podSecurityContext=null"));
        Said service = helm("template", CHART, "-s", "templates/service.yaml", "--set", "serviceAnnotations.a=b");
        assertTrue(service.text.contains("\n  annotations:\n    a: b\n"), service.text);
    }
}
