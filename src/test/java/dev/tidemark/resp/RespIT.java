package dev.tidemark.resp;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.event.id.EventId;
import dev.tidemark.livelog.RedisProcess;
import dev.tidemark.support.InstalledRedis;
import dev.tidemark.support.LineProgram;
import dev.tidemark.support.RunningServer;
import dev.tidemark.support.Seed;
import dev.tidemark.support.Waiting;
import dev.tidemark.support.build.Nightly;
import dev.tidemark.support.build.Program;
import dev.tidemark.support.build.SkippedTests;
import dev.tidemark.support.build.TestJvms;
import dev.tidemark.support.client.Api;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** Redis clients read archive and live log of a stream as one Redis stream, and get what a Redis would answer. */
@Timeout(Waiting.TEST_DEADLINE_S)
class RespIT {
    private static final int PORT = TestJvms.freePort();

    @RegisterExtension
    static final RunningServer SERVER = new RunningServer(Map.of("TIDEMARK_RESP_PORT", Integer.toString(PORT)));

    private static void append(String stream, int from, int to) {
        List<String> lines =
                IntStream.range(from, to).mapToObj(n -> "{\"n\":" + n + "}").toList();
        assertEquals(201, SERVER.api().append(stream, lines).status());
    }

    /** Makes a stream whose first 20 events are only in the archive, and whose last 5 are only in the live log. */
    private static void archiveAndLiveLog(String stream) {
        SERVER.api().put(stream, "{\"live_max_events\":5}");
        append(stream, 0, 20);
        assertEquals(200, SERVER.api().fold(stream).status());
        append(stream, 20, 25);
    }

    // ---- clients that others wrote

    @Nightly
    @Test
    void realClientsReadArchiveAndLiveLogAndGoOnAfterARestart() throws Exception {
        archiveAndLiveLog("orders");
        try (RespClients clients = new RespClients(PORT, "orders")) {
            clients.have(25);
            append("orders", 25, 30);
            clients.have(30);
            SERVER.stopAndRestart();
            append("orders", 30, 40);
            clients.have(40);
        }
    }

    private static List<String> redisCli(String... words) throws Exception {
        List<String> command = new ArrayList<>(List.of(Program.REDIS_CLI.path(), "-p", Integer.toString(PORT)));
        command.addAll(List.of(words));
        try (LineProgram cli = new LineProgram(command.toArray(String[]::new))) {
            cli.awaitEnd();
            return cli.lines();
        }
    }

    @Test
    void redisCliReadsInBothVersions() throws Exception {
        archiveAndLiveLog("by redis-cli");
        for (String version : List.of("-2", "-3")) {
            assertEquals(List.of("25"), redisCli(version, "XLEN", "by redis-cli"));
            List<String> newest = redisCli(version, "XREVRANGE", "by redis-cli", "+", "-", "COUNT", "2");
            assertEquals(
                    List.of("data", "{\"n\":24}", "data", "{\"n\":23}"),
                    List.of(newest.get(1), newest.get(2), newest.get(4), newest.get(5)));
            assertTrue(redisCli(version, "--scan", "--pattern", "by*").contains("by redis-cli"));
            assertTrue(redisCli(version, "XADD", "by redis-cli", "*", "a", "b")
                    .get(0)
                    .contains("unknown command 'XADD'"));
        }
    }

    // ---- transactions, and commands with which clients look around

    private static String transaction(RespSocket client, List<String> commands) throws IOException {
        assertEquals("+OK\r\n", client.ask("MULTI"));
        for (String command : commands) {
            assertEquals("+QUEUED\r\n", client.ask(command.split(" ", -1)), command);
        }
        return client.ask("EXEC");
    }

    @Test
    void aTransactionAnswersAsItsCommandsDoAloneAndNeverWaits() throws Exception {
        archiveAndLiveLog("queued");
        append("queued", 25, 9_000);
        List<String> commands = List.of(
                "XLEN queued", "XRANGE queued - +", "XRANGE queued x +", "XINFO STREAM queued", "KEYS queue?", "PING");
        try (RespSocket client = new RespSocket(PORT)) {
            for (String version : List.of("2", "3")) {
                client.ask("HELLO", version);
                StringBuilder alone = new StringBuilder("*" + commands.size() + "\r\n");
                for (String command : commands) {
                    alone.append(client.ask(command.split(" ", -1)));
                }
                assertEquals(alone.toString(), transaction(client, commands));
            }
            assertEquals("*1\r\n_\r\n", transaction(client, List.of("XREAD BLOCK 0 STREAMS queued $")));
            assertEquals("*0\r\n", transaction(client, List.of()));
        }
    }

