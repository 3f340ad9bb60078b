package dev.tidemark.access;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.tidemark.support.ServerProcess;
import dev.tidemark.support.client.ApiDocument;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Each operation and each Redis command with a key, tried with a token for each right. Each has a stream of its own, with one event
 * and the group {@code g}. The token {@code other} may manage another prefix.
 */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class EveryRightIT {

    /** The tokens that have each right. */
    private static final Map<String, String> HOLDERS = Map.of(
            "nothing", "none other metrics read append write consume manage admin",
            "token", "other metrics read append write consume manage admin",
            "read", "read consume manage admin",
            "append", "append write manage admin",
            "write", "write manage admin",
            "consume", "consume manage admin",
            "manage", "manage admin",
            "metrics", "metrics admin",
            "admin", "admin");

    private final Map<String, String> tokens = new LinkedHashMap<>();
    private ServerProcess server;
    private Probes probes;
    private int streams;

    ServerProcess start(Path dir, Map<String, String> settings) throws IOException {
        return ServerProcess.start(dir.resolve("data"), settings);
    }

    @BeforeAll
    void startWithTokens(@TempDir Path dir) throws IOException {
        TokensFile file = new TokensFile(dir.resolve("tokens.yaml"));
        tokens.put("none", "");
        for (String name : HOLDERS.get("token").split(" ", -1)) {
            tokens.put(name, file.create(name, rightsOf(name), Long.MAX_VALUE));
        }
        server = start(
                dir,
                Map.of(
                        "TIDEMARK_AUTH_TOKENS_FILE", dir.resolve("tokens.yaml").toString(),
                        "TIDEMARK_RESP_PORT", "0",
                        "TIDEMARK_RESP_WRITE", "true",
                        "TIDEMARK_RESP_EXPIRE", "apply"));
        probes = new Probes(server);
    }

    private static Rights rightsOf(String name) {
        List<List<String>> prefixes = Stream.of("read", "append", "write", "consume", "manage")
                .map(right -> right.equals(name) ? List.of("own-") : List.<String>of())
                .toList();
        return new Rights(
                prefixes.get(0),
                prefixes.get(1),
                prefixes.get(2),
                prefixes.get(3),
                name.equals("other") ? List.of("other-") : prefixes.get(4),
                name.equals("admin"),
                name.equals("metrics"));
    }

    @AfterAll
    void stop() {
        server.close();
    }

    private String newStream() throws Exception {
        String name = "own-%04d".formatted(++streams);
        probes.fill(name, tokens.get("admin"));
        return name;
    }

    private interface Try {
        boolean isAllowed(String token, String stream) throws Exception;
    }

    /** Only the last two tokens may delete, so the last needs another stream. */
    private void assertNeeds(String right, Try one) throws Exception {
        List<String> allowed = new ArrayList<>();
        String stream = newStream();
        for (String token : tokens.keySet()) {
            if (one.isAllowed(tokens.get(token), token.equals("admin") ? newStream() : stream)) {
                allowed.add(token);
            }
        }
        assertEquals(HOLDERS.get(right), String.join(" ", allowed));
    }

    Stream<String> operations() {
        return Probes.OPERATIONS.lines();
    }

    @Test
    void theTableHasEachOperation() throws IOException {
        assertEquals(
                new ApiDocument(Files.readString(Path.of("src/main/resources/openapi.yaml")))
                        .operations.stream()
                                .map(operation -> operation.method() + " " + operation.path())
                                .toList(),
                operations()
                        .map(line -> line.substring(0, line.lastIndexOf(' ')))
                        .toList());
    }

    @ParameterizedTest
    @MethodSource("operations")
    void anOperationNeedsItsRight(String line) throws Exception {
        assertNeeds(Probes.rightOf(line), (token, stream) -> probes.allowsOperation(line, token, stream));
    }

    Stream<String> commands() {
        return Probes.COMMANDS.lines();
    }

    @ParameterizedTest
    @MethodSource("commands")
    void aRedisCommandNeedsItsRight(String line) throws Exception {
        assertNeeds(Probes.rightOf(line), (token, stream) -> probes.allowsCommand(line, token, stream));
    }

    /** These settings reach into another Redis, or into other streams. */
    @ParameterizedTest
    @ValueSource(
            strings = {
                "{\"adopt\":{}}",
                "{\"hold\":true}",
                "{\"roll\":\"daily\",\"hold\":null}",
                "{\"ignore_groups\":[\"g\"],\"roll\":\"daily\"}",
                "{\"collect\":\"own-\"}"
            })
    void aSettingThatReachesBeyondItsStreamNeedsAdmin(String settings) throws Exception {
        assertNeeds("admin", (token, stream) -> {
            var response = probes.call("PUT", "/v1/streams/" + stream, token, "application/json", settings);
            return !List.of(401, 403).contains(response.statusCode())
                    && !response.body().contains("no stream");
        });
    }
}
