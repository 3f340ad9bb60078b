package dev.tidemark.resp;

import static dev.tidemark.resp.RespSocket.ids;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.event.chunk.Slice;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.Problem;
import dev.tidemark.group.Claimed;
import dev.tidemark.group.GroupId;
import dev.tidemark.group.PendingPage;
import dev.tidemark.group.Taken;
import dev.tidemark.http.FakeStream;
import dev.tidemark.ingest.ReadyEvents;
import dev.tidemark.resp.ScriptedPort.Call;
import dev.tidemark.support.EditedToken;
import dev.tidemark.support.Waiting;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The port over appends and groups whose calls the test answers. */
@Timeout(Waiting.TEST_DEADLINE_S)
class RespFaultsIT {
    private final Problem away = Problem.unavailable(Problem.Stored.UNKNOWN, "Redis is away");
    private final FakeStream events = new FakeStream("orders", 1).withNumbers(3, 3);
    private final ScriptedPort port = new ScriptedPort();
    private RespSocket client;

    @BeforeEach
    void connect() throws Exception {
        client = port.start();
    }

    @AfterEach
    void close() throws Exception {
        port.close();
    }

    private Call next(String method) throws InterruptedException {
        return port.next(method);
    }

    private Taken taken(int count) {
        return new Taken(
                events.id.generation(),
                count == 0 ? List.of() : events.last(count),
                List.of(),
                List.of(),
                false,
                false);
    }

    private static String id(int index) {
        return FakeStream.position(index).entryId();
    }

    // ---- XADD

    @Test
    void adjacentXaddsToOneKeyAreOneAppendUpToTheLimitOfBatches() throws Exception {
        client.sendLines(Stream.of("a", "a", "a", "a", "b", "b")
                .map(key -> "XADD " + key + " * n 1")
                .toArray(String[]::new));
        for (int size : List.of(3, 1, 2)) {
            Call store = next("store");
            assertEquals(size, store.append().events().size());
            store.storeFrom(0);
            for (int i = 0; i < size; i++) {
                assertEquals(List.of(id(i)), ids(client.reply()));
            }
        }
    }

    /** Each {@code +} stands for an ordinary entry, and {@code !} for the odd one. A space separates two appends. */
    @ParameterizedTest
    @ValueSource(strings = {"! ++", "+ ! +", "++ !", "! ! +", "+ ! !"})
    void anEntryWithAKeyOrAnIdOfItsOwnIsAppendedAlone(String appends) throws Exception {
        for (String odd : List.of("IDMP p 1 *", "IDMPAUTO p *", id(0))) {
            client.sendLines(appends.replace(" ", "")
                    .chars()
                    .mapToObj(sign -> "XADD a " + (sign == '!' ? odd : "*") + " n 1")
                    .toArray(String[]::new));
            int stored = 0;
            for (String entries : appends.split(" ", -1)) {
                Call store = next("store");
                ReadyEvents append = store.append();
                assertEquals(entries.length(), append.events().size(), odd);
                assertEquals(entries.equals("!") && odd.startsWith("IDMP"), append.key() != null, odd);
                assertEquals(
                        entries.equals("!") && !odd.startsWith("IDMP"),
                        append.events().get(0).importId() != null,
                        odd);
                store.storeFrom(stored);
                stored += entries.length();
            }
            assertEquals(List.of(id(0), id(1), id(2)), ids(client.reply() + client.reply() + client.reply()));
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1, 2})
    void aFailedAppendOfAPipelineFailsOnlyItsOwnEntry(int failing) throws Exception {
        client.sendLines("XADD a * n 0", "XADD a IDMP p 1 * n 1", "XADD a * n 2");
        for (int i = 0; i < 3; i++) {
            if (i == failing) {
                next("store").result().fail(Problem.overloaded("why"));
            } else {
                next("store").storeFrom(i);
            }
        }
        for (int i = 0; i < 3; i++) {
            String reply = client.reply();
            assertTrue(reply.contains(i == failing ? "-TRYAGAIN why" : id(i)), reply);
        }
    }

    @ParameterizedTest
    @CsvSource({
        "a *; b *, one key",
        "a *; a *; b *, one key",
        "a *; a *; a *; a *, limits.batch_events",
        "a 1764440000000-1; a *, an id of its own",
        "a *; a 1764440000000-1, an id of its own",
        "a IDMP p 1 *; a *, IDMP",
        "a *; a IDMP p 1 *, IDMP",
        "a *; a *; a IDMPAUTO p *, IDMP"
    })
    void aTransactionThatCannotBeOneAppendStoresNothing(String entries, String reason) throws Exception {
        client.line("MULTI");
        for (String entry : entries.split("; ", -1)) {
            client.line("XADD " + entry + " n 1");
        }

        String reply = client.line("EXEC");

        assertTrue(reply.startsWith("-EXECABORT") && reply.contains(reason), reply);
        port.assertNoCall();
    }