    /** Random sequences, wrong ones included. */
    @Test
    void transactionsBeginAndEndAsThoseOfARedis(@TempDir Path dir) throws Exception {
        List<String> commands = List.of(
                "MULTI",
                "MULTI",
                "EXEC",
                "EXEC",
                "DISCARD",
                "RESET",
                "PING",
                "XLEN none",
                "XLEN",
                "XRANGE none x +",
                "SELECT 0");
        Random random = new Random(Seed.value());
        try (RedisProcess redis = InstalledRedis.start(dir);
                RespSocket theirs = new RespSocket(redis.port());
                RespSocket ours = new RespSocket(PORT)) {
            for (int i = 0; i < 1_000; i++) {
                String[] command = commands.get(random.nextInt(commands.size())).split(" ", -1);
                assertEquals(theirs.ask(command), ours.ask(command), i + ": " + String.join(" ", command));
            }
        }
    }

    @Test
    void aTransactionThatIsTooLargeOrWritesRunsNothing() throws Exception {
        try (RespSocket client = new RespSocket(PORT)) {
            client.ask("MULTI");
            for (int i = 0; i < 4; i++) {
                assertEquals("+QUEUED\r\n", client.ask("ECHO", "x".repeat(1_000_000)));
            }
            assertTrue(client.ask("ECHO", "x".repeat(1_000_000)).contains("may have 10000 commands and 4 MiB"));
            assertTrue(client.ask("EXEC").startsWith("-EXECABORT "));
            client.ask("MULTI");
            assertTrue(client.ask("XADD", "a", "*", "b", "c").contains("append with HTTP"));
            assertTrue(client.ask("EXEC").startsWith("-EXECABORT "));
            assertEquals("+PONG\r\n", client.ask("PING"));
        }
    }

    @Test
    void clientsLookAroundAndOnlyWritersHearOfWriting() throws Exception {
        IntStream.range(0, 300).forEach(n -> SERVER.api().put("many-" + n, "{}"));
        try (RespSocket client = new RespSocket(PORT)) {
            assertTrue(client.ask("KEYS", "many-*").startsWith("*300\r\n"));
            assertEquals(RespSocket.request("many-98", "many-99"), client.ask("KEYS", "many-9[89]"));
            assertTrue(client.ask("TIME").matches("\\*2\r\n\\$10\r\n\\d{10}\r\n\\$\\d\r\n\\d{1,6}\r\n"));
            assertEquals(RespSocket.request("databases", "1"), client.ask("CONFIG", "GET", "DATA*", "dir"));
            for (String command : List.of("CLIENT", "COMMAND", "CONFIG", "MEMORY", "XINFO")) {
                assertTrue(client.ask(command, "HELP").contains("\r\n+HELP\r\n"), command);
            }
            for (String command :
                    List.of("XREADGROUP GROUP g c STREAMS a >", "XACK a g 1", "XINFO CONSUMERS many-1 g")) {
                assertTrue(client.ask(command.split(" ", -1)).contains("no consumer groups; read with XREAD"), command);
            }
            assertTrue(client.ask("GET", "a").contains("read with XRANGE"));
        }
    }

    // ---- side by side with a Redis

    /** Random reads of the same entries, wrong ones included. */
    @Test
    void repliesAreThoseOfARedisByteForByte(@TempDir Path dir) throws Exception {
        long seed = Seed.value();
        Random random = new Random(seed);
        List<String> ids = mixedEvents("mixed");
        try (RedisProcess redis = InstalledRedis.start(dir);
                RespSocket theirs = new RespSocket(redis.port());
                RespSocket ours = new RespSocket(PORT)) {
            SkippedTests.unless(
                    theirs.ask("INFO", "server").contains("redis_version:7.0."),
                    "the redis-server isn't of version 7.0");
            copy("mixed", theirs);
            for (int i = 0; i < 3_000; i++) {
                if (i == 1_500) {
                    ours.ask("HELLO", "3");
                    theirs.ask("HELLO", "3");
                }
                String[] command = RandomReads.command(random, "mixed", ids);
                String what = "seed " + seed + ": " + String.join(" ", command);
                assertEquals(theirs.ask(command), ours.ask(command), what);
            }
            String[] many = Stream.of(
                            Stream.of("XREAD", "COUNT", "1", "STREAMS"),
                            Stream.generate(() -> "mixed").limit(3_000),
                            Stream.generate(() -> "0").limit(3_000))
                    .flatMap(words -> words)
                    .toArray(String[]::new);
            assertEquals(theirs.ask(many), ours.ask(many));
        }
    }

