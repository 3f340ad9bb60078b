package dev.tidemark.ingest;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.event.BodyHash;
import dev.tidemark.event.Limits;
import dev.tidemark.event.id.Problem;
import dev.tidemark.ingest.body.FramedPart;
import dev.tidemark.runtime.Clock;
import dev.tidemark.runtime.EventLoop;
import dev.tidemark.runtime.InlineWorkers;
import dev.tidemark.runtime.Workers;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.buffer.Buffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The course of a request for many streams, with parts that end when the test wants. */
class ManyAppendsTest {
    private static final ProducerHeaders PRODUCER = new ProducerHeaders("p", "7", "0", null);
    private static final Problem FINISHED = new Problem(Problem.Kind.FINISHED, "finished");

    private final List<Part> parts = new ArrayList<>();
    private final List<Promise<AppendResult>> ends = new ArrayList<>();
    private Function<Part, Future<AppendResult>> store = part -> {
        parts.add(part);
        ends.add(Promise.promise());
        return ends.get(ends.size() - 1).future();
    };
    private long nowNs;
    private boolean abandoned;

    private final Clock clock = new Clock() {
        @Override
        public long wallMs() {
            return 0;
        }

        @Override
        public long monotonicNs() {
            return nowNs;
        }
    };
    private BodyMemory memory = new BodyMemory(32 << 20, clock);

    private final Workers atOnce = new InlineWorkers();
    private final Deque<Runnable> timers = new ArrayDeque<>();
    private final EventLoop loop = new EventLoop() {
        @Override
        public void post(Runnable task) {
            timers.add(task);
        }

        @Override
        public Runnable schedule(long delayMs, Runnable task) {
            nowNs += delayMs * 1_000_000;
            post(task);
            return () -> timers.remove(task);
        }
    };
    private final ManyAppends appends =
            new ManyAppends(part -> store.apply(part), Limits.DEFAULT, atOnce, Promise::promise, clock);

    private Future<List<PartOutcome>> append(ProducerHeaders producer, String body) {
        return appends.append(request("application/vnd.tidemark.events+ndjson", producer, body));
    }

    private ManyRequest request(String type, ProducerHeaders producer, String body) {
        return new ManyRequest(
                type,
                null,
                null,
                Buffer.buffer(body),
                memory.share(() -> {}),
                false,
                producer,
                "client#1",
                Map.of(),
                name -> {},
                () -> abandoned,
                name -> Sender.UNNAMED);
    }

    private static String streams(int count) {
        return IntStream.range(0, count)
                .mapToObj("{\"stream\":\"s%d\",\"data\":1}\n"::formatted)
                .collect(Collectors.joining());
    }

    private static String failure(PartOutcome outcome) {
        PartOutcome.Failed failed = (PartOutcome.Failed) outcome;
        return failed.stream() + " " + failed.problem().kind() + " "
                + failed.problem().fields().get("stored");
    }

    @Test
    void eachPartThatEndsLetsAnotherBeginAndOutcomesKeepTheirPlaces() {
        Future<List<PartOutcome>> all = append(ProducerHeaders.NONE, streams(PartRunner.UNDER_WAY_MAX + 2));
        assertEquals(PartRunner.UNDER_WAY_MAX, parts.size());
        ends.get(5).fail(new IllegalStateException("a defect"));
        assertEquals(PartRunner.UNDER_WAY_MAX + 1, parts.size());
        for (int i = 1; i < ends.size(); i++) {
            ends.get(i).tryFail(FINISHED);
        }
        assertFalse(all.isComplete());
        ends.get(0).fail(Problem.unavailable(Problem.Stored.UNKNOWN, "no answer"));
        assertEquals(
                List.of("s0 UNAVAILABLE unknown", "s1 FINISHED no", "s5 INTERNAL unknown"),
                List.of(
                        failure(all.result().get(0)),
                        failure(all.result().get(1)),
                        failure(all.result().get(5))));
    }

    @Test
    void aSharedPartThatStandsStillIsLeftBehindAndKeepsItsMemory() {
        String part = "{\"stream\":\"%s\",\"producer\":\"p\",\"epoch\":0,\"seq\":3,\"bytes\":1}\n1\n";
        Future<List<PartOutcome>> all = appends.appendShared(
                request(FramedPart.TYPE, ProducerHeaders.NONE, part.formatted("a") + part.formatted("b")), loop, 500);
        ends.get(1).fail(FINISHED);
        while (!all.isComplete()) {
            timers.remove().run();
        }
        assertEquals(500_000_000, nowNs);
        assertEquals(
                List.of("a UNAVAILABLE unknown", "b FINISHED no"),
                all.result().stream().map(ManyAppendsTest::failure).toList());
        assertTrue(memory.held() > 0);
        ends.get(0).fail(FINISHED);
        assertEquals(0, memory.held());
    }

