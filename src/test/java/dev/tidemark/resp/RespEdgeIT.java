package dev.tidemark.resp;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.access.AccessControl;
import dev.tidemark.access.Rights;
import dev.tidemark.edge.ClientLimits;
import dev.tidemark.edge.ConnectionMemory;
import dev.tidemark.edge.Connections;
import dev.tidemark.edge.FilterLimit;
import dev.tidemark.edge.RefusalLog;
import dev.tidemark.event.chunk.Slice;
import dev.tidemark.event.id.Cursor;
import dev.tidemark.event.id.Gap;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.Problem;
import dev.tidemark.http.FakeStream;
import dev.tidemark.ingest.BodyMemory;
import dev.tidemark.keeper.FixedStream;
import dev.tidemark.read.PositionRange;
import dev.tidemark.read.ReadPage;
import dev.tidemark.read.Reads;
import dev.tidemark.resp.command.CommandOptions;
import dev.tidemark.resp.command.PortWarnings;
import dev.tidemark.resp.command.ScanCursors;
import dev.tidemark.runtime.ClientMemory;
import dev.tidemark.runtime.Clock;
import dev.tidemark.runtime.MemoryUse;
import dev.tidemark.runtime.VertxLoops;
import dev.tidemark.stream.Streams;
import dev.tidemark.support.EditedToken;
import dev.tidemark.support.Waiting;
import dev.tidemark.support.build.TestJvms;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The port over a stream of 10 entries that lacks the fourth to the sixth. */
class RespEdgeIT {
    private static final Gap GAP = new Gap(FakeStream.position(2), FakeStream.position(5), Gap.Reason.LOST, 3);
    private static final Pattern NUMBER = Pattern.compile("\"n\":(\\d+)");

    private final Vertx vertx = Vertx.vertx();
    private final FakeStream events = new FakeStream("orders", 1).withNumbers(10, 10);
    private final FixedStream stream = new FixedStream(events.id, Map.of());

    private final int port = TestJvms.freePort();
    private ClientMemory clientMemory = ClientMemory.unlimited();
    private AccessControl access = new AccessControl(null, null, vertx, Clock.system());
    private volatile Problem.Kind fault = Problem.Kind.UNAVAILABLE;
    private volatile boolean hasOtherMembers;

    /** While true, the test completes each page, which it finds in {@link #heldPages}. */
    private volatile boolean holdsPages;

    private final BlockingQueue<Promise<ReadPage>> heldPages = new LinkedBlockingQueue<>();

    /** Number of the next reads that meet a fault. */
    private final AtomicInteger faults = new AtomicInteger();

    @AfterEach
    void close() throws Exception {
        vertx.close().toCompletionStage().toCompletableFuture().get(Waiting.DEADLINE_S, TimeUnit.SECONDS);
    }

    private static String id(int number) {
        return FakeStream.position(number - 1).entryId();
    }

    private ReadPage page(PositionRange range) {
        List<Slice> all = Slice.through(Slice.after(events.last(10), range.after()), range.through());
        List<Slice> there = Stream.concat(Slice.through(all, GAP.from()).stream(), Slice.after(all, GAP.to()).stream())
                .toList();
        List<Gap> gaps = GAP.within(range.after(), range.through()).stream().toList();
        return new ReadPage(there, gaps, new Cursor(stream.id().generation(), Position.ZERO), true, true, true);
    }

    /** The gap in a page of its own, and then the events of other members, one in a page. */
    private List<ReadPage> pagesOfMembers(PositionRange range) {
        Cursor cursor = new Cursor(stream.id().generation(), Position.ZERO);
        List<ReadPage> pages = new ArrayList<>();
        pages.add(new ReadPage(
                List.of(),
                GAP.of(1).within(range.after(), range.through()).stream().toList(),
                cursor,
                false,
                false,
                true));
        for (int i = 0; i < 10; i++) {
            Position id = FakeStream.position(i);
            if (i != 5 && id.isAfter(range.after())) {
                pages.add(new ReadPage(
                        Slice.through(Slice.after(events.last(10), id.previous()), id),
                        List.of(),
                        cursor,
                        i == 9,
                        i == 9,
                        true));
            }
        }
        return pages;
    }

