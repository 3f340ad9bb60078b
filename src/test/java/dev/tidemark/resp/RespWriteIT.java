package dev.tidemark.resp;

import static dev.tidemark.resp.RespSocket.ids;
import static dev.tidemark.resp.RespSocket.request;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.client.TidemarkClient;
import dev.tidemark.event.Finish;
import dev.tidemark.event.id.EventId;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.livelog.RedisProcess;
import dev.tidemark.support.InstalledRedis;
import dev.tidemark.support.LineProgram;
import dev.tidemark.support.RunningServer;
import dev.tidemark.support.Seed;
import dev.tidemark.support.Waiting;
import dev.tidemark.support.build.Nightly;
import dev.tidemark.support.build.SkippedTests;
import dev.tidemark.support.build.Smoke;
import dev.tidemark.support.build.TestJvms;
import dev.tidemark.support.client.Api;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.net.SocketException;
import java.net.http.HttpRequest;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** Redis clients append to streams and consume them, and get what a Redis would answer. */
@Timeout(Waiting.TEST_DEADLINE_S)
class RespWriteIT {
    private static final int PORT = TestJvms.freePort();
    private static final String OK = "+OK\r\n";
    private static final String NIL = "*-1\r\n";

    @RegisterExtension
    static final RunningServer SERVER = new RunningServer(Map.of(
            "TIDEMARK_RESP_PORT", Integer.toString(PORT),
            "TIDEMARK_RESP_WRITE", "true",
            "TIDEMARK_LIMITS_EVENT_BYTES", "3MiB"));

    private RespSocket client;

    @BeforeEach
    void connect() throws IOException {
        client = new RespSocket(PORT);
    }

    @AfterEach
    void close() throws IOException {
        client.close();
    }

    private static void assertHas(String part, String reply) {
        assertTrue(reply.contains(part), () -> "no '" + part + "' in " + reply);
    }

    /** Adds entries with the field {@code n} in one pipeline, and gives their ids. */
    private List<String> add(String stream, int from, int to) throws IOException {
        client.sendLines(IntStream.range(from, to)
                .mapToObj(n -> "XADD " + stream + " * n " + n)
                .toArray(String[]::new));
        List<String> added = new ArrayList<>();
        for (int n = from; n < to; n++) {
            added.addAll(ids(client.reply()));
        }
        assertEquals(to - from, added.size());
        return added;
    }

    private String transaction(String... lines) throws IOException {
        client.sendLines("MULTI");
        client.sendLines(lines);
        for (int i = 0; i <= lines.length; i++) {
            client.reply();
        }
        return client.ask("EXEC");
    }

    // ---- XADD

    @Test
    @Smoke
    void anEntryIsAnEventWithItsFieldsAsJsonAndComesBackExactly() throws Exception {
        String id = ids(client.line("XADD fields * order 17")).get(0);
        client.ask("XADD", "fields", "*", "a", "\u00ff\u0000", "a", "");
        assertEquals(200, SERVER.api().fold("fields").status());
        JsonObject event = SERVER.api().events(Api.stream("fields") + "/events").get(0);
        assertEquals(JsonObject.of("order", "17"), event.getJsonObject("data"));
        assertEquals("application/fields+json", event.getString("content_type"));
        assertEquals(id, EventId.parse(event.getString("id")).position().entryId());
        assertHas(request("a", "\u00ff\u0000", "a", ""), client.line("XRANGE fields - +"));

        for (String other : List.of("{\"n\":1}", "{\"a\":\"\\n\"}", "{\"a\":\"1\",\"a\":\"2\"}", "{}")) {
            byte[] body = other.getBytes(StandardCharsets.UTF_8);
            assertEquals(
                    201,
                    SERVER.api()
                            .append("fields", "application/fields+json", body)
                            .status());
            assertHas(
                    request("data", other, "type", "application/fields+json"),
                    client.line("XREVRANGE fields + - COUNT 1"));
        }
    }

