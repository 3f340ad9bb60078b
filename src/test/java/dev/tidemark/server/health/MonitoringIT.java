package dev.tidemark.server.health;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.support.Command;
import dev.tidemark.support.RunningServer;
import dev.tidemark.support.build.Program;
import dev.tidemark.support.build.Smoke;
import dev.tidemark.support.build.TestJvms;
import dev.tidemark.support.client.Api;
import dev.tidemark.support.client.Follower;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;
import java.util.regex.Pattern;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.yaml.snakeyaml.Yaml;

/** {@code /metrics}, the board and the alert rules, with Prometheus itself. */
@Smoke
class MonitoringIT {
    private static final Path BOARD = Path.of("docs", "monitoring", "tidemark-dashboard.json");
    private static final Path ALERTS = Path.of("docs", "monitoring", "alerts.yaml");
    /** The comparison at the end of an alert's expression. Without it, the expression has a value on a healthy server, too. */
    private static final Pattern COMPARISON = Pattern.compile("\\s*[<>]=?\\s*[0-9]+$");

    @RegisterExtension
    static final RunningServer SERVER = new RunningServer(Map.of("TIDEMARK_METRICS_STREAMS", "watched/,other"));

    @TempDir
    Path dir;

    @Test
    void prometheusTakesEveryMetricAndEveryExpressionHasData() throws Exception {
        String prometheus = Program.PROMETHEUS.path();
        use(SERVER.api());
        int port = TestJvms.freePort();
        Path settings = dir.resolve("prometheus.yml");
        Files.writeString(
                settings, """
                global: {scrape_interval: 1s, evaluation_interval: 1s}
                rule_files: ['ALERTS']
                scrape_configs:
                  - job_name: tidemark
                    static_configs: [{targets: ['TARGET']}]
                """.replace("ALERTS", ALERTS.toAbsolutePath().toString())
                        .replace("TARGET", URI.create(SERVER.url()).getAuthority()));
        Process process = new ProcessBuilder(
                        prometheus,
                        "--config.file=" + settings,
                        "--storage.tsdb.path=" + dir.resolve("tsdb"),
                        "--web.listen-address=127.0.0.1:" + port)
                .redirectErrorStream(true)
                .redirectOutput(dir.resolve("log").toFile())
                .start();
        try {
            everyExpressionHasData("http://127.0.0.1:" + port + "/api/v1/");
        } finally {
            process.destroy();
            assertTrue(process.waitFor(10, java.util.concurrent.TimeUnit.SECONDS));
        }
    }

    /** Appends, reads and follows a little. */
    private static void use(Api api) {
        String stream = Api.stream("watched/a");
        assertEquals(201, api.append("watched/a", List.of("1", "2", "3")).status());
        assertEquals(
                201,
                api.send(api.request(stream + "/events?ack=archived")
                                .header("Content-Type", "application/json")
                                .POST(java.net.http.HttpRequest.BodyPublishers.ofString("4")))
                        .status());
        assertEquals(4, api.events(stream + "/tail").size());
    }

    private static void everyExpressionHasData(String prometheus) throws IOException {
        List<String> left = new ArrayList<>(new TreeSet<>(expressions()));
        assertTrue(left.size() > 30, left.toString());
        Awaitility.await("data for every expression")
                .pollInterval(Duration.ofMillis(500))
                .atMost(Duration.ofSeconds(25))
                .untilAsserted(() -> {
                    left.removeIf(expression -> hasData(prometheus, expression));
                    assertEquals(List.of(), left);
                });
        JsonObject rules = get(prometheus + "rules");
        assertFalse(rules.encode().contains("\"state\":\"firing\""), "nothing is wrong: " + rules.encodePrettily());
    }

    private static boolean hasData(String prometheus, String expression) {
        String query = URLEncoder.encode(expression, StandardCharsets.UTF_8);
        try {
            return !get(prometheus + "query?query=" + query)
                    .getJsonObject("data")
                    .getJsonArray("result")
                    .isEmpty();
        } catch (IOException notYet) {
            return false;
        }
    }

    private static JsonObject get(String url) throws IOException {
        try (InputStream in = URI.create(url).toURL().openStream()) {
            return new JsonObject(new String(in.readAllBytes(), StandardCharsets.UTF_8));
        }
    }

    private static List<String> expressions() throws IOException {
        List<String> expressions = new ArrayList<>();
        for (Object panel : new JsonObject(Files.readString(BOARD)).getJsonArray("panels")) {
            for (Object target : ((JsonObject) panel).getJsonArray("targets", new JsonArray())) {
                expressions.add(((JsonObject) target)
                        .getString("expr")
                        .replace("$__rate_interval", "1m")
                        .replace("$instance", ".+"));
            }
        }
        for (Map<String, Object> rule : alerts().get(0).get("rules")) {
            String expression = String.valueOf(rule.get("expr"));
            assertTrue(COMPARISON.matcher(expression).find(), expression);
            expressions.add(COMPARISON.matcher(expression).replaceFirst(""));
        }
        return expressions;
    }