    private Object answer(String method, Object[] arguments) {
        return switch (method) {
            case "find" -> arguments[0].equals(stream.name()) ? stream : null;
            case "list" -> List.of(stream);
            case "replacedThrough" -> Position.ZERO;
            case "scan" -> {
                if (faults.getAndDecrement() > 0) {
                    yield Future.failedFuture(new Problem(fault, "away"));
                }
                if (holdsPages) {
                    yield Future.succeededFuture((Reads.Scan) (eventsMax, bytesMax) -> Future.future(heldPages::add));
                }
                PositionRange range = (PositionRange) arguments[1];
                Iterator<ReadPage> pages = (hasOtherMembers ? pagesOfMembers(range) : List.of(page(range))).iterator();
                Reads.Scan scan = (eventsMax, bytesMax) -> Future.succeededFuture(pages.next());
                yield Future.succeededFuture(scan);
            }
            default -> throw new UnsupportedOperationException(method);
        };
    }

    private <T> T fake(Class<T> type) {
        return type.cast(Proxy.newProxyInstance(
                type.getClassLoader(),
                new Class<?>[] {type},
                (proxy, method, arguments) -> answer(method.getName(), arguments)));
    }

    private RespSocket connect(int entriesMax, CommandOptions.OnGap onGap) throws Exception {
        Clock clock = Clock.system();
        ConnectionMemory memory = new ConnectionMemory(64 << 20, () -> Long.MAX_VALUE, clientMemory, clock);
        RespEdge edge = new RespEdge(
                new RespEdge.Parts(
                        fake(Reads.class),
                        new ServerKeyspace(fake(Streams.class), fake(Reads.class)),
                        null,
                        new BodyMemory(0, clock),
                        access,
                        new Connections(10, memory, new RefusalLog(Clock.system(), (ms, task) -> {})),
                        new ClientLimits(100, ClientLimits.NONE, new FilterLimit(FilterLimit.DEFAULT), clock),
                        new ScanCursors(0),
                        new AtomicInteger(),
                        new PortWarnings(clock),
                        new VertxLoops(vertx),
                        clock),
                new RespOptions(
                        "127.0.0.1",
                        port,
                        new CommandOptions(entriesMax, onGap, CommandOptions.OnExpire.REFUSE, false),
                        null,
                        20_000,
                        1_000));
        vertx.deployVerticle(edge).toCompletionStage().toCompletableFuture().get(Waiting.DEADLINE_S, TimeUnit.SECONDS);
        return new RespSocket(port);
    }

    /** Numbers of the entries in a reply. */
    private static List<Integer> numbers(String reply) {
        return NUMBER.matcher(reply)
                .results()
                .map(found -> Integer.valueOf(found.group(1)))
                .toList();
    }

    @Test
    void anAnswerEndsBeforeAGapAndTheNextReadIsToldWhereToGoOn() throws Exception {
        try (RespSocket client = connect(100, CommandOptions.OnGap.ERROR)) {
            assertEquals(List.of(1, 2, 3), numbers(client.line("XREAD STREAMS orders 0")));
            String gap = "-GAP 3 entries are missing behind " + id(3) + "; go on after " + id(6) + "\r\n";
            assertEquals(gap, client.ask("XRANGE", "orders", "(" + id(3), "+"));
            assertEquals(gap, client.ask("XREAD", "BLOCK", "0", "STREAMS", "orders", id(3)));
            assertEquals(List.of(7, 8, 9, 10), numbers(client.ask("XREAD", "STREAMS", "orders", id(6))));
            assertEquals(
                    "-GAP 3 entries are missing up to " + id(6) + "; go on at " + id(3) + "\r\n",
                    client.ask("XREVRANGE", "orders", "(" + id(7), "-"));
            assertEquals(
                    "-GAP entries are missing behind " + id(3) + "; go on after " + id(5) + "\r\n",
                    client.ask("XRANGE", "orders", "(" + id(3), id(5)));
        }
    }