    @Test
    void aFinishIsTheLastEntryAndNothingCanBeAddedBehindIt() throws Exception {
        String first = add("ending", 0, 1).get(0);
        assertEquals(OK, client.line("XGROUP CREATE ending g 0"));
        String fields = request("data", "{\"reason\":\"done\"}", "type", Finish.TYPE);
        try (RespSocket blocked = new RespSocket(PORT)) {
            blocked.sendLines("XREAD BLOCK 0 STREAMS ending " + first);
            client.awaitBlocked(1);
            TidemarkClient.at(SERVER.url()).producer("ending").finish("done");
            assertHas(fields, blocked.reply());
        }
        String last = client.line("XREVRANGE ending + - COUNT 1");
        assertHas(fields, last);
        assertEquals(":2\r\n", client.line("XLEN ending"));
        assertEquals(
                NIL, client.line("XREAD BLOCK 50 STREAMS ending " + ids(last).get(0)));

        String refusal = "-ERR stream 'ending' is finished ('done'), and takes no more events; nothing was stored\r\n";
        assertEquals(refusal, client.line("XADD ending * n 1"));
        assertHas(refusal, transaction("XADD ending * n 1", "XACK ending g " + first));

        assertEquals(List.of(first), ids(client.line("XREADGROUP GROUP g a STREAMS ending >")));
        assertEquals(":1\r\n", client.line("XACK ending g " + first));
        assertHas("lag\r\n:0\r\n", client.line("XINFO GROUPS ending"));
        // An answer at once would make a worker spin.
        try (RespSocket blocked = new RespSocket(PORT)) {
            blocked.sendLines("XREADGROUP GROUP g a BLOCK 0 STREAMS ending >");
            client.awaitBlocked(1);
            assertEquals(":1\r\n", client.line("DEL ending"));
            assertTrue(blocked.reply().startsWith("-"));
        }
    }

    @Test
    void aPipelineKeepsItsOrderAndABadRequestFailsAlone() throws Exception {
        client.sendLines(
                "XADD piped NOMKSTREAM * n 0",
                "XADD piped * n 1",
                "XADD piped * n 2 odd",
                "XADD piped 1-0 n 3",
                "XADD piped NOMKSTREAM * n 4",
                "XLEN piped");
        assertEquals("$-1\r\n", client.reply());
        List<String> added = new ArrayList<>(ids(client.reply()));
        assertHas("-ERR wrong number of arguments for 'xadd'", client.reply());
        assertHas("'tidemark adopt'", client.reply());
        added.addAll(ids(client.reply()));
        assertEquals(":2\r\n", client.reply());
        added.addAll(add("piped", 5, 12_000));
        assertEquals(added, ids(client.line("XRANGE piped - +")));
    }

    @Test
    void aClientThatHasClosedItsSendingSideGetsAllAnswers() throws Exception {
        client.sendLines("XADD half * n 1", "PING", "XADD half * n 2", "XLEN half");
        client.sendsNothingMore();
        for (String start : List.of("$", "+PONG", "$", ":2")) {
            assertTrue(client.reply().startsWith(start), start);
        }
        assertTrue(client.isClosedByServer());
    }

    @Test
    void idsOfTheClientAreImports() throws Exception {
        assertEquals(List.of("1710000000000-0"), ids(client.line("XADD own 1710000000000 a b")));
        assertEquals(List.of("1710000000000-7"), ids(client.line("XADD own 1710000000000-7 a b")));
        assertEquals(List.of("1710000000000-8"), ids(client.line("XADD own 1710000000000-* a b")));
        assertEquals(List.of("1710000000001-0"), ids(client.line("XADD own 1710000000001-* a b")));
        for (String low : List.of("1710000000001-0", "1710000000000-*")) {
            assertEquals(
                    "-ERR The ID specified in XADD is equal or smaller than the target stream top item\r\n",
                    client.line("XADD own " + low + " a b"));
        }
        assertHas("ahead of the server's clock", client.line("XADD own 3000000000000-0 a b"));
        assertHas("at most 4194303", client.line("XADD own 1710000000002-4194304 a b"));
        assertEquals(":4\r\n", client.line("XLEN own"));
    }

    @Test
    void historyStaysWhateverAClientTrimsUntilItDeletesTheStream() throws Exception {
        add("kept", 0, 5);
        client.line("XADD kept MAXLEN 1 * n 5");
        assertEquals(":0\r\n", client.line("XTRIM kept MAXLEN 0"));
        for (String advice : List.of("-ERR unknown command", "'tidemark erase'", "event_max_age", "resp.xdel")) {
            assertHas(advice, client.line("XDEL kept 1-1"));
        }
        assertHas("archive_max_age", client.line("EXPIRE kept 1"));
        assertHas("XADD with *", client.line("XSETID kept 1-1"));
        assertHas("append to a stream with XADD", client.line("PUBLISH kept x"));
        assertEquals(":6\r\n", client.line("XLEN kept"));
        assertEquals(":1\r\n", client.line("DEL kept kept none .."));
        assertEquals(404, SERVER.api().get(Api.stream("kept")).status());
        assertHas("-ERR not a stream name", client.line("XADD .. * a b"));
        assertHas("isn't UTF-8", client.line("XADD \u00ff * a b"));
    }