    @Test
    void aFailedAppendSaysWhetherItMayHaveBeenStoredAndIsNotRepeated() throws Exception {
        Map<Problem, String> errors = Map.of(
                Problem.unavailable(Problem.Stored.NO, "why"),
                "-TRYAGAIN why",
                Problem.overloaded("why"),
                "-TRYAGAIN why",
                Problem.unavailable(Problem.Stored.UNKNOWN, "why"),
                "-ERR the entry may have been stored: why",
                new Problem(Problem.Kind.INTERNAL, "why"),
                "-ERR the entry may have been stored: why",
                Problem.notFound("auto_create is off"),
                "-ERR auto_create is off",
                new Problem(Problem.Kind.CONFLICT, "adopted").with("stored", "no"),
                "-READONLY adopted");
        for (Map.Entry<Problem, String> error : errors.entrySet()) {
            client.sendLines("XADD a * n 1", "XADD a * n 2");
            next("store").result().fail(error.getKey());
            assertEquals((error.getValue() + "\r\n").repeat(2), client.reply() + client.reply());
            port.assertNoCall();
        }
    }

    @Test
    void aTransactionWhoseAppendFailsAcknowledgesNothing() throws Exception {
        client.sendLines("MULTI", "XACK a g 1-1", "XADD b * n 1", "PING", "XADD b * n 2", "EXEC");
        Call store = next("store");
        assertEquals(2, store.append().events().size());
        store.result().fail(Problem.overloaded("why"));
        for (int i = 0; i < 5; i++) {
            client.reply();
        }
        assertEquals(
                "*4|-ERR nothing was acknowledged, because an XADD of this transaction has failed|-TRYAGAIN why|+PONG|-TRYAGAIN why|",
                client.reply().replace("\r\n", "|"));
        port.assertNoCall();
    }

    @Test
    void aLimitOfBytesNeverHidesAnEntryThatATransactionHasStored() throws Exception {
        port.bytesPerSecond = 20_000;
        connect();
        client.sendLines("MULTI", "XADD a * n 1", "XREADGROUP GROUP g c STREAMS a >", "PING", "XADD a * n 2", "EXEC");
        next("store").result().complete(List.of(FakeStream.position(0), FakeStream.position(1)));
        next("take").result().fail(Problem.badRequest("x".repeat(1_000_000)));
        for (int i = 0; i < 5; i++) {
            client.reply();
        }
        String reply = client.reply();
        assertTrue(reply.contains("(limits.bytes_per_second)"));
        assertEquals(List.of(id(0), id(1)), ids(reply));
    }

    @Test
    void aPortThatStopsTellsNewClientsToComeAgain() throws Exception {
        client.sendLines("XADD a * n 1");
        Call store = next("store");
        port.beginStop();
        assertEquals(
                "-TRYAGAIN the server is stopping; connect again\r\n",
                port.connect().reply());
        store.result().complete(List.of(FakeStream.position(0)));
        assertEquals(List.of(id(0)), ids(client.reply()));
    }

    // ---- XREADGROUP

    @Test
    void aPassingFaultIsAnErrorOnlyWithoutBlockAndTheNextTakeWithdrawsTheLostOne() throws Exception {
        client.sendLines("XREADGROUP GROUP g c STREAMS a >");
        next("take").result().fail(away);
        assertEquals("-TRYAGAIN Redis is away\r\n", client.reply());
        next("withdraw");

        client.sendLines("XREADGROUP GROUP g c BLOCK 0 STREAMS a >");
        Call lost = next("take");
        lost.result().fail(away);
        next("take").result().complete(taken(0));
        Call again = next("take");
        assertEquals(lost.take().ticket(), again.take().ticket());
        again.result().complete(taken(1));
        assertEquals(List.of(id(2)), ids(client.reply()));
        assertEquals("+PONG\r\n", client.ask("PING"));
        port.assertNoCall();
    }

    @Test
    void aReadEndsAtItsTimeThoughItsCallDoesNotAndLateEntriesAreWithdrawn() throws Exception {
        client.sendLines("XREADGROUP GROUP g c BLOCK 1 STREAMS a >");
        Call take = next("take");
        assertEquals("*-1\r\n", client.reply());
        next("withdraw");
        take.result().complete(taken(1));
        assertEquals(take.take().ticket(), next("withdraw").arguments().get(2));
    }

    @Test
    void aReadWithoutBlockGoesOnWhileAFilterSearches() throws Exception {
        client.sendLines("XREADGROUP GROUP g c STREAMS a >");
        next("take").result().complete(new Taken(events.id.generation(), List.of(), List.of(), List.of(), true, false));
        next("take").result().complete(taken(2));
        assertEquals(List.of(id(1), id(2)), ids(client.reply()));
    }

