package dev.tidemark.resp;

import static dev.tidemark.resp.RespSocket.ids;
import static dev.tidemark.resp.RespSocket.request;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.event.chunk.Slice;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.Problem;
import dev.tidemark.group.Claimed;
import dev.tidemark.group.Taken;
import dev.tidemark.http.FakeStream;
import dev.tidemark.read.ReadPage;
import dev.tidemark.read.Reads;
import dev.tidemark.resp.ScriptedPort.Call;
import dev.tidemark.runtime.MemoryUse;
import dev.tidemark.support.Waiting;
import io.vertx.core.Future;
import java.io.IOException;
import java.net.SocketTimeoutException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A Redis client's connection when a reply fails, when either side ends, and when memory is short. */
@Timeout(Waiting.TEST_DEADLINE_S)
class RespConnectionIT {
    private static final String PONG = "+PONG\r\n";
    private static final String QUEUED = "+QUEUED\r\n";
    private static final String NO_ROOM =
            "-TRYAGAIN large requests take all the memory that there is for them; nothing was stored\r\n";
    private static final List<String> FIRST_ID = List.of(FakeStream.position(0).entryId());

    private final ScriptedPort port = new ScriptedPort();
    private final FakeStream events = new FakeStream("a", 1);
    private RespSocket client;

    @BeforeEach
    void connect() throws Exception {
        client = port.start();
    }

    @AfterEach
    void close() throws Exception {
        port.close();
    }

    /** Appends an event of about this size. */
    private List<Slice> event(int bytes) {
        return events.with("1".repeat(bytes)).last(1);
    }

    private Taken taken(List<Slice> found) {
        return new Taken(events.id.generation(), found, List.of(), List.of(), false, false);
    }

    private static String add(int bytes) {
        return request("XADD", "a", "*", "n", "x".repeat(bytes));
    }

    private static void await(Callable<Boolean> state) {
        Waiting.await().pollInterval(Duration.ofMillis(5)).until(state);
    }

    /** Sends the beginning of a request, and waits until the port has counted it. */
    private void begin(RespSocket writer, String request, int bytes) throws IOException {
        long before = port.bodies.held();
        writer.send(request.substring(0, bytes));
        await(() -> port.bodies.held() >= before + bytes - 100);
    }

    private void assertReplyIsCut() {
        IOException end = assertThrows(IOException.class, client::reply);
        assertFalse(end instanceof SocketTimeoutException, "the connection is still open");
    }

    // ---- replies that fail

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aReplyThatFailsHalfwayCutsTheConnectionAndNothingMoreRuns(boolean inTransaction) throws Exception {
        if (inTransaction) {
            assertEquals(
                    "+OK\r\n" + QUEUED + QUEUED,
                    client.line("MULTI") + client.line("XRANGE a - +") + client.line("XADD a * n 1"));
            client.sendLines("EXEC");
        } else {
            client.sendLines("XRANGE a - +", "XADD a * n 1");
        }
        // The second page is too large to keep, so the port reads it again after it has sent the first.
        Iterator<ReadPage> pages = Stream.of(false, true)
                .map(last -> new ReadPage(event(300_000), List.of(), events.cursor(0), last, last, true))
                .toList()
                .iterator();
        Reads.Scan scan = (eventsMax, bytesMax) -> Future.succeededFuture(pages.next());
        port.next("scan").result().complete(scan);

        port.next("scan").result().fail(Problem.overloaded("why"));

        assertReplyIsCut();
        assertEquals(PONG, port.connect().line("PING"));
        port.assertNoCall();
    }

    @ParameterizedTest
    @CsvSource({
        "XRANGE a - +, scan, -ERR",
        "XREADGROUP GROUP g c STREAMS a 0, claim, -ERR",
        "XADD a * n 1, store, -ERR the entry may have been stored:"
    })
    void anUnexpectedFailureShowsNoDetailAndKeepsTheConnection(String command, String call, String error)
            throws Exception {
        client.sendLines(command, "PING");

        port.next(call).result().fail(new IllegalStateException("a detail"));

        assertEquals(error + " internal error; the server's log has the cause\r\n", client.reply());
        assertEquals(PONG, client.reply());
    }

    // ---- the end

    @Test
    void aClientThatSendsNothingMoreGetsAllItsReplies() throws Exception {
        client.sendLines("XADD a * n 1", "XADD b * n 1");
        client.sendsNothingMore();

        for (int i = 0; i < 2; i++) {
            Call store = port.next("store");
            assertEquals(PONG, port.connect().line("PING"));
            store.storeFrom(0);
            assertEquals(FIRST_ID, ids(client.reply()));
        }
        assertTrue(client.isClosedByServer());
    }

    @ParameterizedTest
    @CsvSource({"client, true", "client, false", "server, true", "server, false"})
    void aReadStopsWaitingWhenEitherSideEnds(String ending, boolean waitsAlready) throws Exception {
        client.sendLines("XREADGROUP GROUP g c BLOCK 0 STREAMS a >");
        Call first = port.next("take");
        if (waitsAlready) {
            first.result().complete(taken(List.of()));
            port.next("take");
        }

        if (ending.equals("client")) {
            client.sendsNothingMore();
            assertEquals(PONG, port.connect().line("PING"));
        } else {
            port.beginStop();
        }
        if (!waitsAlready) {
            first.result().complete(taken(List.of()));
        }

        assertTrue(client.isClosedByServer());
        if (waitsAlready) {
            assertEquals(
                    first.take().ticket(), port.next("withdraw").arguments().get(2));
        }
    }