    @Test
    void aFinishedStreamTakesNoEntries() throws Exception {
        add("finished", 0, 1);
        Api api = SERVER.api();
        Api.Answer finish = api.send(
                api.request(Api.stream("finished") + "/events?finish=done").POST(HttpRequest.BodyPublishers.noBody()));
        assertEquals(201, finish.status());
        assertHas("-ERR stream 'finished' ", client.line("XADD finished * a b"));
        assertHas("expire_after", client.line("EXPIRE finished 1"));
    }

    @Test
    void onlyAnXaddMayBeLargeAndItsJsonHasTheLimitOfEvents() throws Exception {
        String large = "x".repeat(2 << 20);
        // More than the memory for such requests, unless each gives its part back.
        for (int i = 0; i < 20; i++) {
            assertHas("(limits.event_bytes)", client.ask("XADD", "large", "*", "a", large, "b", large));
        }
        assertHas("(limits.event_bytes)", client.ask("XADD", "large", "*", "a", "\n".repeat(1 << 20)));
        assertEquals(1, ids(client.ask("XADD", "large", "*", "a", large)).size());
        assertTrue(client.line("XRANGE large - +").endsWith(request("a", large)));
        for (Map.Entry<String, Integer> limit :
                Map.of("ECHO", 1 << 20, "XADD", 16 << 20).entrySet()) {
            try (RespSocket other = new RespSocket(PORT)) {
                other.send("*2\r\n$4\r\n" + limit.getKey() + "\r\n$" + limit.getValue() + "\r\n");
                assertHas("a request may have " + limit.getValue() + " bytes", other.reply());
                assertTrue(other.isClosedByServer());
            }
        }
    }

    /** Together they announce twice the server's heap, and never end. */
    @Test
    void largeRequestsThatStandStillAreCutOffAndHurtNobody() throws Exception {
        String most = "*5\r\n$4\r\nXADD\r\n$5\r\nstuck\r\n$1\r\n*\r\n$1\r\na\r\n$16000000\r\n" + "x".repeat(15_000_000);
        List<RespSocket> stuck = new ArrayList<>();
        int cut = 0;
        for (int i = 0; i < 70; i++) {
            stuck.add(new RespSocket(PORT));
            try {
                stuck.get(i).send(most);
            } catch (SocketException closed) {
                cut++;
            }
            assertEquals(1, add("beside", i, i + 1).size());
        }
        for (RespSocket one : stuck) {
            one.close();
        }
        assertTrue(cut > 0);
        Waiting.await().ignoreExceptions().until(() -> {
            try (RespSocket next = new RespSocket(PORT)) {
                return next.ask("XADD", "stuck", "*", "a", "x".repeat(2 << 20)).startsWith("$");
            }
        });
        SERVER.process().assertCleanLog();
    }

    // ---- MULTI

    @Test
    void aTransactionHasXaddsToOneKeyAndSaysWhyNotMore() throws Exception {
        String abort = "-EXECABORT Transaction discarded because of: ";
        assertHas(abort + "only XADDs to one key", transaction("XADD one * a b", "XADD two * a b"));
        assertHas(abort + "an XADD with an id of its own", transaction("XADD one 1710000000000-0 a b"));
        assertHas("send DEL without MULTI", transaction("XADD one * a b", "DEL one"));
        assertEquals(":0\r\n", client.line("EXISTS one two"));
        String both = transaction("XLEN one", "XADD one * a b", "XLEN one", "XADD one * c d", "XTRIM one MAXLEN 0");
        assertEquals(
                "*5 :0 id :2 id :0 ", both.replaceAll("\\$\\d+\r\n[^\r]+", "id").replace("\r\n", " "));
    }