    @ParameterizedTest
    @CsvSource({"XRANGE orders - +, 3", "XREVRANGE orders + -, 4"})
    void aRangeThatAGapWouldCutShortFails(String range, int before) throws Exception {
        try (RespSocket client = connect(100, CommandOptions.OnGap.ERROR)) {
            String gap =
                    "-GAP 3 entries are missing in this range; first read up to the gap with COUNT " + before + "\r\n";
            assertEquals(gap, client.line(range));
            assertEquals(gap, client.line(range + " COUNT " + (before + 1)));
            assertEquals(
                    before == 3 ? List.of(1, 2, 3) : List.of(10, 9, 8, 7),
                    numbers(client.line(range + " COUNT " + before)));
            assertEquals(List.of(1, 2, 3), numbers(client.line("XRANGE orders - " + id(3))));
        }
    }

    @Test
    void theEventsOfOtherMembersWithinAGapComeBeforeItsError() throws Exception {
        hasOtherMembers = true;
        try (RespSocket client = connect(100, CommandOptions.OnGap.ERROR)) {
            assertTrue(client.ask("XRANGE", "orders", "(" + id(3), "+").endsWith("with COUNT 2\r\n"));
            assertEquals(List.of(4, 5), numbers(client.ask("XRANGE", "orders", "(" + id(3), "+", "COUNT", "2")));
            assertEquals(
                    "-GAP entries are missing behind " + id(5) + "; go on after " + id(6) + "\r\n",
                    client.ask("XRANGE", "orders", "(" + id(5), "+"));
            assertEquals(List.of(7, 8, 9, 10), numbers(client.ask("XRANGE", "orders", "(" + id(6), "+")));
        }
    }

    @Test
    void gapsArePassedIfTheOperatorWantsThat() throws Exception {
        try (RespSocket client = connect(100, CommandOptions.OnGap.CONTINUE)) {
            assertEquals(List.of(1, 2, 3, 7, 8, 9, 10), numbers(client.ask("XRANGE", "orders", "-", "+")));
        }
    }

    @Test
    void anAnswerWithoutCountIsWholeOrAnError() throws Exception {
        try (RespSocket client = connect(6, CommandOptions.OnGap.CONTINUE)) {
            assertTrue(client.ask("XRANGE", "orders", "-", "+")
                    .startsWith("-ERR there are more than 6 entries; use COUNT"));
            assertEquals(List.of(1, 2, 3, 7, 8, 9), numbers(client.ask("XRANGE", "orders", "-", id(9))));
        }
    }

    @Test
    void aGapThatIsReportedOnceIsPassedOnlyByTheSameRead() throws Exception {
        try (RespSocket client = connect(100, CommandOptions.OnGap.ONCE)) {
            for (String read : List.of("XREAD STREAMS orders " + id(3), "XREVRANGE orders (" + id(7) + " -")) {
                assertTrue(client.line(read).startsWith("-GAP"));
                assertEquals(
                        read.startsWith("XREAD") ? List.of(7, 8, 9, 10) : List.of(3, 2, 1), numbers(client.line(read)));
            }
            assertTrue(client.line("XRANGE orders - +").startsWith("-GAP"));
            assertEquals(List.of(1, 2, 3, 7, 8, 9, 10), numbers(client.line("XRANGE orders - +")));
        }
    }

    @Test
    void aPassingFaultIsAnErrorOnlyWithoutBlock() throws Exception {
        try (RespSocket client = connect(100, CommandOptions.OnGap.ERROR)) {
            faults.set(Integer.MAX_VALUE);
            assertEquals("-TRYAGAIN away\r\n", client.line("XREAD STREAMS orders 0"));
            assertEquals("*-1\r\n", client.line("XREAD BLOCK 20 STREAMS orders 0"));
            faults.set(2);
            assertEquals(List.of(1, 2, 3), numbers(client.line("XREAD BLOCK 0 STREAMS orders 0")));
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"orders 0", "absent orders 0 0"})
    void aWaitingReadRetriesUntilAFaultHasPassed(String streams) throws Exception {
        try (RespSocket client = connect(100, CommandOptions.OnGap.ERROR)) {
            faults.set(5);
            assertEquals(List.of(1, 2, 3), numbers(client.line("XREAD BLOCK 0 STREAMS " + streams)));
        }
    }

