package dev.tidemark.http;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.tidemark.access.Rights;
import dev.tidemark.access.TokensFile;
import dev.tidemark.support.Command;
import dev.tidemark.support.ServerProcess;
import dev.tidemark.support.Waiting;
import dev.tidemark.support.build.Smoke;
import dev.tidemark.support.client.Api;
import dev.tidemark.support.client.GroupCaller;
import dev.tidemark.support.client.Listed;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The tree of streams and the list of all groups. */
@Smoke
@Timeout(Waiting.TEST_DEADLINE_S)
class ListsIT {
    private static ServerProcess server;
    private static String admin;
    private static String reader;

    @BeforeAll
    static void start(@TempDir Path dir) throws Exception {
        Path file = dir.resolve("tokens.yaml");
        TokensFile tokens = new TokensFile(file);
        admin = tokens.create("admin", new Rights(List.of(), List.of(), true, false), Long.MAX_VALUE);
        reader = tokens.create("reader", new Rights(List.of("a/x/2", "b"), List.of(), false, false), Long.MAX_VALUE);
        server = ServerProcess.start(dir.resolve("data"), Map.of("TIDEMARK_AUTH_TOKENS_FILE", file.toString()));
        for (String stream : List.of("a", "a/", "a//z", "a/x/1", "a/x/2", "a0", "b", "c/1")) {
            group(stream, "g").append(0, 1);
        }
        for (GroupCaller failed : List.of(group("a/x/1", "g"), group("b", "g"))) {
            assertEquals(201, failed.put("").status());
            assertEquals(
                    1,
                    failed.settle("reject", "w", failed.take("w", 1, "5s"), "").getInteger("count"));
        }
        assertEquals(201, group("b", "well").put("").status());
        assertEquals(201, group("c/1", "well").put("").status());
    }

    @AfterAll
    static void stop() {
        server.close();
    }

    private static GroupCaller group(String stream, String name) {
        return new GroupCaller(server.api(), stream, name, admin);
    }

    private static Api.Answer get(String token, String path) {
        return server.api().send(server.api().request(path).header("Authorization", "Bearer " + token));
    }

    private static String listed(String token, String path) {
        return String.join(" ", Listed.names(page -> get(token, page), path));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            streams?delimiter=/             | a a/ a0 b c/        | a/ b
            streams?delimiter=/&prefix=a/   | a/ a// a/x/         | a/x/
            streams?delimiter=/&prefix=a/x/ | a/x/1 a/x/2         | a/x/2
            streams?prefix=a/               | a/ a//z a/x/1 a/x/2 | a/x/2
            streams?prefix=a&contains=1     | a/x/1               | ''
            streams?prefix=%01              | ''                  | ''
            groups?trouble=false            | a/x/1 b b c/1       | b b
            groups?trouble=true             | a/x/1 b             | b
            groups?prefix=a/x/1             | a/x/1               | ''
            """)
    void pagesShowWhatATokenMayRead(String query, String all, String readable) {
        for (int limit : List.of(1, 2, 100)) {
            assertEquals(all, listed(admin, "/v1/" + query + "&limit=" + limit));
            assertEquals(readable, listed(reader, "/v1/" + query + "&limit=" + limit));
        }
    }

    @Test
    void theCommandListsAPrefix() {
        List<String> lines = Command.against(server.url(), "streams", "list", "--prefix", "a/x", "--token", admin)
                .succeeded()
                .lines();
        assertEquals(
                List.of("STREAM", "a/x/1", "a/x/2"),
                lines.stream().map(line -> line.split(" ", 2)[0]).toList());
    }

    @Test
    void strangersAndWrongParametersAreRefused() {
        assertEquals(401, server.api().get("/v1/groups").status());
        Map.of(
                        "streams?delimiter=:",
                        "delimiter",
                        "streams?delimiter=/&contains=a",
                        "delimiter",
                        "groups?prefix=" + "x".repeat(201),
                        "prefix",
                        "groups?limit=1001",
                        "limit")
                .forEach((query, wrong) -> assertEquals(
                        wrong,
                        GroupCaller.expect(400, get(admin, "/v1/" + query)).getString("parameter")));
    }
}
