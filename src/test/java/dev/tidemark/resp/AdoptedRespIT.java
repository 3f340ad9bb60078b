package dev.tidemark.resp;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.livelog.RedisProcess;
import dev.tidemark.support.InstalledRedis;
import dev.tidemark.support.Seed;
import dev.tidemark.support.ServerProcess;
import dev.tidemark.support.Waiting;
import dev.tidemark.support.build.SkippedTests;
import dev.tidemark.support.build.TestJvms;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Redis clients read a stream that other programs write, also the part that Redis no longer has. */
@Timeout(Waiting.TEST_DEADLINE_S)
class AdoptedRespIT {
    private static final int PORT = TestJvms.freePort();

    @TempDir
    static Path dir;

    private static RedisProcess redis;
    private static ServerProcess server;

    @BeforeAll
    static void start() throws IOException {
        redis = InstalledRedis.start(dir);
        server = server();
    }

    private static ServerProcess server() {
        return ServerProcess.start(
                dir.resolve("data"),
                Map.of("TIDEMARK_FOLD_MAX_LAG", "200ms", "TIDEMARK_RESP_PORT", Integer.toString(PORT)),
                "--resp-write",
                "--source",
                "redis://127.0.0.1:" + redis.port());
    }

    @AfterAll
    static void stop() {
        if (redis == null) {
            return; // skipped
        }
        server.close();
        redis.close();
    }

    private static void awaitLength(RespSocket client, String key, int length) {
        Waiting.await().untilAsserted(() -> assertEquals(":" + length + "\r\n", client.ask("XLEN", key)));
    }

    // ---- beside a Redis that still has everything

    /** Ids of all kinds, also those that are no times. */
    private static List<String> ids(Random random) {
        List<String> ids = new ArrayList<>(List.of("0-1", "0-7", "3-0", "3-18446744073709551615", "1000000-5"));
        long ms = 1_764_440_000_000L;
        while (ids.size() < 300) {
            ms += random.nextInt(3);
            ids.add(ms + "-" + ids.size());
        }
        return ids;
    }

    private static String[] entry(Random random, String id) {
        List<String> words = new ArrayList<>(List.of("XADD", "orders", id));
        for (int fields = 1 + random.nextInt(3); fields > 0; fields--) {
            words.add(RandomReads.pick(random, "order", "sum", "Ã¤", "\u00ff\u0000", ""));
            words.add(RandomReads.pick(random, "17", "{\"a\": [1, 2]}", "line\r\n\t\"x\\", "\u0080\u00fe", "", id));
        }
        return words.toArray(String[]::new);
    }

    @Test
    void readsAreThoseOfARedisThatWasNeverTrimmed() throws Exception {
        long seed = Seed.value();
        Random random = new Random(seed);
        List<String> ids = ids(random);
        assertEquals(201, server.api().put("orders", "{\"adopt\":{}}").status());
        try (RedisProcess untrimmed = InstalledRedis.start(dir);
                RespSocket whole = new RespSocket(untrimmed.port());
                RespSocket producer = new RespSocket(redis.port());
                RespSocket ours = new RespSocket(PORT)) {
            SkippedTests.unless(
                    whole.ask("INFO", "server").contains("redis_version:7.0."),
                    "the redis-server isn't of version 7.0");
            for (int i = 0; i < ids.size(); i++) {
                String[] entry = entry(random, ids.get(i));
                assertEquals(whole.ask(entry), producer.ask(entry));
                if (i == 250) {
                    awaitLength(ours, "orders", i + 1);
                    assertEquals(":151\r\n", producer.ask("XTRIM", "orders", "MAXLEN", "100"));
                }
            }
            awaitLength(ours, "orders", ids.size());
            assertEquals(":149\r\n", producer.ask("XLEN", "orders"));
            for (int i = 0; i < 3_000; i++) {
                if (i == 1_500) {
                    ours.ask("HELLO", "3");
                    whole.ask("HELLO", "3");
                }
                String[] command = RandomReads.command(random, "orders", ids);
                String what = "seed " + seed + ": " + String.join(" ", command);
                assertEquals(whole.ask(command), ours.ask(command), what);
            }
        }
    }

