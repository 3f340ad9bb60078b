package dev.tidemark.resp;

import static dev.tidemark.resp.RespSocket.ids;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.event.id.EventId;
import dev.tidemark.event.id.Position;
import dev.tidemark.livelog.RedisProcess;
import dev.tidemark.livelog.process.RedisBinary;
import dev.tidemark.support.RunningServer;
import dev.tidemark.support.Seed;
import dev.tidemark.support.Waiting;
import dev.tidemark.support.build.Nightly;
import dev.tidemark.support.build.Smoke;
import dev.tidemark.support.build.TestJvms;
import dev.tidemark.support.client.Api;
import java.io.IOException;
import java.net.http.HttpRequest;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** An erased event is to Redis clients what a deleted entry is in Redis 7.0. */
@Timeout(Waiting.TEST_DEADLINE_S)
class RespErasedIT {
    private static final int PORT = TestJvms.freePort();

    @RegisterExtension
    static final RunningServer SERVER = new RunningServer(Map.of(
            "TIDEMARK_RESP_PORT", Integer.toString(PORT),
            "TIDEMARK_RESP_WRITE", "true",
            "TIDEMARK_RESP_XDEL", "ignore"));

    @TempDir
    Path dir;

    private RedisProcess redis;
    private RespSocket ours;
    private RespSocket theirs;

    @BeforeEach
    void connect() throws IOException {
        redis = RedisProcess.start(RedisBinary.find("", dir, false), "--appendonly", "no", "--hz", "100");
        ours = new RespSocket(PORT);
        theirs = new RespSocket(redis.port());
    }

    @AfterEach
    void close() throws IOException {
        redis.close();
        ours.close();
        theirs.close();
    }

    static void erase(Api api, String stream, String entryId) {
        String[] parts = entryId.split("-", -1);
        EventId id = EventId.of(new Position(Long.parseLong(parts[0]), Long.parseLong(parts[1])));
        Api.Answer erased =
                api.send(api.request(Api.stream(stream) + "/events/" + id).DELETE());
        assertEquals(200, erased.status(), erased::text);
    }

    private void eraseInBoth(String stream, List<String> ids) throws IOException {
        for (String id : ids) {
            erase(SERVER.api(), stream, id);
            assertEquals(":1\r\n", theirs.ask("XDEL", stream, id));
        }
    }

    private List<String> addToBoth(String stream, int count, String value) throws IOException {
        List<String> ids = new ArrayList<>();
        while (ids.size() < count) {
            int batch = Math.min(100, count - ids.size());
            ours.sendLines(IntStream.range(0, batch)
                    .mapToObj(n -> "XADD " + stream + " * n " + value)
                    .toArray(String[]::new));
            for (int n = 0; n < batch; n++) {
                ids.add(ids(ours.reply()).get(0));
                theirs.ask("XADD", stream, ids.get(ids.size() - 1), "n", value);
            }
        }
        return ids;
    }

    private void assertSame(String... lines) throws IOException {
        for (String line : lines) {
            assertEquals(theirs.line(line), ours.line(line), line);
        }
    }

    @Test
    void theLengthOfACollectionIsTheNumberOfItsEntries() throws IOException {
        assertEquals(
                201, SERVER.api().put("copies", "{\"collect\":\"copied/\"}").status());
        List<String> originals = addToBoth("copied/1", 3, "secret");
        assertEquals(3, SERVER.api().events(Api.stream("copies") + "/events").size());
        List<String> copies = ids(ours.line("XRANGE copies - +"));

        erase(SERVER.api(), "copied/1", originals.get(0));
        erase(SERVER.api(), "copies", copies.get(1));

        assertEquals(":2\r\n", ours.line("XLEN copies"));
        assertEquals(List.of(copies.get(0), copies.get(2)), ids(ours.line("XRANGE copies - +")));
        assertFalse(ours.line("XRANGE copies - + COUNT 1").contains("secret"));
    }

    @Test
    @Nightly
    void randomSequencesGetTheRepliesOfARedisAfterXdel() throws IOException {
        int sequences = Integer.getInteger("tidemark.sequences", 30);
        int commands = 0;
        for (int i = 0; i < sequences; i++) {
            commands += new RandomSequence(Seed.value() + i, 0, ours, theirs)
                    .erasingWith((stream, id) -> erase(SERVER.api(), stream, id))
                    .run();
        }
        System.out.println(
                sequences + " sequences from seed " + Seed.value() + ", " + commands + " commands: no difference");
    }

