package dev.tidemark.resp;

import static dev.tidemark.support.Waiting.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.support.Command;
import dev.tidemark.support.RunningServer;
import dev.tidemark.support.ServerProcess;
import dev.tidemark.support.Waiting;
import dev.tidemark.support.build.Nightly;
import dev.tidemark.support.build.TestJvms;
import dev.tidemark.support.client.Api;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** The things that frameworks, autoscalers and programs for Redis 8 expect of the port. Streams are young, and soon idle. */
@Timeout(Waiting.TEST_DEADLINE_S)
class RespFrameworksIT {
    private static final int PORT = TestJvms.freePort();

    @RegisterExtension
    static final RunningServer SERVER = new RunningServer(Map.of(
            "TIDEMARK_RESP_PORT",
            "" + PORT,
            "TIDEMARK_RESP_WRITE",
            "true",
            "TIDEMARK_RESP_EXPIRE",
            "apply",
            "TIDEMARK_RESP_ENTRIES_MAX",
            "3",
            "TIDEMARK_ARCHIVE_YOUNG_BYTES",
            "64KiB",
            "TIDEMARK_MEMORY_IDLE_AFTER",
            "1s"));

    private final String key = "k" + UUID.randomUUID();
    private NewerRedisCommands port;

    @BeforeEach
    void connect() throws IOException {
        port = new NewerRedisCommands(new RespSocket(PORT), key);
    }

    @AfterEach
    void close() throws IOException {
        port.client().close();
    }

    private void append(int events) {
        assertEquals(
                201, SERVER.api().append(key, Collections.nCopies(events, "1")).status());
    }

    private void queue(String... commands) throws IOException {
        port.expect("MULTI", ".OK|");
        for (String command : commands) {
            port.ask(command);
        }
    }

    private long number(String command) throws IOException {
        return Long.parseLong(port.ask(command).replaceAll(".*:|\\|", ""));
    }

    @Test
    void aReadWithoutCountGetsAPage() throws IOException {
        append(5);
        List<String> page = port.ids("XREAD STREAMS K 0");
        assertEquals(3, page.size());
        assertEquals(2, port.ids("XREAD STREAMS K " + page.get(2)).size());
        port.expect("XRANGE K - +", "-ERR there are more than 3 entries.*");
    }

    @Test
    void aRepeatedEntryIsStoredOnceAlsoInPipelinesAndTransactions() throws IOException {
        port.checkIdempotence();
        String add = "XADD " + key + " IDMP p ";
        port.client().sendLines(add + "1 * a 1", "XADD " + key + " * a 1", add + "2 * a 1", add + "1 * a 1");
        for (int i = 0; i < 4; i++) {
            assertEquals(1, RespSocket.ids(port.client().reply()).size());
        }
        queue(add + "1 * a 1");
        assertEquals(1, port.ids("EXEC").size());
        queue(add + "3 * a 1", "XADD K * a 1");
        port.expect("EXEC", "-EXECABORT.*IDMP.*");
        port.expect(add + "1 5-* a 1", "-ERR .*only with auto-generated IDs|");
        port.expect("XLEN K", ":7|");
    }

    @Test
    void entriesAreClaimedByReadsAndReleased() throws IOException {
        port.checkClaimsAndReleases();
        port.expect("XNACK K newer FAIL IDS 1 1-1", "-NOGROUP.*");
        port.expect("XGROUP CREATE K g 0", ".OK|");
        port.expect("XNACK K g FAIL IDS 2 1-1", "-ERR number of IDs.*");
        port.expect("XREAD CLAIM 1 STREAMS K 0", "-ERR The CLAIM option.*");
    }

    @Test
    void aStripedStreamHasALag() throws IOException {
        assertEquals(201, SERVER.api().put(key, "{\"stripes\":2}").status());
        port.expect("XGROUP CREATE K g 0", ".OK|");
        append(1_500);
        await().until(() -> number("XLEN K") == 1_500);
        long estimate = number("XINFO GROUPS K");
        assertTrue(estimate >= 1_000 && estimate <= 1_500, "" + estimate);
        assertEquals(
                1_450, port.ids("XREADGROUP GROUP g c COUNT 1450 STREAMS K >").size());
        port.expect("XINFO GROUPS K", ".*entries-read|:1450|.3|lag|:50|");
        port.expect("XINFO STREAM K FULL", ".*lag|:50|.*");
    }

