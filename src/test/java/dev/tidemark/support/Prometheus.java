package dev.tidemark.support;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.support.build.Program;
import dev.tidemark.support.build.TestJvms;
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
import java.util.regex.Pattern;
import org.yaml.snakeyaml.Yaml;

/** A real Prometheus with the manual's alert rules, which scrapes servers each second. */
public final class Prometheus implements AutoCloseable {
    public static final Path ALERTS = Path.of("docs", "monitoring", "alerts.yaml");

    /** The comparison at the end of an alert's expression. Without it, the expression has a value on a healthy server, too. */
    private static final Pattern COMPARISON = Pattern.compile("\\s*[<>]=?\\s*[0-9]+$");

    private final int port = TestJvms.freePort();
    private final Process process;

    public Prometheus(Path dir, List<String> urls) throws IOException {
        String program = Program.PROMETHEUS.path();
        JsonArray targets = new JsonArray(
                urls.stream().map(url -> URI.create(url).getAuthority()).toList());
        Path settings =
                Files.writeString(dir.resolve("prometheus.yml"), """
                global: {scrape_interval: 1s, evaluation_interval: 1s}
                rule_files: ['%s']
                scrape_configs:
                  - job_name: tidemark
                    static_configs: [{targets: %s}]
                """.formatted(ALERTS.toAbsolutePath(), targets));
        process = new ProcessBuilder(
                        program,
                        "--config.file=" + settings,
                        "--storage.tsdb.path=" + dir.resolve("tsdb"),
                        "--web.listen-address=127.0.0.1:" + port)
                .redirectErrorStream(true)
                .redirectOutput(dir.resolve("prometheus.log").toFile())
                .start();
    }

    /** The groups of rules. The first is for every server. */
    public static List<Map<String, List<Map<String, Object>>>> alerts() throws IOException {
        Map<String, List<Map<String, List<Map<String, Object>>>>> file = new Yaml().load(Files.readString(ALERTS));
        return file.get("groups");
    }

    public static List<String> expressionsOf(Map<String, List<Map<String, Object>>> alerts) {
        List<String> expressions = new ArrayList<>();
        for (Map<String, Object> rule : alerts.get("rules")) {
            String expression = String.valueOf(rule.get("expr"));
            assertTrue(COMPARISON.matcher(expression).find(), expression);
            expressions.add(COMPARISON.matcher(expression).replaceFirst(""));
        }
        return expressions;
    }

    public static List<String> expressionsOf(String dashboard) throws IOException {
        List<String> expressions = new ArrayList<>();
        for (Object panel : new JsonObject(Files.readString(ALERTS.resolveSibling(dashboard))).getJsonArray("panels")) {
            for (Object target : ((JsonObject) panel).getJsonArray("targets", new JsonArray())) {
                expressions.add(((JsonObject) target)
                        .getString("expr")
                        .replace("$__rate_interval", "1m")
                        .replace("$instance", ".+"));
            }
        }
        return expressions;
    }

    public void awaitData(List<String> expressions) {
        List<String> left = new ArrayList<>(expressions);
        Waiting.await("data for every expression")
                .pollInterval(Duration.ofMillis(500))
                .ignoreExceptionsInstanceOf(IOException.class)
                .untilAsserted(() -> {
                    for (String expression : List.copyOf(left)) {
                        if (!query(expression).isEmpty()) {
                            left.remove(expression);
                        }
                    }
                    assertEquals(List.of(), left);
                });
    }

    public List<?> firing() throws IOException {
        return query("ALERTS{alertstate=\"firing\"}").getList();
    }

    private JsonArray query(String expression) throws IOException {
        String url = "http://127.0.0.1:" + port + "/api/v1/query?query="
                + URLEncoder.encode(expression, StandardCharsets.UTF_8);
        try (InputStream in = URI.create(url).toURL().openStream()) {
            return new JsonObject(new String(in.readAllBytes(), StandardCharsets.UTF_8))
                    .getJsonObject("data")
                    .getJsonArray("result");
        }
    }

    @Override
    public void close() {
        process.destroyForcibly().onExit().join();
    }
}