    /** The entries are more than a reply keeps, so ranges are read twice. */
    @Test
    @Nightly
    void longRunsOfBlanksCountForNothing() throws IOException {
        int run = Integer.getInteger("tidemark.blanks", 100);
        List<String> ids = addToBoth("runs", 3 * run + 600, "x".repeat(2_000));
        assertSame("XGROUP CREATE runs held 0", "XREADGROUP GROUP held a COUNT " + (run + 2) + " STREAMS runs >");
        assertSame("XGROUP CREATE runs fresh 0");
        eraseInBoth("runs", ids.subList(0, run));
        eraseInBoth("runs", ids.subList(run + 400, 2 * run + 400));
        eraseInBoth("runs", ids.subList(2 * run + 600, ids.size()));
        for (String protocol : List.of("2", "3")) {
            ours.ask("HELLO", protocol);
            theirs.ask("HELLO", protocol);
            for (String count : List.of("", " COUNT 1", " COUNT 200", " COUNT 400", " COUNT 401", " COUNT 601")) {
                assertSame(
                        "XRANGE runs - +" + count,
                        "XREVRANGE runs + -" + count,
                        "XREAD" + count + " STREAMS runs 0",
                        "XREAD" + count + " STREAMS runs " + ids.get(run + 399),
                        "XREAD" + count + " STREAMS runs " + ids.get(2 * run + 599),
                        "XREADGROUP GROUP held a" + count + " STREAMS runs 0");
            }
            assertSame("XLEN runs", "XRANGE runs - " + ids.get(run - 1));
            assertEquals(200, SERVER.api().fold("runs").status());
        }
        assertSame(
                "XREADGROUP GROUP fresh a COUNT 401 STREAMS runs >",
                "XREADGROUP GROUP fresh a STREAMS runs >",
                "XREADGROUP GROUP fresh a STREAMS runs >",
                "XAUTOCLAIM runs held b 3600000 0 COUNT 7",
                "XPENDING runs held",
                "XAUTOCLAIM runs held b 0 0 COUNT 10000",
                "XPENDING runs held");
    }

    @Test
    @Smoke
    void aBlockedReadWaitsOnAfterBlanks() throws IOException {
        List<String> ids = addToBoth("waits", 3, "1");
        assertSame("XGROUP CREATE waits g " + ids.get(0));
        eraseInBoth("waits", ids.subList(1, 3));
        List<String> reads =
                List.of("XREAD BLOCK 0 STREAMS waits " + ids.get(0), "XREADGROUP GROUP g a BLOCK 0 STREAMS waits >");
        try (RespSocket plain = new RespSocket(PORT);
                RespSocket worker = new RespSocket(PORT)) {
            plain.sendLines(reads.get(0));
            worker.sendLines(reads.get(1));
            ours.awaitBlocked(2);
            addToBoth("waits", 1, "2");
            assertEquals(theirs.line(reads.get(0)), plain.reply());
            assertEquals(theirs.line(reads.get(1)), worker.reply());
        }
    }

    @Test
    void anImportedBlankIsADeletedEntry() throws IOException {
        ours.line("XADD copy 1710000000000-0 n 1");
        theirs.line("XADD copy 1710000000000-0 n 1");
        String blank = "{\"id\":\"" + EventId.of(new Position(1_710_000_000_001L, 0))
                + "\",\"content_type\":\"application/vnd.tidemark.erased+json\",\"data\":{\"erased\":true}}";
        Api.Answer imported = SERVER.api()
                .append("copy", "application/vnd.tidemark.events+ndjson", blank.getBytes(StandardCharsets.UTF_8));
        assertEquals(201, imported.status(), imported::text);
        assertSame(
                "XRANGE copy - +",
                "XREVRANGE copy + - COUNT 1",
                "XREAD STREAMS copy 1710000000000-0",
                "XGROUP CREATE copy g 0",
                "XREADGROUP GROUP g a STREAMS copy >",
                "XCLAIM copy g a 0 1710000000001-0 FORCE");
        assertEquals(":1\r\n", ours.line("XLEN copy"));
        String info = ours.line("XINFO STREAM copy");
        assertTrue(info.contains("length\r\n:1\r\n"), info);
        assertTrue(info.contains("last-generated-id\r\n$15\r\n1710000000001-0"), info);
    }

    @Test
    void anErasedJobThatAClaimDropsIsNoLoss() throws IOException {
        List<String> ids = addToBoth("jobs", 2, "1");
        assertSame("XGROUP CREATE jobs g 0", "XREADGROUP GROUP g a STREAMS jobs >");
        eraseInBoth("jobs", ids.subList(0, 1));
        assertEquals(ids.subList(1, 2), ids(ours.line("XREADGROUP GROUP g b CLAIM 0 STREAMS jobs >")));
        String group = SERVER.api().get(Api.stream("jobs") + "/groups/g").text();
        assertTrue(group.contains("\"pending\":1,") && group.contains("\"missed\":0"), group);
    }

    @Test
    void anIgnoredXdelCountsAsRedisDoesAndKeepsTheEntries() throws IOException {
        List<String> ids = addToBoth("kept", 4, "1");
        eraseInBoth("kept", ids.subList(3, 4));
        assertSame(
                "XGROUP CREATE kept g 0",
                "XREADGROUP GROUP g a STREAMS kept >",
                "XDEL kept " + ids.get(0) + " " + ids.get(0) + " 5 0-0 " + ids.get(1) + " " + ids.get(3),
                "XDEL absent 1-1",
                "XDEL absent x",
                "XDEL kept x",
                "XDEL kept",
                "MULTI",
                "XACK kept g " + ids.get(2),
                "XDEL kept " + ids.get(2),
                "EXEC");
        assertEquals(ids.subList(0, 3), ids(ours.line("XRANGE kept - +")));
    }

