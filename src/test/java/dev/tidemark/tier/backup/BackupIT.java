package dev.tidemark.tier.backup;

import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.WRITE;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.sun.net.httpserver.HttpServer;
import dev.tidemark.livelog.RedisProcess;
import dev.tidemark.support.Command;
import dev.tidemark.support.RunningServer;
import dev.tidemark.support.ServerProcess;
import dev.tidemark.support.Waiting;
import dev.tidemark.support.build.Nightly;
import dev.tidemark.support.build.Smoke;
import dev.tidemark.support.client.Api;
import dev.tidemark.support.client.PlainRedis;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.http.HttpRequest;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentLinkedDeque;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** Backup of a running server, a second server made of it, and the way of single streams from one to the other. */
class BackupIT {
    private static final String ORDERS = "orders/ü";
    private static final int BATCH = 100;
    private static final String ADOPTED = "readings";
    /** Trimmed entries, one that is too large for the archive, great ids, a name that repeats, and a value that isn't UTF-8. */
    private static final String READINGS = """
            for i = 1, 5 do redis.call('XADD', 'readings', 'MAXLEN', 2, '5-' .. i, 'n', i) end
            redis.call('XADD', 'readings', '6-1', 'n', string.rep('x', 20000))
            return redis.call('XADD', 'readings', '9007199254740993-9007199254740995', 'n', '1', 'n', string.char(195, 40))""";

    /** Another program's Redis. */
    private static final RedisProcess REDIS = RedisProcess.start();

    @RegisterExtension
    static final RunningServer SERVER = new RunningServer(Map.of(
            "TIDEMARK_LIMITS_EVENT_BYTES",
            "10KiB",
            "TIDEMARK_ADOPT_SOURCES_SHOP",
            "redis://127.0.0.1:" + REDIS.port()));

    @TempDir
    static Path dir;

    private static List<String> firstBackup;
    private static String through;
    private static ServerProcess second;

    /** Backs up under load, and starts another server from that. */
    @BeforeAll
    static void backUpAndRestore() throws Exception {
        Api api = SERVER.api();
        assertEquals(
                201,
                api.put(ORDERS, "{\"roll\":\"hourly\",\"live_max_events\":1000}")
                        .status());
        assertEquals(201, api.put("empty", "{}").status());
        assertEquals(201, once(api).status());
        try (PlainRedis redis = PlainRedis.at(REDIS.port())) {
            redis.text("EVAL", READINGS, "0");
        }
        assertEquals(201, api.put(ADOPTED, "{\"adopt\":{}}").status());
        Waiting.await().until(() -> events(api, ADOPTED).size() == 3);
        AtomicBoolean stop = new AtomicBoolean();
        Thread writer = new Thread(() -> {
            for (int i = 0; !stop.get(); i += BATCH) {
                List<String> lines = IntStream.range(i, i + BATCH)
                        .mapToObj(n -> "{\"order\":" + n + "}")
                        .toList();
                assertEquals(201, api.append(ORDERS, lines).status());
            }
        });
        writer.start();
        try {
            while (api.seam(ORDERS).getLong("live_events") < 1_000) {
                Thread.onSpinWait();
            }
            Command backup = backUp();
            assertTrue(backup.lines().get(backup.lines().size() - 1).startsWith("4 streams: "), backup::text);
            through = line(backup, ORDERS).split(" ")[3].replace(",", "");
        } finally {
            stop.set(true);
            writer.join();
        }
        firstBackup = files();
        Command restored = Command.run(List.of(
                        "restore",
                        dir.resolve("backup").toString(),
                        "--data",
                        dir.resolve("data").toString()))
                .succeeded();
        assertTrue(restored.text().endsWith("4 streams restored\n"), restored::text);
        assertTrue(Command.run(List.of("verify", "--data", dir.resolve("data").toString()))
                .succeeded()
                .text()
                .endsWith("4 streams: all good\n"));
        second = ServerProcess.start(dir.resolve("data"));
    }

    @AfterAll
    static void stop() {
        second.close();
        REDIS.close();
    }

    @Test
    @Nightly
    void anExportOfAWholeStreamHasNoNote() {
        assertEquals(
                "", Command.against(SERVER.url(), "export", "empty").succeeded().err());
        assertEquals(
                "", Command.against(SERVER.url(), "export", "once").succeeded().err());
    }