    @Test
    void aGroupThatStopsAtAGapSaysSo() throws Exception {
        client.sendLines("XREADGROUP GROUP g c BLOCK 0 STREAMS a >");
        next("take").result().fail(new Problem(Problem.Kind.EXPIRED, "move the group"));
        assertEquals("-GAP move the group\r\n", client.reply());
    }

    @Test
    void aPendingEntryThatIsGoneHasItsPlaceAndNoFields() throws Exception {
        client.sendLines("XREADGROUP GROUP g c STREAMS a 0");
        List<Slice> middle = Slice.through(events.last(2), FakeStream.position(1));
        next("claim")
                .result()
                .complete(new Claimed(middle, List.of(FakeStream.position(0), FakeStream.position(2)), Position.ZERO));
        String reply = client.reply();
        assertEquals(List.of(id(0), id(1), id(2)), ids(reply));
        assertTrue(reply.contains(id(0) + "\r\n*-1\r\n") && reply.endsWith(id(2) + "\r\n*-1\r\n"), reply);
    }

    // ---- XREADGROUP that waits

    /** Begins a read of keys that have nothing, and returns the calls that watch them. */
    private List<Call> watchesOf(String... keys) throws Exception {
        client.sendLines("XREADGROUP GROUP g c BLOCK 0 STREAMS " + String.join(" ", keys) + " >".repeat(keys.length));
        for (String method : List.of("pending", "take")) {
            for (int i = 0; i < keys.length; i++) {
                next(method)
                        .result()
                        .complete(
                                method.equals("take")
                                        ? taken(0)
                                        : new PendingPage(events.id.generation(), List.of(), false));
            }
        }
        List<Call> watches = new ArrayList<>();
        for (String key : keys) {
            watches.add(nextTake(key, true));
        }
        return watches;
    }

    private Call nextTake(String key, boolean onlyWatches) throws InterruptedException {
        Call call = next("take");
        assertEquals(key, ((GroupId) call.arguments().get(0)).stream().value());
        assertEquals(onlyWatches, call.take().max() == 0);
        return call;
    }

    private Taken more() {
        return new Taken(events.id.generation(), List.of(), List.of(), List.of(), true, false);
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1, 2})
    void aKeyIsWatchedAgainHoweverItsWatchHasEnded(int index) throws Exception {
        String[] keys = {"a", "b", "c"};
        String key = keys[index];
        List<Call> watches = watchesOf(keys);

        // The watch fails.
        watches.remove(index).result().fail(away);
        nextTake(key, false).result().complete(taken(0));
        // Its time is over.
        nextTake(key, true).result().complete(taken(0));
        // Another consumer is faster.
        nextTake(key, true).result().complete(more());
        nextTake(key, false).result().complete(taken(0));
        nextTake(key, true).result().complete(more());
        nextTake(key, false).result().complete(taken(1));

        assertEquals(List.of(id(2)), ids(client.reply()));
        for (Call other : watches) {
            assertEquals(other.take().ticket(), next("withdraw").arguments().get(2));
        }
        port.assertNoCall();
    }

    @ParameterizedTest
    @CsvSource({"0, true, -NOGROUP", "1, true, -NOGROUP", "0, false, -UNBLOCKED", "1, false, -UNBLOCKED"})
    void aWaitingReadEndsIfOneOfItsGroupsOrStreamsIsDeleted(int index, boolean onlyTheGroup, String error)
            throws Exception {
        Problem gone = onlyTheGroup ? Problem.notFound("gone").with("group", "g") : Problem.notFound("gone");

        watchesOf("a", "b").get(index).result().fail(gone);
        next("take").result().fail(gone);

        String reply = client.reply();
        assertTrue(reply.startsWith(error) && reply.contains("no longer exists"), reply);
    }

    @ParameterizedTest
    @CsvSource({
        "revoked, true, -NOAUTH",
        "revoked, false, -NOAUTH",
        "narrowed, true, -NOPERM",
        "narrowed, false, -NOPERM"
    })
    void aWaitingReadWhoseTokenLosesTheRightGetsNoEntry(
            String token, boolean entryComes, String error, @TempDir Path dir) throws Exception {
        EditedToken edited = EditedToken.ofConsumer(dir);
        port.access = edited.access(port.vertx);
        connect();
        assertEquals("+OK\r\n", client.ask("AUTH", edited.text));
        client.sendLines("XREADGROUP GROUP g c BLOCK 0 STREAMS orders >");
        next("take").result().complete(taken(0));
        Call waiting = next("take");

        if (token.equals("revoked")) {
            edited.revoke();
        } else {
            edited.replacePrefix("orders", "others");
        }
        waiting.result().complete(taken(entryComes ? 1 : 0));

        String reply = client.reply();
        assertTrue(reply.startsWith(error), reply);
        if (entryComes) {
            assertEquals(waiting.take().ticket(), next("withdraw").arguments().get(2));
        }
        port.assertNoCall();
    }
}
