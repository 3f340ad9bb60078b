package dev.tidemark.http.durable;

import static dev.tidemark.support.client.DurableAt.TEXT;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.livelog.RedisProcess;
import dev.tidemark.support.Command;
import dev.tidemark.support.ServerProcess;
import dev.tidemark.support.Speed;
import dev.tidemark.support.client.DurableAt;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tokens and adopted streams at the protocol's routes. */
class DurableRightsIT {
    @TempDir
    Path dir;

    private String[] token(String name, String... rights) {
        List<String> words = new ArrayList<>(List.of(
                "token", "create", name, "--file", dir.resolve("tokens.yaml").toString()));
        words.addAll(List.of(rights));
        String token = Command.run(words)
                .succeeded()
                .text()
                .lines()
                .filter(line -> line.startsWith("tdm_"))
                .findFirst()
                .orElseThrow();
        return new String[] {"Authorization", "Bearer " + token};
    }

    @Test
    void eachRequestNeedsItsRightAndALiveReadKeepsNeedingIt() throws IOException {
        String[] reader = token("reader", "--read", "a/");
        String[] writer = token("writer", "--write", "a/");
        String[] manager = token("manager", "--manage", "a/");
        String[] narrowed = token("narrowed", "--read", "a/1");
        Path tokens = dir.resolve("tokens.yaml");
        Map<String, String> settings =
                Map.of("TIDEMARK_AUTH_TOKENS_FILE", tokens.toString(), "TIDEMARK_STREAMS_AUTO_CREATE", "false");
        try (ServerProcess server = ServerProcess.start(dir.resolve("data"), settings)) {
            DurableAt stream = new DurableAt(server.url(), "a/1");
            stream.put(TEXT, "").expect(401);
            stream.put(TEXT, "", reader).expect(403);
            assertTrue(stream.put(TEXT, "", writer).expect(403).text().contains("auto_create"));
            stream.put(TEXT, "", manager).expect(201);
            stream.put(TEXT, "", writer).expect(200);
            stream.post(TEXT, "x", reader).expect(403);
            stream.post(TEXT, "x", writer).expect(204);
            assertTrue(stream.get("", writer).status() >= 403);
            assertEquals("x", stream.get("", reader).text());
            new DurableAt(server.url(), "b/1").put(TEXT, "", manager).expect(403);
            stream.send("DELETE", "", "", writer).expect(403);

            var losing = stream.later("GET", "live=long-poll&offset=now", new byte[0], narrowed);
            var ending = stream.events("now", narrowed);
            Files.writeString(tokens, Files.readString(tokens).replace("a/1", "elsewhere/"));
            assertTrue(losing.join().status() >= 403);
            assertTrue(ending.body().noneMatch(line -> line.contains("streamClosed")));

            var polling = stream.later("GET", "live=long-poll&offset=now", new byte[0], reader);
            var events = stream.events("now", reader);
            Command.run(List.of("token", "revoke", "reader", "--file", tokens.toString()))
                    .succeeded();
            polling.join().expect(401);
            long beganNs = System.nanoTime();
            assertTrue(events.body().noneMatch(line -> line.contains("streamClosed")));
            Speed.expectSince("the end of the revoked read", beganNs, 30_000);
            stream.send("DELETE", "", "", manager).expect(204);
        }
    }

    @Test
    void anAdoptedStreamIsReadOnly() throws IOException {
        try (RedisProcess source = RedisProcess.start();
                ServerProcess server =
                        ServerProcess.start(dir, Map.of(), "--source", "redis://127.0.0.1:" + source.port())) {
            source.ask("XADD", "orders", "5-1", "n", "5");
            assertEquals(
                    201,
                    server.api()
                            .put("orders", "{\"adopt\":{\"key\":\"orders\"}}")
                            .status());
            DurableAt stream = new DurableAt(server.url(), "orders");

            DurableAt.Reply first = stream.get("live=long-poll&offset=-1").expect(200);
            assertEquals("[{\"n\":\"5\"}]", first.text());
            source.ask("XADD", "orders", "6-1", "n", "6");
            assertEquals(
                    "[{\"n\":\"6\"}]",
                    stream.get("live=long-poll&offset=" + first.offset()).text());
            assertTrue(
                    stream.post(DurableAt.JSON, "1").expect(405).header("Allow").contains("GET"));
        }
    }
}
