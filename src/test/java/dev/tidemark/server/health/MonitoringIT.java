package dev.tidemark.server.health;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.support.Command;
import dev.tidemark.support.Prometheus;
import dev.tidemark.support.RunningServer;
import dev.tidemark.support.build.Program;
import dev.tidemark.support.build.Smoke;
import dev.tidemark.support.client.Api;
import dev.tidemark.support.client.Follower;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** {@code /metrics}, the board and the alert rules, with Prometheus itself. */
@Smoke
class MonitoringIT {
    @RegisterExtension
    static final RunningServer SERVER = new RunningServer(Map.of("TIDEMARK_METRICS_STREAMS", "watched/,other"));

    @TempDir
    Path dir;

    @Test
    void prometheusTakesEveryMetricAndEveryExpressionHasData() throws Exception {
        use(SERVER.api());
        try (Prometheus prometheus = new Prometheus(dir, List.of(SERVER.url()))) {
            List<String> expressions = new ArrayList<>(Prometheus.expressionsOf("tidemark-dashboard.json"));
            expressions.addAll(Prometheus.expressionsOf(Prometheus.alerts().get(0)));
            assertTrue(expressions.size() > 30, expressions::toString);
            prometheus.awaitData(expressions);
            assertEquals(List.of(), prometheus.firing());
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

    @Test
    void everyAlertLinksToItsAdvice() throws IOException {
        List<String> headings = Files.readAllLines(Path.of("docs", "alerts.md")).stream()
                .filter(line -> line.startsWith("## "))
                .map(line -> "docs/alerts.md#" + line.substring(3).toLowerCase(Locale.ROOT))
                .toList();
        assertEquals(
                headings,
                Prometheus.alerts().stream()
                        .flatMap(group -> group.get("rules").stream())
                        .map(rule -> ((Map<?, ?>) rule.get("annotations")).get("runbook"))
                        .toList());
    }

    @Test
    void alertsFireAfterTheirTimeAndOnlyForTheServerInTrouble() throws Exception {
        String said = check(
                new ProcessBuilder(Program.PROMTOOL.path(), "test", "rules", "src/test/resources/alerts-test.yaml"));
        assertTrue(said.contains("SUCCESS"), said);
    }

    @Test
    void promtoolFindsNothingToImprove() throws Exception {
        String promtool = Program.PROMTOOL.path();
        Path metrics = dir.resolve("metrics");
        Files.writeString(metrics, SERVER.api().get("/metrics").text());
        assertEquals("", check(new ProcessBuilder(promtool, "check", "metrics").redirectInput(metrics.toFile())));
        String rules = check(new ProcessBuilder(promtool, "check", "rules", Prometheus.ALERTS.toString()));
        int count = Prometheus.alerts().stream()
                .mapToInt(group -> group.get("rules").size())
                .sum();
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