    @Test
    void emptyingAQueueWarnsOfTheGroupsThatStillGetItsJobs() throws IOException {
        append(1);
        port.expect("XGROUP CREATE K done $", ".OK|");
        port.expect("XGROUP CREATE K late 0", ".OK|");
        port.expect("XTRIM K MAXLEN 0 DELREF", ":0|");
        await().until(() -> SERVER.process().log().toString().contains("XGROUP SETID " + key + " late $"));
        assertFalse(SERVER.process().log().toString().contains(key + " done"));
    }

    @Test
    void expireSetsTheLifetime() throws IOException {
        append(1);
        port.checkExpiries();
        queue("XADD K * a 1", "EXPIRE K 0");
        port.expect("EXEC", "-EXECABORT.*");
        port.expect("EXPIRE K -1", ":1|");
        port.expect("EXISTS K", ":0|");
        queue("XADD K * a 1", "PEXPIRE K 1");
        port.expect("EXEC", ".2|.*|:1|");
        await().until(() -> number("TTL K") == -2);
    }

    @Test
    void theSameLifetimeBeginsAnewWithoutAnAppendAndIsNotWrittenWithOne() throws IOException {
        append(1);
        port.expect("EXPIRE K 3600", ":1|");
        await().until(() -> number("PTTL K") < 3_598_500);
        long beforeMs = System.currentTimeMillis();
        port.expect("EXPIRE K 3600", ":1|");
        assertTrue(number("PTTL K") + System.currentTimeMillis() >= beforeMs + 3_599_900);
        await().untilAsserted(() -> {
            String record = SERVER.api().get(Api.stream(key) + "/record").text();
            queue("XADD K * a 1", "EXPIRE K 3600");
            port.expect("EXEC", ".*|:1|");
            assertEquals(record, SERVER.api().get(Api.stream(key) + "/record").text());
        });
    }

    @Test
    void theCountOfKeysFollowsCreationsAndDeletions() throws IOException {
        long before = number("DBSIZE");
        port.expect("XGROUP CREATE K g 0 MKSTREAM", ".OK|");
        assertEquals(400, SERVER.api().put("refused", "{\"spread\":2}").status());
        assertEquals(before + 1, number("DBSIZE"));
        port.expect("KEYS *", "." + (before + 1) + "|.*");
        port.expect("DEL K", ":1|");
        port.expect("INFO keyspace", ".*keys=" + before + ",.*");
    }

    @Test
    void refusalsNameWhatTidemarkLacks() throws IOException {
        for (String script : List.of("EVAL", "EVALSHA", "EVAL_RO", "EVALSHA_RO")) {
            port.expect(script + " x 0", "-ERR Tidemark runs no scripts.*");
        }
        port.expect("SELECT 1", "-ERR DB index is out of range.*only database 0|");
    }

    @Test
    @Nightly
    void aReaderThatRepeatsAtTheGapOfARestoreIsShownOrLetThrough(@TempDir Path dir) throws IOException {
        String read = "XREAD BLOCK 0 STREAMS K " + port.ids("XADD K * n before").get(0);
        String backup = dir.resolve("backup").toString();
        Path data = dir.resolve("data");
        Command.against(SERVER.url(), "backup", backup).succeeded();
        String notes = Command.run(List.of("restore", backup, "--data", data.toString()))
                .succeeded()
                .err();
        assertTrue(notes.contains("resp.on_gap: once"), notes);
        int other = TestJvms.freePort();
        for (String onGap : List.of("error", "once")) {
            try (ServerProcess restored = ServerProcess.start(
                            data,
                            Map.of("TIDEMARK_RESP_ON_GAP", onGap, "TIDEMARK_RESP_EXPIRE", "ignore"),
                            "--resp-port",
                            "" + other,
                            "--resp-write");
                    RespSocket client = new RespSocket(other)) {
                NewerRedisCommands reader = new NewerRedisCommands(client, key);
                boolean stops = onGap.equals("error");
                assertEquals(1, reader.ids("XADD K * n after").size());
                reader.expect("EXPIRE K 0", ":1|");
                reader.expect(read, "-GAP.*");
                reader.expect(read, stops ? "-GAP.*" : ".1|.*|after|");
                String health = restored.api().get("/health/ready").text();
                assertEquals(stops, health.contains(key) && health.contains("resp.on_gap"), health);
                assertTrue(restored.api()
                        .get("/metrics")
                        .text()
                        .contains("\ntidemark_resp_gap_errors_total " + (stops ? 2 : 1)));
                restored.terminate();
            }
        }
    }
}