    @Test
    void aTransactionAcknowledgesNothingUnlessItsEntriesAreStored() throws Exception {
        String ack = "XACK in g " + add("in", 0, 1).get(0);
        client.line("XGROUP CREATE in g 0");
        client.line("XREADGROUP GROUP g c STREAMS in >");
        assertHas("-ERR nothing was acknowledged", transaction(ack, "XADD out NOMKSTREAM * a b"));
        for (int failing = 1; failing <= 3; failing++) {
            String[] lines = {ack, "XADD mixed * a b", "XADD mixed * a b", "XADD mixed * a b"};
            lines[failing] = "XADD mixed MAXLEN x * a b";
            assertHas("-ERR nothing was acknowledged", transaction(lines));
        }
        assertHas("*2\r\n:1\r\n$", transaction(ack, "XADD out * a b"));
    }

    // ---- groups

    @Test
    @Smoke
    void aGroupReadsTheArchiveAThousandEntriesAtATime() throws Exception {
        SERVER.api().put("history", "{\"live_max_events\":5}");
        List<String> added = add("history", 0, 11_200);
        assertEquals(200, SERVER.api().fold("history").status());
        assertEquals(OK, client.line("XGROUP CREATE history g 0"));
        assertEquals(added.subList(0, 1_000), ids(client.line("XREADGROUP GROUP g c STREAMS history >")));
        assertEquals(
                added.subList(1_000, 11_000), ids(client.line("XREADGROUP GROUP g c COUNT 99999 STREAMS history >")));
        assertEquals(added.subList(0, 11_000), ids(client.line("XPENDING history g - + 99999")));
        assertHas("entries-read\r\n:11000\r\n$3\r\nlag\r\n:200\r\n", client.line("XINFO GROUPS history"));
        assertEquals(":11000\r\n", client.line("XACK history g " + String.join(" ", added)));
    }

    @Test
    void namesThatNoGroupOrConsumerCanHaveAreRefusedOrAbsent() throws Exception {
        client.line("XGROUP CREATE names g $ MKSTREAM");
        assertHas("-ERR not a name for a group", client.line("XGROUP CREATE names .. $"));
        assertHas("-ERR not a name for a consumer", client.line("XREADGROUP GROUP g  STREAMS names >"));
        assertHas("isn't UTF-8", client.line("XGROUP CREATECONSUMER names g \u00ff"));
        assertHas("-NOGROUP No such consumer group '..'", client.line("XINFO CONSUMERS names .."));
        assertHas("-NOGROUP No such key '..'", client.line("XPENDING .. g"));
        assertEquals(":0\r\n", client.line("XGROUP DESTROY names .."));
    }

    @Test
    void noKeyReachesTheJournalOfGroups() throws Exception {
        assertEquals(OK, client.line("XGROUP CREATE hidden g $ MKSTREAM"));
        String journal = new StreamName("hidden").journal().value();
        assertHas("-ERR not a stream name", client.ask("XADD", journal, "*", "a", "b"));
        assertHas("-ERR not a stream name", client.ask("XGROUP", "CREATE", journal, "g", "0"));
        for (String command : List.of("EXISTS", "XLEN", "DEL")) {
            assertEquals(":0\r\n", client.ask(command, journal), command);
        }
        assertEquals(request("hidden"), client.line("KEYS *hidden"));
    }

    private static Api.Answer putGroup(String stream, String settings) {
        return SERVER.api()
                .send(SERVER.api()
                        .request(Api.stream(stream) + "/groups/g")
                        .header("Content-Type", "application/json")
                        .PUT(HttpRequest.BodyPublishers.ofString(settings)));
    }

    @Test
    void settingsGivenOverHttpBringRetriesAndDeadLetters() throws Exception {
        List<String> added = add("retried", 0, 1);
        client.line("XGROUP CREATE retried g 0");
        Api.Answer changed = putGroup("retried", "{\"ack_wait\":\"10ms\",\"max_deliveries\":2}");
        assertEquals(100_000, changed.json().getJsonObject("settings").getInteger("max_pending"));
        for (int delivery = 1; delivery <= 2; delivery++) {
            assertEquals(added, ids(client.line("XREADGROUP GROUP g c BLOCK 0 STREAMS retried >")));
        }
        Waiting.await().until(() -> client.line("XPENDING retried g - + 9").equals("*0\r\n"));
        assertEquals("*0\r\n", client.line("XCLAIM retried g c 0 " + added.get(0) + " FORCE"));
        assertEquals(
                1, SERVER.api().get(Api.stream("retried") + "/groups/g").json().getInteger("dead"));
    }

