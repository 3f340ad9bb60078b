package dev.tidemark.server;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.livelog.RedisProcess;
import dev.tidemark.support.ServerProcess;
import dev.tidemark.support.Waiting;
import dev.tidemark.support.build.Program;
import dev.tidemark.support.client.Api;
import java.io.IOException;
import java.net.http.HttpRequest;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The manual's recipe for the OpenTelemetry agent, which prints its spans to the log. */
class TracingIT {
    private static final String TRACE = "0af7651916cd43dd8448eb211c80319c";
    private static final int APPENDS = 20;

    /** The words of the recipe's command that has this part. */
    private static List<String> command(String part) throws IOException {
        return Files.readAllLines(Path.of("docs", "monitoring.md")).stream()
                .filter(line -> line.contains(part))
                .map(line -> List.of(line.split(" ")))
                .findFirst()
                .orElseThrow();
    }

    private static void fetchAgent() throws IOException, InterruptedException {
        List<String> words = new ArrayList<>(command("mvn dependency:copy"));
        words.set(0, Program.MAVEN.path());
        Process maven = new ProcessBuilder(words)
                .redirectErrorStream(true)
                .redirectOutput(Path.of("target", "agent.log").toFile())
                .start();
        if (!maven.waitFor(Waiting.DEADLINE_S, TimeUnit.SECONDS) || maven.exitValue() != 0) {
            maven.destroy();
            throw Program.MAVEN.missing("can't bring the agent: see target/agent.log");
        }
    }

    private static ServerProcess start(Path data, RedisProcess redis) throws IOException, InterruptedException {
        Map<String, String> environment =
                new HashMap<>(Map.of("TIDEMARK_REDIS_URL", redis.address().toString()));
        List<String> jvm = new ArrayList<>(List.of("-Xmx512m"));
        for (String word : command("java -javaagent:")) {
            if (word.startsWith("OTEL_")) {
                environment.put(word.substring(0, word.indexOf('=')), word.substring(word.indexOf('=') + 1));
            } else if (word.startsWith("-javaagent:")) {
                Path agent = Path.of(word.substring(word.indexOf(':') + 1)).toAbsolutePath();
                if (!Files.exists(agent)) {
                    fetchAgent();
                }
                jvm.add("-javaagent:" + agent);
            }
        }
        assertEquals("console", environment.get("OTEL_TRACES_EXPORTER"), "no span may leave this machine");
        return ServerProcess.startJvm(data, environment, jvm);
    }

    private static long spans(ServerProcess server, String name) {
        return server.log().stream()
                .filter(line -> line.contains("'" + name) && line.contains(TRACE))
                .count();
    }

    @Test
    void eachAppendAndItsRedisCommandHaveSpansInTheCallersTrace(@TempDir Path data) throws Exception {
        try (RedisProcess redis = RedisProcess.start();
                ServerProcess server = start(data, redis)) {
            Api api = server.api();
            assertEquals(201, api.append("s", List.of("0")).status());

            for (int i = 0; i < APPENDS; i++) {
                HttpRequest.Builder append = api.request(Api.stream("s") + "/events")
                        .header("Content-Type", "application/json")
                        .header("traceparent", "00-" + TRACE + "-b7ad6b7169203331-01")
                        .POST(HttpRequest.BodyPublishers.ofString("1"));
                assertEquals(201, api.send(append).status());
            }

            Waiting.await().until(() -> spans(server, "POST") == APPENDS);
            assertEquals(APPENDS, spans(server, "XADD"));
            assertOtherUsesOfRedisWork(api, redis);
        }
    }

    /** An agent changes the way of all commands. A lost script and push messages upset the order of responses. */
    private static void assertOtherUsesOfRedisWork(Api api, RedisProcess redis) {
        redis.ask("SCRIPT", "FLUSH");
        assertEquals(201, api.append("s", List.of("2", "3")).status());

        redis.ask("XADD", "orders", "*", "n", "0");
        assertEquals(201, api.put("orders", "{\"adopt\":{}}").status());
        IntStream.range(1, 200).forEach(n -> redis.ask("XADD", "orders", "*", "n", Integer.toString(n)));
        List<String> all =
                IntStream.range(0, 200).mapToObj(n -> "{\"n\":\"" + n + "\"}").toList();
        Waiting.await().until(() -> api.payloads(Api.stream("orders") + "/events?limit=1000"), all::equals);

        redis.ask("CLIENT", "KILL", "TYPE", "normal");
        Waiting.await().until(() -> api.append("s", List.of("4")).status() == 201);
        assertTrue(api.payloads(Api.stream("s") + "/events").containsAll(List.of("2", "3", "4")));
    }
}
