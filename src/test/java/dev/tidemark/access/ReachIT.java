package dev.tidemark.access;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.tidemark.resp.RespSocket;
import dev.tidemark.support.ServerProcess;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Each form of a prefix against each kind of name: in the tokens file and in a JWT, on each route, and in lists. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class ReachIT {
    /** Equal to {@code zz/7}, longer twice, below it, beside it, and above it. */
    private static final List<String> NAMES = List.of("zz", "zz/7", "zz/7-x", "zz/7/a", "zz/70", "zz/8");

    private static final List<String> RIGHTS = List.of("read", "append", "write", "consume", "manage");

    /** The form of a token, its prefix, and the names that it covers. */
    private static final String TABLE = """
            file   | zz/7   | zz/7 zz/7/a
            file   | zz/7*  | zz/7 zz/7-x zz/7/a zz/70
            file   | zz/7/  | zz/7/a
            file   | zz/7/* | zz/7/a
            file   | zz/7-  | zz/7-x
            file   | *     | zz zz/7 zz/7-x zz/7/a zz/70 zz/8
            file   |       | zz zz/7 zz/7-x zz/7/a zz/70 zz/8
            scopes | zz/7   | zz/7 zz/7/a
            scopes | zz/7*  | zz/7 zz/7-x zz/7/a zz/70
            scopes | zz/7/  | zz/7/a
            scopes | zz/7/* | zz/7/a
            scopes | zz/7-  | zz/7-x
            scopes | *     | zz zz/7 zz/7-x zz/7/a zz/70 zz/8
            scopes |       |
            list   | zz/7   | zz/7 zz/7/a
            list   |       |
            object | zz/7   | zz/7 zz/7/a
            object |       |
            read+  | zz/7   | zz/7 zz/7/a
            read+  |       |
            """;

    private record Row(String form, String prefix, String covered) {}

    private final Issuer issuer = Issuer.of("k", "RSA", 2048);
    private final Map<String, String> signed = new LinkedHashMap<>();
    private ServerProcess server;
    private Probes probes;

    ServerProcess start(Path dir, Map<String, String> settings) throws IOException {
        return ServerProcess.start(dir.resolve("data"), settings);
    }

    Stream<Row> rows() {
        return TABLE.lines()
                .map(line -> line.split("\\|", -1))
                .map(cells -> new Row(cells[0].strip(), cells[1].strip(), cells[2].strip()));
    }

    @BeforeAll
    void startWithTokens(@TempDir Path dir) throws Exception {
        JsonObject file = JsonObject.of("admin", JsonObject.of("sha256", Tokens.hash("admin"), "admin", true));
        rows().forEach(row -> RIGHTS.forEach(right -> file.put(
                right + row.prefix.hashCode(),
                JsonObject.of("sha256", Tokens.hash(inFile(row, right)), right, JsonArray.of(row.prefix)))));
        Path tokens = Files.writeString(dir.resolve("tokens.yaml"), file.encodePrettily());
        Path keys = Files.writeString(dir.resolve("keys.json"), Issuer.set(issuer.jwk()));
        server = start(
                dir,
                Map.of(
                        "TIDEMARK_AUTH_TOKENS_FILE", tokens.toString(),
                        "TIDEMARK_AUTH_JWT_JWKS", keys.toString(),
                        "TIDEMARK_AUTH_JWT_MANAGE", "true",
                        "TIDEMARK_RESP_PORT", "0",
                        "TIDEMARK_RESP_WRITE", "true",
                        "TIDEMARK_RESP_EXPIRE", "apply"));
        probes = new Probes(server);
        for (String name : NAMES) {
            probes.fill(name, "admin");
        }
    }

    @AfterAll
    void stop() {
        server.close();
    }

    private static String inFile(Row row, String right) {
        return right + row.prefix.hashCode();
    }

    /** A JWT also has a right elsewhere, so that it is valid without this one. */
    private String token(Row row, String right) throws Exception {
        String scope = right + ":" + row.prefix;
        Object claim = switch (row.form) {
            case "file" -> null;
            case "scopes" -> scope + " write:other/";
            case "list" -> JsonArray.of(scope, "write:other/");
            case "object" -> JsonObject.of("metrics", true, right, JsonArray.of(row.prefix));
            default ->
                switch (right) {
                            case "read" -> "read+write:" + row.prefix;
                            case "append", "write" -> "read+" + scope;
                            default -> scope;
                        }
                        + " write:other/";
        };
        if (claim != null && !signed.containsKey(claim.toString())) {
            signed.put(
                    claim.toString(),
                    issuer.token("RS256", JsonObject.of("sub", "u", "exp", Issuer.LATE, "tidemark", claim)));
        }
        return claim == null ? inFile(row, right) : signed.get(claim.toString());
    }

    private interface Try {
        boolean isAllowed(String token, String stream) throws Exception;
    }

    private void assertReach(String line, Try one) throws Exception {
        String right = Probes.rightOf(line);
        boolean removes = line.matches("(DELETE|DEL|XGROUP DESTROY|P?EXPIRE) .*");
        for (Row row : rows().toList()) {
            List<String> allowed = new ArrayList<>();
            for (String name : NAMES) {
                if (one.isAllowed(token(row, right), name)) {
                    allowed.add(name);
                    if (removes) {
                        probes.fill(name, "admin");
                    }
                }
            }
            assertEquals(row.covered, String.join(" ", allowed), row::toString);
        }
    }

    private static Stream<String> withPrefixes(String table) {
        return table.lines().filter(line -> RIGHTS.contains(Probes.rightOf(line)));
    }

    Stream<String> operations() {
        return Stream.concat(
                withPrefixes(Probes.OPERATIONS),
                Stream.of(
                        "GET /v1/stream/{name} read",
                        "POST /v1/stream/{name} append",
                        "PUT /v1/stream/{name} write",
                        "DELETE /v1/stream/{name} manage"));
    }

    @ParameterizedTest
    @MethodSource("operations")
    void onARoute(String line) throws Exception {
        assertReach(line, (token, name) -> probes.allowsOperation(line.replace("{name}", name), token, name));
    }

    Stream<String> commands() {
        return withPrefixes(Probes.COMMANDS);
    }

    @ParameterizedTest
    @MethodSource("commands")
    void onTheRedisPort(String line) throws Exception {
        assertReach(line, (token, name) -> probes.allowsCommand(line, token, name));
    }

    @Test
    void inTheTailsOfNamedStreams() throws Exception {
        assertReach("POST /v1/tails read", (token, name) -> {
            String asked = JsonObject.of("streams", JsonArray.of(name)).encode();
            HttpResponse<String> tails = probes.call("POST", "/v1/tails", token, "application/json", asked);
            assertEquals(200, tails.statusCode(), tails::body);
            return tails.body().contains("\"cursor\"");
        });
    }

    private Set<String> namesIn(String text) {
        Set<String> found = new TreeSet<>(NAMES);
        found.removeIf(name -> !text.contains("\"" + name + "\"") && !text.contains("\n" + name + "\r"));
        return found;
    }

    @ParameterizedTest
    @MethodSource("rows")
    void inListsAndCounts(Row row) throws Exception {
        String token = token(row, "read");
        for (String list : List.of("/v1/streams", "/v1/tails", "/v1/groups")) {
            for (String query : List.of("", "?prefix=zz", "?after=q")) {
                assertEquals(
                        row.covered,
                        String.join(
                                " ",
                                namesIn(probes.call("GET", list + query, token).body())));
            }
            Set<String> paged = new TreeSet<>();
            for (String after = "a"; after != null; ) {
                String page = probes.call("GET", list + "?limit=1&after=" + after, token)
                        .body();
                paged.addAll(namesIn(page));
                after = new JsonObject(page).getString("next");
            }
            assertEquals(row.covered, String.join(" ", paged), list);
        }
        int count = row.covered.isEmpty() ? 0 : row.covered.split(" ").length;
        String tails = probes.call("GET", "/v1/tails?count=true", token).body();
        assertEquals(count, new JsonObject(tails).getInteger("count"), tails);
        try (RespSocket redis = probes.redis()) {
            assertEquals("+OK\r\n", redis.ask("AUTH", token));
            assertEquals(row.covered, String.join(" ", namesIn(redis.line("KEYS *"))));
            assertEquals(":" + count + "\r\n", redis.line("DBSIZE"));
        }
    }
}