    @Test
    void theGapAfterARestoreCountsAsNoEvent() {
        JsonObject seam = second.api().seam("once");
        assertEquals(1, seam.getJsonArray("losses").size(), seam::encode);
        assertEquals(
                List.of(1L, 0L, 0L),
                Stream.of("appended", "live_events", "fold_lag_ms")
                        .map(seam::getLong)
                        .toList());
        Command exported = Command.against(second.url(), "export", "once");
        assertEquals(1, exported.exit());
        assertTrue(exported.err().contains("events are missing"), exported::err);
        // LIVE, NEWEST and TOTAL of a stream that has only the gap.
        String[] empty = Command.against(second.url(), "streams", "--total").succeeded().lines().stream()
                .filter(line -> line.startsWith("empty "))
                .findFirst()
                .orElseThrow()
                .split(" +");
        assertEquals(List.of("0", "-", "0"), List.of(empty[1], empty[6], empty[8]));
    }

    @Test
    void anExportGoesOnAfterARefusalAndACutPage() throws IOException {
        Deque<String> answers = new ConcurrentLinkedDeque<>(List.of(
                "{}",
                "{\"events\":[{\"n\":0,\"data\":1}],\"next\":\"c\"}",
                "away",
                "{\"events\":[{\"n\":0,\"data\":2}",
                "{\"events\":[{\"n\":0,\"data\":2}],\"complete\":true}"));
        HttpServer node = HttpServer.create(new InetSocketAddress("127.0.0.1", 0), 0);
        node.createContext("/", exchange -> {
            String answer = answers.remove();
            exchange.sendResponseHeaders(answer.equals("away") ? 503 : 200, 0);
            exchange.getResponseBody().write(answer.getBytes(StandardCharsets.UTF_8));
            exchange.close();
        });
        node.start();
        try {
            Command export =
                    Command.against("http://127.0.0.1:" + node.getAddress().getPort(), "export", "any");
            assertEquals(
                    List.of("{\"data\":1}", "{\"data\":2}"), export.succeeded().lines());
        } finally {
            node.stop(0);
        }
    }

    private static Api.Answer once(Api api) {
        return api.send(api.request(Api.stream("once") + "/events")
                .header("Content-Type", "application/json")
                .header("Producer-Id", "p")
                .header("Producer-Epoch", "0")
                .header("Producer-Seq", "0")
                .POST(HttpRequest.BodyPublishers.ofString("1")));
    }

    private static Command backUp() {
        return Command.against(SERVER.url(), "backup", dir.resolve("backup").toString())
                .succeeded();
    }

    private static String line(Command command, String stream) {
        return command.lines().stream()
                .filter(line -> line.startsWith(stream + ": "))
                .findFirst()
                .orElseThrow(() -> new AssertionError(command.text()));
    }

    private static List<String> files() throws IOException {
        try (Stream<Path> files = Files.walk(dir.resolve("backup"))) {
            return files.filter(Files::isRegularFile)
                    .map(file -> file + " " + file.toFile().length() + " "
                            + file.toFile().lastModified())
                    .sorted()
                    .toList();
        }
    }

    /** Ids and payloads of all events, without control lines. */
    private static List<String> events(Api api, String stream) {
        return api.lines(Api.stream(stream) + "/events?on_gap=continue").stream()
                .filter(line -> !line.containsKey("type"))
                .map(line -> line.getString("id") + line.getValue("data"))
                .toList();
    }

    private static List<Object> payloads(List<JsonObject> lines) {
        return lines.stream()
                .filter(line -> !line.containsKey("type"))
                .map(line -> line.getValue("data"))
                .toList();
    }

    @Test
    @Smoke
    void theNewServerHasEverythingUpToTheBackupAndGoesOn() {
        List<String> all = events(SERVER.api(), ORDERS);
        List<String> restored = events(second.api(), ORDERS);
        assertTrue(restored.size() >= 1_000, () -> restored.size() + " events");
        assertEquals(all.subList(0, restored.size()), restored);
        assertTrue(restored.get(restored.size() - 1).startsWith(through), through);
        assertEquals(
                "hourly",
                second.api()
                        .get(Api.stream(ORDERS))
                        .json()
                        .getJsonObject("settings")
                        .getString("roll"));

        assertEquals(200, once(second.api()).status(), "the producer is known");
        Api.Answer appended = second.api().append(ORDERS, List.of("1"));
        assertEquals(201, appended.status(), appended::text);
        assertTrue(appended.json().getString("first").compareTo(through) > 0);
        assertEquals(200, second.api().fold(ORDERS).status());
        JsonObject audit = second.api().get(Api.stream(ORDERS) + "/audit").json();
        assertEquals(0, audit.getInteger("mismatches"), audit::encode);
        Command verified = Command.against(second.url(), "verify", ORDERS).succeeded();
        assertTrue(verified.text().startsWith(ORDERS + ": good"), verified::text);
    }