    @Test
    void aGroupWithAFilterGivesOnlyMatches() throws Exception {
        List<String> added = add("filtered", 0, 3_000);
        assertEquals(201, putGroup("filtered", "{\"filter\":\"@.n == '2999'\"}").status());
        assertEquals(added.subList(2_999, 3_000), ids(client.line("XREADGROUP GROUP g c STREAMS filtered >")));
        assertEquals(NIL, client.line("XREADGROUP GROUP g c STREAMS filtered >"));
    }

    @Test
    @Smoke
    void blockedConsumersGetAnEntryEachInTurn() throws Exception {
        client.line("XGROUP CREATE turns g $ MKSTREAM");
        try (RespSocket first = new RespSocket(PORT);
                RespSocket second = new RespSocket(PORT)) {
            first.sendLines("XREADGROUP GROUP g first BLOCK 0 STREAMS turns >");
            client.awaitBlocked(1);
            second.sendLines("XREADGROUP GROUP g second BLOCK 0 NOACK STREAMS turns >");
            client.awaitBlocked(2);
            assertEquals(add("turns", 0, 1), ids(first.reply()));
            assertEquals(add("turns", 1, 2), ids(second.reply()));
            assertHas("*4\r\n:1\r\n", client.line("XPENDING turns g"));
            assertEquals(NIL, first.line("XREADGROUP GROUP g first BLOCK 20 STREAMS turns >"));
        }
    }

    @Test
    void aBlockedReadOfSeveralKeysTakesOnlyWhatItAnswers() throws Exception {
        client.line("XGROUP CREATE left g $ MKSTREAM");
        client.line("XGROUP CREATE right g $ MKSTREAM");
        try (RespSocket both = new RespSocket(PORT)) {
            assertEquals(NIL, both.line("XREADGROUP GROUP g c BLOCK 20 STREAMS left right > >"));
            both.sendLines("XREADGROUP GROUP g c BLOCK 0 STREAMS left right > >");
            client.awaitBlocked(1);
            assertEquals(add("right", 0, 1), ids(both.reply()));
            assertEquals(add("left", 0, 1), ids(client.line("XREADGROUP GROUP g other STREAMS left >")));
        }
    }

    @Test
    void aConsumerThatHasLeftGetsNothing() throws Exception {
        client.line("XGROUP CREATE leaving g $ MKSTREAM");
        for (boolean waits : List.of(true, false)) {
            try (RespSocket leaving = new RespSocket(PORT)) {
                leaving.sendLines("XREADGROUP GROUP g leaving BLOCK 0 STREAMS leaving >");
                if (waits) {
                    client.awaitBlocked(1);
                }
                leaving.sendsNothingMore();
                assertTrue(leaving.isClosedByServer());
            }
            assertEquals(
                    add("leaving", 0, 1), ids(client.line("XREADGROUP GROUP g staying BLOCK 30000 STREAMS leaving >")));
        }
    }

    @Test
    void aBlockedReadIsToldWhenItsGroupOrStreamIsDeleted() throws Exception {
        Map<String, String> errors = Map.of(
                "XGROUP DESTROY ending g",
                        "-NOGROUP the consumer group this client was blocked on no longer exists\r\n",
                "DEL ending", "-UNBLOCKED the stream key no longer exists\r\n");
        for (Map.Entry<String, String> error : errors.entrySet()) {
            assertEquals(OK, client.line("XGROUP CREATE ending g $ MKSTREAM"));
            try (RespSocket blocked = new RespSocket(PORT)) {
                blocked.sendLines("XREADGROUP GROUP g c BLOCK 0 STREAMS ending >");
                client.awaitBlocked(1);
                assertEquals(":1\r\n", client.line(error.getKey()));
                assertEquals(error.getValue(), blocked.reply());
            }
        }
    }

    // ---- side by side with a Redis