    @Test
    void aRequestInACrowdBeginsFewPartsUntilThereIsRoom() {
        for (int i = 0; i <= PartRunner.CROWDED / PartRunner.UNDER_WAY_MAX; i++) {
            assertFalse(append(PRODUCER, streams(PartRunner.UNDER_WAY_MAX)).isComplete());
        }
        assertEquals(PartRunner.CROWDED + PartRunner.UNDER_WAY_MIN, parts.size());
        List.copyOf(ends).subList(0, PartRunner.CROWDED + 1).forEach(end -> end.fail(FINISHED));
        assertEquals(PartRunner.CROWDED + PartRunner.UNDER_WAY_MAX, parts.size());
    }

    @Test
    void noPartBeginsAfterTheClientHasLeft() {
        assertEquals("s299 UNAVAILABLE no", lastPartAfter(ProducerHeaders.NONE, () -> abandoned = true));
    }

    @Test
    void noPartBeginsLateAndThatOfAProducerMayBeStoredAlready() {
        assertEquals(
                "s299 UNAVAILABLE unknown",
                lastPartAfter(PRODUCER, () -> nowNs += PartRunner.BEGIN_MS_MAX * 1_000_000));
    }

    @Test
    void aSlowRequestGoesOnWhileItsPartsAreStored() {
        Future<List<PartOutcome>> all = append(PRODUCER, streams(300));
        for (int i = 0; i < ends.size(); i++) {
            nowNs += PartRunner.BEGIN_MS_MAX * 1_000_000 / 2;
            ends.get(i).complete();
        }
        assertEquals(
                300,
                all.result().stream()
                        .filter(PartOutcome.Stored.class::isInstance)
                        .count());
    }

    private String lastPartAfter(ProducerHeaders producer, Runnable change) {
        Future<List<PartOutcome>> all = append(producer, streams(300));
        change.run();
        List.copyOf(ends).forEach(end -> end.fail(FINISHED));
        assertEquals(PartRunner.UNDER_WAY_MAX, parts.size());
        return failure(all.result().get(299));
    }

    @Test
    void partsMayFailAtOnce() {
        store = part -> {
            throw FINISHED;
        };
        assertEquals(
                "s999 FINISHED no",
                failure(append(PRODUCER, streams(Limits.PARTS_MAX)).result().get(999)));
    }

    /** Streams store the hash, so it must stay the same in later versions. */
    @Test
    void aPartsHashCoversItsOwnEventsAlone() {
        BodyHash alone = hashOfLast("{\"stream\":\"a\",\"data\":12}");
        assertEquals("6c3f8f30c580185a022521e1ab50dca2", alone.toString());
        assertEquals(alone, hashOfLast(streams(2) + "{\"data\":12, \"stream\":\"a\"}"));
        assertNotEquals(alone, hashOfLast("{\"stream\":\"a\",\"data\":1}\n{\"stream\":\"a\",\"data\":2}"));
        assertNotEquals(alone, hashOfLast("{\"stream\":\"a\",\"text\":\"12\"}"));
        assertNotEquals(alone, hashOfLast("{\"stream\":\"a\",\"data\":12,\"time\":1764440000000}"));
    }

    private BodyHash hashOfLast(String body) {
        assertFalse(append(PRODUCER, body).isComplete());
        return parts.get(parts.size() - 1).once().body();
    }

    @Test
    void partsCountInTheMemoryForBodies() {
        String body = streams(Limits.PARTS_MAX);
        memory = new BodyMemory(10L * body.length(), clock);
        Problem problem = (Problem) append(PRODUCER, body).cause();
        assertEquals(Problem.Kind.OVERLOADED, problem.kind());
        assertTrue(parts.isEmpty());
    }

    /** Otherwise large bodies would be let in, and then refuse each other. */
    @Test
    void theBodyDoesNotCountBesideItsParts() {
        String body = "{\"stream\":\"a\",\"text\":\"" + "x".repeat(500_000) + "\"}";
        memory = new BodyMemory(body.length(), clock);
        assertFalse(append(PRODUCER, body).isComplete());
        assertEquals(1, parts.size());
    }

    /** A client couldn't safely repeat a part that has no producer. */
    @ParameterizedTest
    @ValueSource(ints = {0, 1, 2})
    void aSharedPartWithoutAProducerIsNeverLeftBehind(int plain) {
        String body = IntStream.range(0, 3)
                .mapToObj(i -> "{\"stream\":\"s%d\",%s\"bytes\":1}\n1\n"
                        .formatted(i, i == plain ? "" : "\"producer\":\"p\",\"epoch\":0,\"seq\":3,"))
                .collect(Collectors.joining());
        Future<List<PartOutcome>> all =
                appends.appendShared(request(FramedPart.TYPE, ProducerHeaders.NONE, body), loop, 500);
        IntStream.range(0, 3).filter(i -> i != plain).forEach(i -> ends.get(i).fail(FINISHED));
        for (int i = 0; i < 100 && !timers.isEmpty(); i++) {
            timers.remove().run();
        }
        assertFalse(all.isComplete());
        ends.get(plain).complete();
        assertInstanceOf(PartOutcome.Stored.class, all.result().get(plain));
    }
}