    @Test
    void anAdoptedStreamKeepsItsIdsItsBytesAndItsLosses() throws IOException {
        String events = Api.stream(ADOPTED) + "/events?on_gap=continue";
        List<JsonObject> lines = SERVER.api().lines(events);
        assertTrue(lines.stream().anyMatch(line -> "gap".equals(line.getString("type"))), lines::toString);
        assertEquals(lines, second.api().lines(events));

        Command exported = Command.against(SERVER.url(), "export", ADOPTED);
        assertEquals(1, exported.exit());
        Path file = Files.write(dir.resolve("readings.ndjson"), exported.out());
        Command.against(second.url(), "import", "imported", file.toString()).succeeded();
        List<JsonObject> copied = second.api().lines(Api.stream("imported") + "/events");
        assertEquals(payloads(lines), payloads(copied));
        assertTrue(copied.stream().anyMatch(line -> "gap".equals(line.getString("type"))), copied::toString);
    }

    @Test
    void aSecondBackupStoresOnlyWhatIsNew() throws IOException {
        assertEquals(201, SERVER.api().append("new", List.of("1", "2")).status());
        Command backup = backUp();
        List<String> now = files();
        // Only the list of the content is replaced.
        assertTrue(now.containsAll(firstBackup.stream()
                .filter(file -> !file.contains("/contents/"))
                .toList()));
        assertTrue(line(backup, "new").startsWith("new: up to EVT"));
        assertTrue(backUp().text().endsWith(" streams: 0.0 MB new\n"));
        assertEquals(now, files());
        Command refused = Command.run(List.of(
                "restore",
                dir.resolve("backup").toString(),
                "--data",
                dir.resolve("data").toString()));
        assertEquals(2, refused.exit(), refused::err);
    }

    /** With an older list, the run would mark a stream that the other run has copied as deleted. */
    @Test
    void aRunWaitsForAnotherAndThenListsTheStreams(@TempDir Path backup) throws Exception {
        Process waiting;
        try (FileChannel other = FileChannel.open(backup.resolve("backup.lock"), CREATE, WRITE)) {
            other.lock();
            waiting = new ProcessBuilder(Command.command(List.of("backup", "--url", SERVER.url(), backup.toString())))
                    .start();
            assertTrue(waiting.errorReader().readLine().contains("waiting for its end"));
            assertEquals(201, SERVER.api().append("later", List.of("1", "2")).status());
        }
        assertTrue(waiting.waitFor(Waiting.DEADLINE_S, TimeUnit.SECONDS));
        assertEquals(0, waiting.exitValue());
        Command verified = CopyScene.verify(backup).succeeded();
        assertTrue(verified.text().contains("later: good, 2 events"), verified::text);
    }

    @Test
    @Nightly
    void anExportedStreamIsTheSameWhereItIsImported() throws IOException {
        Api api = SERVER.api();
        byte[] odd = "{\"a\" : 1.0,\r\n  \"b\":[ ]}\n".getBytes(StandardCharsets.UTF_8);
        assertEquals(201, api.append("mixed", "application/json", odd).status());
        assertEquals(
                201,
                api.append("mixed", "text/plain", "zwei\n\"\u0001\" ü".getBytes(StandardCharsets.UTF_8))
                        .status());
        assertEquals(
                201,
                api.append("mixed", "image/png", new byte[] {0, -1, 13, 10}).status());
        assertEquals(
                201,
                api.append("mixed", "application/geo+json", "{\"data\":1}".getBytes(StandardCharsets.UTF_8))
                        .status());
        String timed = "{\"data\":12345678901234567890,\"time\":\"1970-01-18T08:40:00Z\"}";
        assertEquals(
                201,
                api.append("mixed", "application/vnd.tidemark.events+ndjson", timed.getBytes(StandardCharsets.UTF_8))
                        .status());

        Command exported = Command.against(SERVER.url(), "export", "mixed").succeeded();
        assertEquals(5, exported.lines().size(), exported::text);
        Path file = Files.write(dir.resolve("mixed.ndjson"), exported.out());
        Command.against(second.url(), "import", "copied", file.toString()).succeeded();
        for (JsonObject event : api.events(Api.stream("mixed") + "/events")) {
            String path = "/events/" + event.getString("id");
            Api.Answer one = api.get(Api.stream("mixed") + path);
            Api.Answer other = second.api().get(Api.stream("copied") + path);
            assertArrayEquals(one.bytes(), other.bytes());
            for (String header : List.of("content-type", "event-time", "event-at")) {
                assertEquals(
                        one.response().headers().firstValue(header),
                        other.response().headers().firstValue(header));
            }
        }
        assertEquals(5, second.api().events(Api.stream("copied") + "/events").size());
    }
}