    @Test
    void anAdoptedStreamTakesNoEntriesButHasGroupsOverWhatItsSourceHasTrimmed() throws Exception {
        assertEquals(201, server.api().put("counted", "{\"adopt\":{}}").status());
        try (RespSocket producer = new RespSocket(redis.port());
                RespSocket ours = new RespSocket(PORT)) {
            producer.line("XADD counted 1-0 a b");
            producer.line("XADD counted 2-18446744073709551615 c d");
            producer.line("XGROUP CREATE counted g 0");
            String all = producer.line("XREADGROUP GROUP g c STREAMS counted >");
            awaitLength(ours, "counted", 2);
            assertEquals(":2\r\n", producer.line("XTRIM counted MAXLEN 0"));
            assertTrue(ours.line("XADD counted * a b").startsWith("-READONLY stream 'counted' is adopted"));
            assertEquals("+OK\r\n", ours.line("XGROUP CREATE counted g 0"));
            assertEquals(all, ours.line("XREADGROUP GROUP g c STREAMS counted >"));
            assertEquals(all, ours.line("XREADGROUP GROUP g c STREAMS counted 0"));
            assertEquals(":2\r\n", ours.line("XACK counted g 1 2-18446744073709551615"));
            assertTrue(producer.line("XPENDING counted g").startsWith("*4\r\n:2\r\n"));
        }
    }

    // ---- clients that others wrote

    private static void add(RespSocket producer, int from, int to) throws IOException {
        for (int n = from; n < to; n++) {
            String id = producer.ask("XADD", "runs", "MAXLEN", "10", "*", "data", "{\"n\":" + n + "}");
            assertTrue(id.startsWith("$"), id);
        }
    }

    @Test
    void realClientsReadWhatIsTrimmedAndLossesAreCounted() throws Exception {
        assertEquals(201, server.api().put("runs", "{\"adopt\":{}}").status());
        try (RespSocket producer = new RespSocket(redis.port())) {
            try (RespSocket reader = new RespSocket(PORT)) {
                for (int n = 0; n < 40; n += 10) {
                    add(producer, n, n + 10);
                    awaitLength(reader, "runs", n + 10);
                }
            }
            try (RespClients clients = new RespClients(PORT, "runs")) {
                clients.have(40);
                add(producer, 40, 45);
                clients.have(45);
                var unused = server.terminate();
                add(producer, 45, 50);
                server = server();
                clients.have(50);
            }
            var unused = server.terminate();
            add(producer, 50, 1_046);
            server = server();
            try (RespSocket reader = new RespSocket(PORT)) {
                awaitLength(reader, "runs", 60);
                assertGap(reader, 50, 986);
            }
        }
    }

    /** Reads up to a gap, into it, and behind it. */
    private static void assertGap(RespSocket reader, int before, int missing) throws IOException {
        String cut = reader.ask("XRANGE", "runs", "-", "+");
        assertTrue(cut.startsWith("-GAP ") && cut.endsWith(" COUNT " + before + "\r\n"), cut);
        String known = reader.ask("XRANGE", "runs", "-", "+", "COUNT", "" + before);
        assertTrue(known.startsWith("*" + before + "\r\n"), known);
        String last = Pattern.compile("\\d+-\\d+")
                .matcher(known)
                .results()
                .reduce((a, b) -> b)
                .orElseThrow()
                .group();
        String gap = reader.ask("XREAD", "STREAMS", "runs", last);
        String told = "-GAP " + missing + " entries are missing behind " + last + "; go on after ";
        assertTrue(gap.startsWith(told), gap);
        String next = reader.ask(
                "XREAD", "STREAMS", "runs", gap.substring(told.length()).strip());
        assertTrue(next.contains("*10\r\n") && next.contains("{\"n\":" + (before + missing) + "}"), next);
    }
}
