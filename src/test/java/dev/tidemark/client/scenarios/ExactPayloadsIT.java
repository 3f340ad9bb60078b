package dev.tidemark.client.scenarios;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.tidemark.client.Event;
import dev.tidemark.client.NewEvent;
import dev.tidemark.client.TidemarkClient;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;

/** All readers get the bytes that were sent. Only those with one event a line get spaces for line breaks. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class ExactPayloadsIT {
    private static final List<String> BODIES = List.of(
            "{\n  \"ref\": \"main\"\n}\n",
            "{\"a\":1}\r\n",
            " \t[1 , 2] \t",
            "\n\"text\" ",
            " null ",
            "-0.0E+00\n",
            "{\"n\":12345678901234567890.1234567890123456789,\"n\":1e99}",
            "{\"x\":0,\"data\":{\"y\":0,\"data\":1},\"raw\":2,\"text\":\"t\",\"base64\":\"AA==\"}",
            "{\"type\":\"events\",\"events\":[{\"id\":\"a\",\"data\":1}],\"streams\":[{\"events\":[{}]}]}",
            "{\"type\":\"error\",\"finish\":true}",
            "\"\\u00e9 é \\/ \\ud83d \\\\\\\" ]} 😀 \u2028 \u0085 \ufeff \u007f\"",
            "[".repeat(60) + " " + "]".repeat(60),
            "9".repeat(700));

    private final List<Driver> drivers = new ArrayList<>();
    private Path folder;
    private GuardedServer server;

    @BeforeAll
    void start(@TempDir Path temporary) throws Exception {
        folder = temporary;
        server = new GuardedServer(folder, null);
        drivers.addAll(Driver.start(server::url, Files.writeString(folder.resolve("token"), server.lastingToken)));
        for (int i = 0; i < BODIES.size(); i++) {
            String query = i % 2 == 0 ? "" : "?headers=tidemark-sender";
            server.post(
                    "all",
                    "/events" + query,
                    i % 3 == 0 ? "application/vnd.github+json" : "application/json",
                    BODIES.get(i));
            server.post("each/%02d".formatted(i), "/events" + query, "application/json", BODIES.get(i));
        }
        server.post("all", "/events?finish=done");
    }

    @AfterAll
    void stop() {
        drivers.forEach(Driver::close);
        server.close();
    }

    private static List<String> read(Driver client, String op, Object... fields) throws IOException {
        List<Object> all = new ArrayList<>(List.of(fields));
        all.addAll(List.of("bytes", true));
        return client.run(op, "all", all.toArray()).stream()
                .map(line -> new String(Base64.getDecoder().decode(line.getString("bytes")), UTF_8))
                .toList();
    }

    private static List<String> expected(boolean isExact) {
        return BODIES.stream()
                .map(body -> isExact ? body : body.replaceAll("[\r\n]", " "))
                .toList();
    }

    @Test
    void theClients() {
        Driver.each(drivers, "", (client, unused) -> {
            boolean isJavaScript = client.name.startsWith("javascript");
            assertEquals(BODIES, read(client, "consume", "group", client.name, "max", 5));
            assertEquals(BODIES, read(client, "tails", "prefix", "each/"));
            assertEquals(expected(!isJavaScript), read(client, "tail", "n", 100));
            assertEquals(expected(isJavaScript), read(client, "read", "after", "EVT00000000000"));
            assertEquals(expected(false), read(client, "follow", "after", "earliest", "transport", "sse"));
            assertEquals(
                    expected(false), read(client, "follow", "after", "earliest", "transport", "sse", "shared", true));
        });
    }

    @Test
    void webSockets() throws IOException {
        try (Driver client = Driver.start("javascript", server::url, folder.resolve("token"))) {
            assumeTrue(client != null);
            assertEquals(BODIES, read(client, "follow", "after", "earliest", "transport", "websocket"));
            assertEquals(BODIES, read(client, "follow", "after", "earliest", "transport", "websocket", "shared", true));
        }
    }

    @Test
    void theJavaClientAlsoWritesThem() {
        TidemarkClient client =
                TidemarkClient.builder(server.url()).token(server.lastingToken).build();
        client.producer("java").append(BODIES.stream().map(NewEvent::json).toList());
        assertEquals(
                BODIES,
                client.tail("java", 100).events().stream().map(Event::text).toList());
    }

    @Test
    void aCommandAsHandlerAndACopyByExport() throws Exception {
        Path got = folder.resolve("got");
        run(
                "consume",
                "all",
                "command",
                "--until-done",
                "--exact",
                "--",
                "sh",
                "-c",
                "cat >> " + got + "; printf @ >> " + got);
        assertEquals(BODIES, List.of(Files.readString(got).split("@")));

        Path export = Files.writeString(folder.resolve("export"), run("export", "all"));
        run("import", "copy", export.toString());
        TidemarkClient client =
                TidemarkClient.builder(server.url()).token(server.lastingToken).build();
        assertEquals(
                BODIES,
                client.tail("copy", 100).events().stream()
                        .filter(event -> !event.isFinish())
                        .map(Event::text)
                        .toList());
    }

    private String run(String command, String... words) {
        List<String> all = new ArrayList<>(List.of(command, "--url", server.url(), "--token", server.lastingToken));
        all.addAll(List.of(words));
        return dev.tidemark.support.Command.run(all).succeeded().text();
    }
}