    @Test
    void aFullPortRefusesANewClientRatherThanCutARunningAppend() throws Exception {
        List<RespSocket> writers = new ArrayList<>();
        List<Call> stores = new ArrayList<>();
        for (int i = 0; i < ScriptedPort.CONNECTIONS_MAX; i++) {
            writers.add(i == 0 ? client : port.connect());
            writers.get(i).sendLines("XADD a * n 1");
            stores.add(port.next("store"));
        }

        assertEquals("-ERR max number of clients reached\r\n", port.connect().reply());

        stores.forEach(store -> store.storeFrom(0));
        for (RespSocket writer : writers) {
            assertEquals(FIRST_ID, ids(writer.reply()));
        }
    }

    @Test
    void aClientThatStopsReadingIsCutOffAndItsReplyIsFreed() throws Exception {
        List<Slice> large =
                Stream.generate(() -> event(250_000).get(0)).limit(64).toList();
        client.sendLines("XREADGROUP GROUP g c STREAMS a 0");
        port.next("claim").result().complete(new Claimed(large, List.of(), Position.ZERO));
        await(() -> port.memory.bytes(MemoryUse.RESPONSES) > 0);

        await(() -> {
            port.pass(60_000);
            return port.memory.bytes(MemoryUse.RESPONSES) == 0;
        });

        assertReplyIsCut();
    }

    // ---- memory

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aLargeRequestWithoutRoomIsRefusedAndTheRunningOneIsStored(boolean isComplete) throws Exception {
        client.send(add(30_000));
        Call running = port.next("store");
        RespSocket late = port.connect();
        int room = (int) (ScriptedPort.BODIES_BYTES_MAX - port.bodies.held());
        String request = add(room + 100);
        begin(late, request, room - 1_000);

        late.send(request.substring(room - 1_000, request.length() - (isComplete ? 0 : 10)));

        assertEquals(NO_ROOM, late.reply());
        assertTrue(late.isClosedByServer());
        running.storeFrom(0);
        assertEquals(FIRST_ID, ids(client.reply()));
        port.assertNoCall();
        await(() -> port.bodies.held() == 0);
    }

    @Test
    void aStalledLargeRequestLosesItsMemoryToAnotherWriter() throws Exception {
        begin(client, add(90_000), 80_000);
        port.pass(5_000);

        RespSocket other = port.connect();
        other.send(add(80_000));

        assertEquals(NO_ROOM, client.reply());
        assertTrue(client.isClosedByServer());
        port.next("store").storeFrom(0);
        assertEquals(FIRST_ID, ids(other.reply()));
        await(() -> port.bodies.held() == 0);
    }

    @Test
    void onlyALargeTransactionThatHasBeenSilentForLongLosesItsMemoryToOthers() throws Exception {
        RespSocket small = port.connect();
        RespSocket recent = port.connect();
        // A reply to the next client shows that the port has noted the time of the one before.
        assertEquals("+OK\r\n" + QUEUED, client.line("MULTI") + client.ask("ECHO", "x".repeat(20_000)));
        assertEquals("+OK\r\n" + QUEUED, small.line("MULTI") + small.line("PING"));
        assertEquals(PONG, recent.line("PING"));
        port.pass(1);
        assertEquals("+OK\r\n" + QUEUED, recent.line("MULTI") + recent.ask("ECHO", "x".repeat(20_000)));
        port.pass(9_999);

        var unused = port.memory.refusal(MemoryUse.COMMANDS);

        assertTrue(client.reply().startsWith("-TRYAGAIN other clients need the memory"));
        assertTrue(client.isClosedByServer());
        assertEquals("*1\r\n" + PONG, small.line("EXEC"));
        assertTrue(recent.line("EXEC").startsWith("*1\r\n$20000"));
        await(() -> port.memory.bytes(MemoryUse.COMMANDS) == 0);
    }

    @Test
    void largeEntriesWithoutRoomAreWithdrawnAndSmallOnesDelivered() throws Exception {
        port.memory.lease(MemoryUse.RESPONSES).hold(port.memory.bytesMax() + 1);

        client.sendLines("XREADGROUP GROUP g c STREAMS a >");
        port.next("take").result().complete(taken(event(10)));
        assertEquals(FIRST_ID, ids(client.reply()));

        client.sendLines("XREADGROUP GROUP g c STREAMS a >");
        Call take = port.next("take");
        take.result().complete(taken(event(100_000)));
        assertTrue(client.reply().startsWith("-TRYAGAIN the memory for clients"));
        assertEquals(take.take().ticket(), port.next("withdraw").arguments().get(2));
    }

    @ParameterizedTest
    @CsvSource({"10000, 1", "69, 60000"})
    void aTransactionBeyondItsLimitsRunsNothing(int fitting, int bytes) throws Exception {
        String echo = request("ECHO", "x".repeat(bytes));
        assertEquals("+OK\r\n", client.line("MULTI"));
        for (int sent = 0; sent < fitting; sent += 1_000) {
            int count = Math.min(1_000, fitting - sent);
            client.send(echo.repeat(count));
            for (int i = 0; i < count; i++) {
                assertEquals(QUEUED, client.reply());
            }
        }

        client.send(add(bytes));

        assertTrue(client.reply().startsWith("-ERR a transaction may have 10000 commands and 4 MiB"));
        assertTrue(client.line("EXEC").startsWith("-EXECABORT"));
        port.assertNoCall();
        await(() -> port.memory.bytes(MemoryUse.COMMANDS) == 0);
    }
}
