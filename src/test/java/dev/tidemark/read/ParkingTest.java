package dev.tidemark.read;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.event.id.Cursor;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.Problem;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.runtime.ClientMemory;
import dev.tidemark.runtime.MemoryUse;
import dev.tidemark.runtime.TimingWheel;
import io.vertx.core.Promise;
import java.lang.reflect.Proxy;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BiFunction;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Parking over a scripted stream: the test responds to each question, and makes the calls of each inner subscription. */
class ParkingTest {

    private static final long IDLE_MS = 2_000;
    private static final Seam SEAM = Seam.UNKNOWN;
    private static final Cursor END = new Cursor(SEAM.generation(), SEAM.tail());
    private static final Quiet IDLE = new Quiet(SEAM, true);
    private static final Quiet BUSY = new Quiet(SEAM, false);

    private final World world = new World();
    private final StreamId id = new StreamId(world.id.name(), SEAM.generation());
    private final TimingWheel wheel = new TimingWheel(world.monotonicNs());
    private final Recorder page = new Recorder();
    private final Queue<Promise<Quiet>> checks = new ArrayDeque<>();
    private final Queue<Promise<Quiet>> polls = new ArrayDeque<>();
    private final List<Inner> inners = new ArrayList<>();
    private final ClientMemory memory = ClientMemory.unlimited();
    private int releases;
    private int subscribers;

    private final Reads reads = stub(Reads.class, (method, with) -> {
        if (method.equals("release")) {
            releases++;
            return null;
        }
        Promise<Quiet> response = Promise.promise();
        (with[2].equals(0L) ? checks : polls).add(response);
        return response.future();
    });

    private final Parking parking =
            new Parking(reads, ManyStreamPorts.of(world, IDLE_MS, more -> subscribers += more), memory, world, wheel);

    /** An ordinary subscription, with the calls that it has got. */
    private static final class Inner {
        final List<String> calls = new ArrayList<>();
        SubscribeRequest request;
        Subscriber to;
        Cursor cursor = END;
    }

    private static <T> T stub(Class<T> type, BiFunction<String, Object[], Object> respond) {
        return type.cast(Proxy.newProxyInstance(
                type.getClassLoader(),
                new Class<?>[] {type},
                (proxy, method, with) -> respond.apply(method.getName(), with)));
    }

    private Subscription start(SubscribeRequest request, Subscriber to) {
        Inner inner = new Inner();
        inner.request = request;
        inner.to = to;
        inners.add(inner);
        return stub(Subscription.class, (method, with) -> switch (method) {
            case "cursor" -> inner.cursor;
            case "seam" -> SEAM;
            case "liveLogReachable" -> true;
            default -> inner.calls.add(method);
        });
    }

    private Subscription subscribe(Recorder who, String after, int tail, ConnectionScheduler shared) {
        var request = new SubscribeRequest(after, tail, View.LIVE, false, SubscribeRequest.Slow.ARCHIVE);
        Subscription subscription = shared == null
                ? parking.subscribe(id.name(), request, who, this::start)
                : new ParkingSubscription(id.name(), request, who, this::start, shared, parking);
        world.drain();
        return subscription;
    }

    private Subscription parked(Recorder who, ConnectionScheduler shared) {
        Subscription subscription = subscribe(who, "latest", -1, shared);
        respond(checks, IDLE);
        assertEquals(List.of("hello", "caughtUp"), who.said);
        return subscription;
    }

    private Inner running() {
        var unused = subscribe(page, "earliest", -1, null);
        Inner inner = inners.get(0);
        inner.to.hello(id, END, SEAM);
        inner.to.caughtUp(END);
        return inner;
    }

    private void respond(Queue<Promise<Quiet>> calls, Quiet quiet) {
        calls.remove().complete(quiet);
        world.drain();
    }

    private void pass(long ms) {
        for (long left = ms; left > 0; left -= TimingWheel.TICK_MS) {
            world.elapse(TimingWheel.TICK_MS).drain();
            wheel.advance(world.monotonicNs());
        }
    }

    @ParameterizedTest
    @CsvSource({"latest, -1, true", "latest, 0, true", "cursor, -1, true", "latest, 1, false", "earliest, -1, false"})
    void onlyAStartAtTheEndAsksIfTheStreamIsIdle(String after, int tail, boolean asks) {
        var unused = subscribe(page, after.replace("cursor", END.toString()), tail, null);
        assertEquals(List.of(asks ? 1 : 0, asks ? 0 : 1), List.of(checks.size(), inners.size()));
        if (asks) {
            respond(checks, BUSY);
            assertEquals(tail, inners.get(0).request.tail());
        }
    }

