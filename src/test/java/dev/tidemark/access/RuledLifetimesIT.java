package dev.tidemark.access;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.support.ServerProcess;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Map;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A lifetime that is shorter than the rule's is a deletion, and needs the right to manage. */
class RuledLifetimesIT {
    private static final HttpClient CLIENT = HttpClient.newHttpClient();
    private static ServerProcess server;
    private static Probes probes;
    private static int streams;

    @BeforeAll
    static void start(@TempDir Path dir) throws IOException {
        Path tokens = Files.writeString(
                dir.resolve("tokens.yaml"), """
                writer: {sha256: '%s', write: ['*'], syntax: 2}
                manager: {sha256: '%s', manage: ['*']}
                """.formatted(Tokens.hash("writer"), Tokens.hash("manager")));
        server = ServerProcess.start(
                dir.resolve("data"),
                Map.of(
                        "TIDEMARK_AUTH_TOKENS_FILE",
                        tokens.toString(),
                        "TIDEMARK_STREAMS_RULES",
                        "prefix=audit-;expire_after=3650d,prefix=aged-;archive_max_age=3650d,"
                                + "prefix=sized-;archive_max_bytes=1GiB"));
        probes = new Probes(server);
    }

    @AfterAll
    static void stop() {
        server.close();
    }

    private static HttpResponse<String> create(String way, String name, long seconds, String token) throws Exception {
        String query = "?expire_after=" + seconds + "s";
        if (way.equals("append")) {
            return probes.call("POST", "/v1/streams/" + name + "/events" + query, token);
        }
        if (way.equals("many")) {
            String lines = "{\"stream\":\"free\",\"data\":1}\n{\"stream\":\"" + name + "\",\"data\":1}";
            return probes.call("POST", "/v1/events" + query, token, "application/vnd.tidemark.events+ndjson", lines);
        }
        HttpRequest put = HttpRequest.newBuilder(URI.create(server.url() + "/v1/stream/" + name))
                .PUT(HttpRequest.BodyPublishers.noBody())
                .header("Authorization", "Bearer " + token)
                .header(
                        way,
                        way.equals("Stream-TTL")
                                ? String.valueOf(seconds)
                                : Instant.now().plusSeconds(seconds + 60).toString())
                .build();
        return CLIENT.send(put, HttpResponse.BodyHandlers.ofString());
    }

    @ParameterizedTest
    @CsvSource({
        "audit-, 3600, writer, false, false",
        "aged-, 3600, writer, false, false",
        "audit-, 315360000, writer, true, false",
        "audit-, 3600, manager, true, true",
        "sized-, 3600, writer, true, true",
        "other-, 3600, writer, true, true"
    })
    void onEachWayToCreateAStream(String prefix, long seconds, String token, boolean allowsIdleTime, boolean allowsEnd)
            throws Exception {
        for (String way : new String[] {"append", "many", "Stream-TTL", "Stream-Expires-At"}) {
            // However late a fixed end is, the last events before it are young.
            boolean isAllowed = way.equals("Stream-Expires-At") ? allowsEnd : allowsIdleTime;
            String name = prefix + ++streams;
            HttpResponse<String> response = create(way, name, seconds, token);
            assertEquals(isAllowed, response.statusCode() / 100 == 2, way + ": " + response.body());
            assertEquals(
                    !isAllowed,
                    response.statusCode() == 403 && response.body().contains("(3650d) needs the right 'manage'"),
                    response::body);
            assertEquals(
                    isAllowed ? 200 : 404,
                    probes.call("GET", "/v1/streams/" + name, "manager").statusCode());
        }
    }

    @Test
    void theStartNamesAStoredTokenWhoseReachHasChanged() {
        String log = String.join("\n", server.log());
        assertTrue(log.contains("token 'manager' has another reach") && !log.contains("token 'writer'"), log);
    }

    @Test
    void aClientLearnsWhoseTokenItHas() throws Exception {
        assertEquals(
                "{\"name\":\"token:writer\",\"admin\":false,\"read\":[]}",
                probes.call("GET", "/v1/caller", "writer").body().strip());
        assertTrue(probes.call("GET", "/v1/caller", "manager").body().contains("\"read\":[\"*\"]"));
    }
}