    @Test
    @Timeout(value = 1, unit = TimeUnit.HOURS)
    void randomSequencesGetTheAnswersOfARedis(@TempDir Path dir) throws Exception {
        long first = Seed.value();
        int sequences = Integer.getInteger("tidemark.sequences", 48);
        AtomicInteger next = new AtomicInteger();
        AtomicInteger repeated = new AtomicInteger();
        ExecutorService threads = Executors.newCachedThreadPool();
        try (RedisProcess redis = InstalledRedis.start(dir, "--hz", "100");
                RespSocket version = new RespSocket(redis.port())) {
            SkippedTests.unless(
                    version.ask("INFO", "server").contains("redis_version:7.0."),
                    "the redis-server isn't of version 7.0");
            Callable<Integer> some = () -> {
                int commands = 0;
                try (RespSocket ours = new RespSocket(PORT);
                        RespSocket theirs = new RespSocket(redis.port())) {
                    for (int i = next.getAndIncrement(); i < sequences; i = next.getAndIncrement()) {
                        commands += compare(first + i, ours, theirs, repeated);
                    }
                } finally {
                    next.set(sequences);
                }
                return commands;
            };
            int commands = 0;
            for (Future<Integer> ran : threads.invokeAll(Collections.nCopies(16, some))) {
                commands += ran.get();
            }
            System.out.println(sequences + " sequences from seed " + first + ", " + commands
                    + " commands: no difference; " + repeated + " begun again");
        } finally {
            threads.shutdownNow();
        }
    }

    private static int compare(long seed, RespSocket ours, RespSocket theirs, AtomicInteger repeated)
            throws IOException {
        for (int attempt = 0; ; attempt++) {
            try {
                return new RandomSequence(seed, attempt, ours, theirs).run();
            } catch (RandomSequence.Disturbed late) {
                if (attempt == 3) {
                    throw late;
                }
                repeated.incrementAndGet();
                Waiting.await().until(() -> ours.line("XADD awake * a b").startsWith("$"));
            }
        }
    }

    // ---- clients that others wrote

    @Nightly
    @Test
    void workersWithRealClientsGoOnAfterAKillOfTheServer() throws Exception {
        add("jobs", 0, 20);
        try (RespWorkers workers = new RespWorkers(PORT)) {
            add("jobs", 20, 30);
            workers.haveDone(30);
            SERVER.killAndRestart();
            close();
            connect();
            add("jobs", 30, 50);
            workers.haveDone(50);
            for (String name : workers.names()) {
                assertEquals(":50\r\n", client.line("XLEN done-" + name), name);
                assertHas("*4\r\n:0\r\n", client.line("XPENDING jobs " + name));
            }
            System.out.println("50 jobs done once each, through a kill, by " + workers.names());
        }
        client.awaitBlocked(0);
        assertEquals(":2\r\n", client.line("DEL jobs done-spring"));
    }

    @Test
    void springsContainerNoticesNothingOfAKillOfTheServersRedis() throws Exception {
        add("jobs", 0, 1);
        try (LineProgram spring = RespWorkers.java("SpringWorker.java", Integer.toString(PORT), "default")) {
            spring.awaitNumbers(List.of(0));
            SERVER.process().killRedis();
            for (String write : List.of("XADD done-spring * n -1", "XACK jobs spring 0-1", "XADD jobs * n 1")) {
                Waiting.await()
                        .until(() ->
                                !client.line(write).matches("(?s)-(TRYAGAIN|ERR the entry may have been stored).*"));
            }
            spring.await("the next job", worker -> worker.numbers().contains(1));
            assertFalse(spring.lines().contains("cancelled"));
        }
        client.awaitBlocked(0);
        assertEquals(":2\r\n", client.line("DEL jobs done-spring"));
    }

    /** The reason for the option that docs/redis.md asks for. */
    @Test
    @EnabledIfSystemProperty(named = "tidemark.sequences", matches = ".+")
    void springsContainerGivesUpByDefaultAlsoWhenARedisIsKilled(@TempDir Path dir) throws Exception {
        try (RedisProcess redis = InstalledRedis.start(dir);
                LineProgram spring = RespWorkers.java("SpringWorker.java", Integer.toString(redis.port()), "default")) {
            spring.await("start", started -> started.lines().contains("ready"));
            redis.kill();
            spring.await("end", ended -> ended.lines().contains("cancelled"));
        }
    }

    @Test
    void aStreamThatAnErasureHasEmptiedKeepsItsLastId() throws IOException {
        String last = add("emptied", 0, 2).get(1);
        Api api = SERVER.api();
        assertEquals(
                200,
                api.send(api.request(Api.stream("emptied") + "/events?to=2080-01-01")
                                .DELETE())
                        .status());
        for (String form : List.of("", " FULL")) {
            String info = client.line("XINFO STREAM emptied" + form);
            assertHas("length\r\n:0\r\n", info);
            assertHas("entries-added\r\n:2\r\n", info);
            assertHas("last-generated-id\r\n$" + last.length() + "\r\n" + last, info);
        }
    }
}