    /** Gives a stream and its group {@code g} two entries, a gap, and a third entry. Returns the entries' ids. */
    private List<String> addAroundAGap(String stream) throws IOException {
        List<String> ids = addToBoth(stream, 2, "before");
        assertEquals("+OK\r\n", ours.line("XGROUP CREATE " + stream + " g 0"));
        Api api = SERVER.api();
        HttpRequest.Builder gap = api.request(Api.stream(stream) + "/gap");
        assertEquals(
                204, api.send(gap.POST(HttpRequest.BodyPublishers.noBody())).status());
        ids.addAll(addToBoth(stream, 1, "after"));
        return ids;
    }

    private void assertGap(String line) throws IOException {
        // Another connection, as from a pool.
        try (RespSocket other = new RespSocket(PORT)) {
            String reply = other.line(line);
            assertTrue(reply.startsWith("-GAP "), reply);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"COUNT 10", "NOACK", "BLOCK 0", "CLAIM 60000"})
    void aGroupsReplyEndsBeforeAGapWhichIsReportedOnce(String option) throws IOException {
        String stream = "gap-" + option.split(" ", -1)[0];
        List<String> ids = addAroundAGap(stream);
        String read = "XREADGROUP GROUP g c " + option + " STREAMS " + stream + " >";
        assertEquals(ids.subList(0, 2), ids(ours.line(read)));
        assertGap(read);
        assertEquals(ids.subList(2, 3), ids(ours.line(read)));
    }

    /** Deletes a stream with an unread entry, and creates it again. Returns a read from before that entry. */
    static String readOfAReplacedStream(RespSocket client, String stream) throws IOException {
        String first = ids(client.line("XADD " + stream + " * n read")).get(0);
        String read = "XREAD STREAMS " + stream + " " + first;
        String unread = ids(client.line("XADD " + stream + " * n unread")).get(0);
        // No stream of that name was deleted, so any old id is a mere time.
        assertEquals(List.of(first, unread), ids(client.line("XREAD STREAMS " + stream + " 1750000000000")));
        client.line("DEL " + stream);
        List<String> fresh = ids(client.line("XADD " + stream + " * n new"));

        String gap = client.line(read);
        assertTrue(gap.startsWith("-GAP entries are missing behind " + first), gap);
        String resumed = gap.strip().replaceFirst(".*go on after ", "");
        assertEquals(fresh, ids(client.line("XREAD STREAMS " + stream + " " + resumed)));
        assertEquals(fresh, ids(client.line("XREAD STREAMS " + stream + " 0")));
        assertEquals(fresh, ids(client.line("XRANGE " + stream + " " + first + " +")));
        assertEquals(gap, client.line("XRANGE " + stream + " (" + first + " +"));
        return read;
    }

    @Test
    void aReaderOfADeletedStreamGetsAGapInTheNextOneOfItsName() throws IOException {
        String read = readOfAReplacedStream(ours, "replaced");
        SERVER.killAndRestart();
        assertGap(read);
    }

    @Test
    void aReaderContinuesInACopyWithTheSameIds() throws IOException {
        List<String> ids = List.of("1750000000001-0", "1750000000002-0");
        for (int copy = 0; copy < 2; copy++) {
            ours.line("DEL copied");
            for (String id : ids) {
                assertEquals(List.of(id), ids(ours.line("XADD copied " + id + " n 1")));
            }
        }
        assertEquals(ids.subList(1, 2), ids(ours.line("XREAD STREAMS copied " + ids.get(0))));
    }

    @Test
    void aGroupLearnsThatItsUnreadEntriesWereErased() throws IOException {
        addToBoth("unread", 3, "v");
        ours.line("XGROUP CREATE unread g 0");
        Api api = SERVER.api();
        api.send(api.request(Api.stream("unread") + "/events?to=2999-01-01").DELETE());
        assertGap("XREADGROUP GROUP g c STREAMS unread >");
        assertEquals("*-1\r\n", ours.line("XREADGROUP GROUP g c STREAMS unread >"));
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "NOACK "})
    void aGapOfOneKeyLosesNoEntryOfAnother(String noAck) throws IOException {
        String whole = "whole" + noAck.strip();
        String holed = "holed" + noAck.strip();
        List<String> wanted = addAroundAGap(holed);
        ours.line("XGROUP CREATE " + whole + " g 0 MKSTREAM");
        String read = "XREADGROUP GROUP g c " + noAck + "STREAMS " + whole + " " + holed + " > >";
        List<String> got = new ArrayList<>(ids(ours.line(read)));
        wanted.addAll(addToBoth(whole, 2, "v"));
        int gaps = 0;
        for (String reply = ours.line(read); !reply.equals("*-1\r\n"); reply = ours.line(read)) {
            gaps += reply.startsWith("-GAP ") ? 1 : 0;
            got.addAll(reply.startsWith("-") ? List.of() : ids(reply));
        }
        assertEquals(1, gaps);
        assertEquals(wanted.stream().sorted().toList(), got.stream().sorted().toList());
    }
}