    /** The groups of rules. The first is for every server. */
    private static List<Map<String, List<Map<String, Object>>>> alerts() throws IOException {
        Map<String, List<Map<String, List<Map<String, Object>>>>> file = new Yaml().load(Files.readString(ALERTS));
        return file.get("groups");
    }

    @Test
    void promtoolFindsNothingToImprove() throws Exception {
        String promtool = Program.PROMTOOL.path();
        Path metrics = dir.resolve("metrics");
        Files.writeString(metrics, SERVER.api().get("/metrics").text());
        assertEquals("", check(new ProcessBuilder(promtool, "check", "metrics").redirectInput(metrics.toFile())));
        String rules = check(new ProcessBuilder(promtool, "check", "rules", ALERTS.toString()));
        int count =
                alerts().stream().mapToInt(group -> group.get("rules").size()).sum();
        assertTrue(rules.contains("SUCCESS: " + count + " rules found"), rules);
    }

    private static String check(ProcessBuilder command) throws Exception {
        Process process = command.redirectErrorStream(true).start();
        String said = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        assertEquals(0, process.waitFor(), said);
        return said;
    }

    @Test
    void theLogBeginsWithVersionDataWhoMayConnectAndRedis() {
        List<String> log = SERVER.process().log();
        assertTrue(log.get(0).endsWith(", data directory " + SERVER.data()), log.get(0));
        assertTrue(log.get(1).contains("open to everyone on this machine"), log.get(1));
        assertTrue(
                log.stream().anyMatch(line -> line.matches(".* Redis \\d.* is our own, at unix:.*")), log.toString());
    }

    @Test
    void theLogCanBeJson() throws IOException {
        // The port is taken, so this server ends soon.
        Path settings = dir.resolve("tidemark.yaml");
        int port = URI.create(SERVER.url()).getPort();
        Files.writeString(settings, "log: {format: json}\nhttp: {port: " + port + "}\ndata: " + dir.resolve("data"));
        Command ended = Command.run(List.of("serve", "--config", settings.toString()));
        JsonObject first = new JsonObject(ended.err().lines().findFirst().orElseThrow());
        assertEquals("INFO", first.getString("level"));
        assertTrue(first.getString("formattedMessage").startsWith("Tidemark "), first.encode());
    }

    @Test
    void everyHistogramCountsWhatHappened() {
        Api api = SERVER.api();
        assertEquals(201, api.append("times", List.of("1")).status());
        try (Follower atTheTail = Follower.of(SERVER.url(), "times", "after=latest")) {
            atTheTail.await("caught_up");
            assertEquals(201, api.append("times", List.of("2")).status());
            atTheTail.awaitEvents(1);
        }
        assertEquals(2, api.events(Api.stream("times") + "/tail").size());
        assertEquals(200, api.fold("times").status());
        List<String> counts = api.get("/metrics")
                .text()
                .lines()
                .filter(line -> line.matches("tidemark_.*_count.*"))
                .toList();
        List<String> happened = List.of(
                "tidemark_append_seconds_count{ack=\"live\"}",
                "tidemark_delivery_lag_seconds_count",
                "tidemark_first_byte_seconds_count{source=\"memory\"}",
                "tidemark_fold_seconds_count",
                "tidemark_redis_command_seconds_count");
        for (String name : happened) {
            assertTrue(
                    counts.stream().anyMatch(line -> line.startsWith(name + " ") && !line.endsWith(" 0")),
                    name + " in " + counts);
        }
    }

    @Test
    void onlyChosenStreamsHaveSeriesOfTheirOwn() {
        Api api = SERVER.api();
        assertEquals(201, api.append("watched/b", List.of("12", "3456")).status());
        assertEquals(201, api.append("unwatched", List.of("1")).status());
        assertEquals(404, api.get("/v1/unheard-of").status());
        String metrics = api.get("/metrics").text();
        assertTrue(metrics.contains("tidemark_stream_appended_events_total{stream=\"watched/b\"} 2.0"), metrics);
        assertTrue(metrics.contains("tidemark_stream_appended_bytes_total{stream=\"watched/b\"} 6.0"), metrics);
        assertFalse(metrics.contains("unwatched"), metrics);
        assertTrue(metrics.contains("tidemark_http_requests_total{route=\"none\",status=\"404\"}"), metrics);
        assertFalse(metrics.contains("unheard-of"), metrics);
    }
}