    @Test
    void aWaitingReadGetsEntriesThatComeDuringItsLastPoll() throws Exception {
        ReadPage empty = new ReadPage(
                List.of(), List.of(), new Cursor(stream.id().generation(), Position.ZERO), true, true, true);
        holdsPages = true;
        try (RespSocket client = connect(100, CommandOptions.OnGap.ERROR)) {
            client.sendLines("XREAD BLOCK 0 STREAMS orders 0");
            heldPages.poll(Waiting.DEADLINE_S, TimeUnit.SECONDS).complete(empty);
            // The read follows the stream now, and polls once more.
            Promise<ReadPage> overtaken = heldPages.poll(Waiting.DEADLINE_S, TimeUnit.SECONDS);

            holdsPages = false;
            stream.followers.forEach(Runnable::run);
            // The port's one event loop has handled the wake-up before it serves a new client.
            try (RespSocket other = new RespSocket(port)) {
                assertEquals("+PONG\r\n", other.ask("PING"));
            }
            overtaken.complete(empty);

            assertEquals(List.of(1, 2, 3), numbers(client.reply()));
        }
    }

    @Test
    void aLastingFaultEndsAWaitingRead() throws Exception {
        try (RespSocket client = connect(100, CommandOptions.OnGap.ERROR)) {
            fault = Problem.Kind.BAD_REQUEST;
            faults.set(1);
            assertEquals("-ERR away\r\n", client.line("XREAD BLOCK 0 STREAMS orders 0"));
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"orders a b", "a orders b", "a b orders"})
    void aWaitingReadGetsAStreamOnceItsTokenMayReadIt(String keys, @TempDir Path dir) throws Exception {
        EditedToken token = new EditedToken(dir, new Rights(List.of("others"), List.of(), false, false));
        access = token.access(vertx);
        try (RespSocket client = connect(100, CommandOptions.OnGap.ERROR);
                RespSocket observer = new RespSocket(port)) {
            assertEquals("+OK\r\n+OK\r\n", client.ask("AUTH", token.text) + observer.ask("AUTH", token.text));
            client.sendLines("XREAD BLOCK 0 STREAMS " + keys + " 0 0 0");
            observer.awaitBlocked(1);

            token.replacePrefix("others", "orders");

            assertEquals(List.of(1, 2, 3), numbers(client.reply()));
        }
    }

    /** The port takes ten connections. */
    @Test
    void aNewClientReplacesTheOneThatWasSilentLongestRatherThanOneThatWaits() throws Exception {
        List<RespSocket> clients = new ArrayList<>(List.of(connect(100, CommandOptions.OnGap.ERROR)));
        clients.get(0).sendLines("XREAD BLOCK 0 STREAMS absent 0");
        try {
            while (clients.size() <= 10) {
                clients.add(new RespSocket(port));
                assertEquals("+PONG\r\n", clients.get(clients.size() - 1).line("PING"));
                if (clients.size() == 2) {
                    clients.get(1).awaitBlocked(1);
                }
            }

            assertTrue(clients.get(1).isClosedByServer());
            assertEquals("+PONG\r\n", clients.get(2).line("PING"));
        } finally {
            for (RespSocket client : clients) {
                client.close();
            }
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aRequestOrATransactionBeyondTheMemoryIsRefused(boolean isTransaction) throws Exception {
        clientMemory = new ClientMemory(1 << 20, 1 << 10, new VertxLoops(vertx), Clock.system());
        int bytes = (int) clientMemory.quota(MemoryUse.COMMANDS);
        try (RespSocket client = connect(100, CommandOptions.OnGap.ERROR)) {
            String reply = isTransaction ? client.line("MULTI") : client.ask("ECHO", "x".repeat(bytes + 1));
            for (int queued = 0; reply.startsWith("+"); queued += 10_000) {
                assertTrue(queued <= bytes);
                reply = client.ask("ECHO", "x".repeat(10_000));
            }

            assertTrue(reply.startsWith("-TRYAGAIN"), reply);
        }
        Waiting.await().until(() -> clientMemory.bytes(MemoryUse.COMMANDS) == 0);
    }
}