    @Test
    void aSubscriptionThatClosesDuringItsStartBeginsNothing() {
        subscribe(page, "latest", -1, null).close();
        respond(checks, IDLE);
        assertEquals(List.of(), page.said);
        assertEquals(0, polls.size() + inners.size() + subscribers);
    }

    @Test
    void aSubscriptionParksOnceItsCursorHasStoodStill() {
        Inner inner = running();
        pass(IDLE_MS - 500);
        inner.cursor = new Cursor(id.generation(), new Position(World.START_MS, 0));
        pass(IDLE_MS);
        assertEquals(0, checks.size());
        pass(600);
        respond(checks, Quiet.NO);
        pass(IDLE_MS / 2);
        assertEquals(0, checks.size());
        pass(IDLE_MS / 2);
        respond(checks, BUSY);
        assertEquals(List.of("close"), inner.calls);
        assertEquals(List.of(1, 1), List.of(subscribers, polls.size()));
        pass(2 * IDLE_MS);
        assertEquals(0, checks.size());
    }

    @ParameterizedTest
    @ValueSource(strings = {"an event", "a lag", "the end"})
    void aSubscriptionDoesNotParkOnAnOutdatedResponse(String meanwhile) {
        Inner inner = running();
        pass(IDLE_MS + 600);
        switch (meanwhile) {
            case "an event" -> inner.cursor = new Cursor(id.generation(), new Position(World.START_MS, 0));
            case "a lag" -> inner.to.fellBehind(END);
            default -> inner.to.closed(ReadProblems.deleted(id.name()), END);
        }
        respond(checks, BUSY);
        assertEquals(0, polls.size() + subscribers);
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1, 2})
    void onePollWakesAllAndKeepsItsClaimUntilTheLastHasItsEvents(int last) {
        List<Subscription> all =
                Stream.generate(() -> parked(new Recorder(), null)).limit(3).toList();
        respond(polls, IDLE);
        assertEquals(List.of(3, 1, 0), List.of(subscribers, polls.size(), inners.size()));
        polls.remove().fail("the owner is unreachable");
        world.drain();
        assertEquals(List.of(0, 0, 3), List.of(subscribers, polls.size(), inners.size()));
        for (int i = 0; i < all.size(); i++) {
            assertEquals(END.toString(), inners.get(i).request.after());
            inners.get(i).to.hello(id, END, SEAM);
            if (i != last) {
                inners.get(i).to.caughtUp(END);
            }
        }
        assertEquals(0, releases);
        inners.get(last).to.caughtUp(END);
        assertEquals(1, releases);
    }

    @ParameterizedTest
    @ValueSource(strings = {"paused before", "full before", "paused", "full", "closed"})
    void aSubscriberThatTakesNothingKeepsNoClaimAndHearsThatItIsBehind(String state) {
        Subscription subscription = parked(page, null);
        Runnable stall = state.startsWith("paused")
                ? subscription::pause
                : state.startsWith("full") ? () -> page.writable = false : subscription::close;
        if (state.endsWith("before")) {
            stall.run();
        }
        respond(polls, Quiet.NO);
        Inner inner = inners.get(0);
        inner.to.hello(id, END, SEAM);
        if (!state.endsWith("before")) {
            assertTrue(inner.to.writable());
            assertEquals(0, releases);
            stall.run();
            assertEquals(!state.equals("full"), inner.to.writable());
        }
        assertEquals(1, releases);
        assertEquals(state.startsWith("paused"), inner.calls.contains("pause"));
        assertEquals(state.equals("closed"), inner.to.requestRead() == null);
        assertEquals(2, page.said.size(), "the first page may be enough");
        inner.cursor = new Cursor(id.generation(), new Position(World.START_MS, 0));
        var unused = inner.to.requestRead();
        assertEquals(!state.equals("closed"), page.said.contains("fellBehind"));
    }

    @Test
    void aStallBeforeTheParkingIsNoLagAfterTheWakeUp() {
        Inner first = running();
        page.writable = false;
        assertFalse(first.to.writable());
        page.writable = true;
        pass(IDLE_MS + 600);
        respond(checks, BUSY);

        respond(polls, Quiet.NO);
        Inner woken = inners.get(1);
        woken.to.hello(id, END, SEAM);
        woken.cursor = new Cursor(id.generation(), new Position(World.START_MS, 0));
        var unused = woken.to.requestRead();

        assertEquals(List.of("hello", "caughtUp"), page.said);
    }

    @Test
    void thePollEndsAfterItsLastSubscription() {
        parked(page, null).close();
        respond(polls, IDLE);
        assertEquals(List.of(1, 0, 0), List.of(releases, polls.size(), subscribers));
        var unused = parked(new Recorder(), null);
        assertEquals(1, polls.size());
    }

    @Test
    void aWakeUpOutwaitsAFaultThatCanPass() {
        Subscription subscription = parked(page, null);
        respond(polls, Quiet.NO);
        inners.get(0).to.closed(Problem.unavailable(Problem.Stored.NO, "away"), END);
        assertFalse(subscription.liveLogReachable());
        assertEquals(List.of("close"), inners.get(0).calls);
        pass(900);
        assertEquals(List.of(1, 1), List.of(inners.size(), subscribers));
        pass(100);
        inners.get(1).to.hello(id, END, SEAM);
        assertTrue(subscription.liveLogReachable());
        subscription.drained();
        assertEquals(List.of("drained"), inners.get(1).calls);
        assertEquals(List.of("hello", "caughtUp"), page.said);
    }

    @ParameterizedTest
    @ValueSource(strings = {"missing", "changed", "replaced"})
    void aFollowerWithItsOwnConnectionEndsWithItsStream(String found) {
        var unused = parked(page, null);
        respond(polls, Quiet.NO);
        Subscriber to = inners.get(0).to;
        switch (found) {
            case "missing" -> to.closed(Problem.noStream(id.name()), END);
            case "changed" -> to.closed(new Problem(Problem.Kind.GENERATION_CHANGED, "another"), END);
            default -> to.hello(world.id, END, SEAM);
        }
        assertEquals(ReadProblems.deleted(id.name()).getMessage(), page.problem.getMessage());
    }

    @Test
    void aSharedConnectionCountsItsParkedSubscriptionsAndWakesThemWhenItHasRoom() {
        AtomicBoolean hasRoom = new AtomicBoolean(true);
        ConnectionScheduler shared = new ConnectionScheduler(hasRoom::get, world);
        var unused = parked(page, shared);
        assertEquals(List.of(1, 0), List.of(parking.count(), subscribers));
        hasRoom.set(false);
        respond(polls, Quiet.NO);
        assertEquals(List.of(0, 0, 1), List.of(parking.count(), inners.size(), releases));
        hasRoom.set(true);
        shared.drained();
        world.drain();
        inners.get(0).to.closed(Problem.noStream(id.name()), END);
        assertEquals(Problem.noStream(id.name()).getMessage(), page.problem.getMessage());
    }

    @Test
    void aPollHoldsMemoryOnlyWhileItRuns() {
        Subscription subscription = parked(page, null);
        long held = memory.bytes(MemoryUse.SUBSCRIPTIONS);
        respond(polls, IDLE);
        assertEquals(held, memory.bytes(MemoryUse.SUBSCRIPTIONS));

        subscription.close();
        respond(polls, IDLE);

        assertTrue(held > 0);
        assertEquals(0, memory.bytes(MemoryUse.SUBSCRIPTIONS));
    }

    @Test
    void aParkedSubscriptionShowsTheSeamOfTheLastResponse() {
        Subscription subscription = subscribe(page, "earliest", -1, null);
        inners.get(0).to.hello(id, END, SEAM);
        inners.get(0).to.caughtUp(END);
        pass(IDLE_MS + 600);

        for (Queue<Promise<Quiet>> calls : List.of(checks, polls, polls)) {
            Seam newer = world.append(1).reads().knownSeam(world);
            respond(calls, new Quiet(newer, true));
            assertEquals(newer, subscription.seam());
        }
    }

    @Test
    void aWokenSubscriptionStartsBeforeNewOnesAndAClosedOneNever() {
        AtomicBoolean hasRoom = new AtomicBoolean(true);
        ConnectionScheduler shared = new ConnectionScheduler(hasRoom::get, world);
        var unused = parked(page, shared);
        hasRoom.set(false);
        subscribe(new Recorder(), "earliest", 1, shared).close();
        unused = subscribe(new Recorder(), "earliest", 2, shared);
        respond(polls, Quiet.NO);

        hasRoom.set(true);
        shared.drained();
        world.drain();

        assertEquals(
                List.of(END.toString(), "earliest"),
                inners.stream().map(inner -> inner.request.after()).toList());
        assertEquals(2, inners.get(1).request.tail());
    }

    @Test
    void aSubscriptionThatClosesInTheQueueOfWritersHoldsUpNoOther() {
        AtomicBoolean hasRoom = new AtomicBoolean(true);
        ConnectionScheduler shared = new ConnectionScheduler(hasRoom::get, world);
        Subscription first = subscribe(new Recorder(), "earliest", -1, shared);
        var unused = subscribe(page, "earliest", -1, shared);
        inners.forEach(inner -> inner.to.hello(id, END, SEAM));
        hasRoom.set(false);
        assertFalse(inners.get(0).to.writable());
        hasRoom.set(true);

        first.close();

        assertTrue(inners.get(1).to.writable());
    }
}