    /** Makes a stream with JSON, text and bytes, some with a claimed time, in archive and live log; gives its ids as Redis has them. */
    private static List<String> mixedEvents(String stream) {
        SERVER.api().put(stream, "{\"live_max_events\":50}");
        for (int part = 0; part < 4; part++) {
            List<String> lines = IntStream.range(0, 50)
                    .mapToObj(n -> switch (n % 4) {
                        case 0 -> "{\"data\":{\"n\":" + n + ",\"ä\":[1, 2]}}";
                        case 1 -> "{\"text\":\"line\\r\\n" + n + "\",\"content_type\":\"text/plain\"}";
                        case 2 -> "{\"base64\":\"AP8N\",\"content_type\":\"application/octet-stream\"}";
                        default -> "{\"data\":" + n + ",\"time\":1764440000" + (100 + n) + "}";
                    })
                    .toList();
            byte[] body = String.join("\n", lines).getBytes(StandardCharsets.UTF_8);
            assertEquals(
                    201,
                    SERVER.api()
                            .append(stream, "application/vnd.tidemark.events+ndjson", body)
                            .status());
            if (part < 3) {
                assertEquals(200, SERVER.api().fold(stream).status());
            }
        }
        return events(stream).stream().map(RespIT::entryId).toList();
    }

    private static List<JsonObject> events(String stream) {
        return SERVER.api().events(Api.stream(stream) + "/events");
    }

    private static String entryId(JsonObject event) {
        return EventId.parse(event.getString("id")).position().entryId();
    }

    /** Adds the events to a Redis, as HTTP gives them. */
    private static void copy(String stream, RespSocket redis) throws IOException {
        for (JsonObject event : events(stream)) {
            Api.Answer exact = SERVER.api().get(Api.stream(stream) + "/events/" + event.getString("id"));
            List<String> words = new ArrayList<>(List.of("XADD", stream, entryId(event)));
            words.addAll(List.of("data", new String(exact.bytes(), StandardCharsets.ISO_8859_1)));
            if (event.containsKey("content_type")) {
                words.addAll(List.of("type", event.getString("content_type")));
            }
            if (event.containsKey("time")) {
                words.addAll(List.of("time", event.getLong("time").toString()));
            }
            assertTrue(redis.ask(words.toArray(String[]::new)).startsWith("$"));
        }
    }

    // ---- clients that behave badly

    @Test
    void aClientThatDoesNotReadHurtsNobody() throws Exception {
        String large = "x".repeat(100_000);
        List<String> lines =
                IntStream.range(0, 150).mapToObj(n -> "\"" + large + "\"").toList();
        for (int i = 0; i < 4; i++) {
            assertEquals(201, SERVER.api().append("large", lines).status());
        }
        try (RespSocket slow = new RespSocket(PORT);
                RespSocket other = new RespSocket(PORT)) {
            // The server takes no more than it can answer, so this waits until the client reads.
            Thread sender = new Thread(() -> send(
                    slow,
                    RespSocket.request("XRANGE", "large", "-", "+")
                            + RespSocket.request("PING").repeat(30_000)));
            sender.start();
            for (int i = 0; i < 100; i++) {
                assertEquals("+PONG\r\n", other.ask("PING"));
            }
            assertTrue(slow.reply().startsWith("*600\r\n"));
            for (int i = 0; i < 30_000; i++) {
                assertEquals("+PONG\r\n", slow.reply());
            }
            sender.join();
        }
    }

    private static void send(RespSocket client, String bytes) {
        try {
            client.send(bytes);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Test
    void rubbishAndWebPagesAreCutOff() throws Exception {
        for (String request :
                List.of("POST / HTTP/1.1\r\nHost: x\r\n\r\n", "*1\r\n$99999999999\r\n", "*1\r\nrubbish\r\n")) {
            try (RespSocket client = new RespSocket(PORT)) {
                client.send(request);
                if (!request.startsWith("POST")) {
                    assertTrue(client.reply().startsWith("-ERR Protocol error: "));
                }
                assertTrue(client.isClosedByServer(), request);
            }
        }
    }

    @Test
    void aBlockedReadWaitsForItsStreamAndWhatFollowsWaitsToo() throws Exception {
        try (RespSocket client = new RespSocket(PORT);
                RespSocket other = new RespSocket(PORT)) {
            other.awaitBlocked(0);
            client.send(RespSocket.request("XREAD", "BLOCK", "0", "STREAMS", "comes later", "$")
                    + RespSocket.request("PING"));
            other.awaitBlocked(1);
            append("comes later", 0, 1);
            assertTrue(client.reply().contains("{\"n\":0}"));
            assertEquals("+PONG\r\n", client.reply());
            assertEquals("*-1\r\n", client.ask("XREAD", "BLOCK", "50", "STREAMS", "comes later", "$"));
            client.send(RespSocket.request("XREAD", "BLOCK", "0", "STREAMS", "comes later", "$"));
            client.sendsNothingMore();
            assertTrue(client.isClosedByServer());
        }
    }
}
