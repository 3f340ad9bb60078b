package dev.tidemark.client;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.cli.FakeServer;
import dev.tidemark.cli.FakeServer.Answer;
import dev.tidemark.client.TidemarkException.Stored;
import dev.tidemark.support.Waiting;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A producer that settles its own doubt. The clock is the test's, and the server keeps the rules for one producer. */
@Timeout(Waiting.TEST_DEADLINE_S)
class KeepSendingTest {
    private static final Answer MAYBE = problem(503, "unavailable", "unknown");
    private static final long OUTAGE_NS = Duration.ofMinutes(2).toNanos();

    private final FakeServer server = new FakeServer();
    private final AtomicLong nowNs = new AtomicLong();
    private final List<Integer> stored = new CopyOnWriteArrayList<>();
    /** Runs after each pause of the client. */
    private volatile Runnable meanwhile = () -> {};

    private volatile long epoch;
    private volatile long nextSeq;

    private final TidemarkClient client = TidemarkClient.builder(server.url()).build(new Time() {
        @Override
        public long nowNs() {
            return nowNs.get();
        }

        @Override
        public void sleepMs(long ms) {
            nowNs.addAndGet(ms * 1_000_000);
            meanwhile.run();
        }
    });

    @AfterEach
    void stop() {
        server.close();
    }

    private static Answer problem(int status, String kind, String stored) {
        return Answer.problem(
                status,
                "\"type\":\"urn:tidemark:problem:%s\",\"retryable\":%s,\"stored\":\"%s\""
                        .formatted(kind, status == 503, stored));
    }

    private Answer store(FakeServer.Request request) {
        String[] producer = request.producer().split(" ", -1);
        long itsEpoch = Long.parseLong(producer[1]);
        long seq = Long.parseLong(producer[2]);
        long expected = itsEpoch > epoch ? 0 : nextSeq;
        if (itsEpoch < epoch) {
            return problem(403, "producer_fenced", "no");
        }
        if (seq > expected) {
            return problem(409, "seq_gap", "no");
        }
        if (seq == expected) {
            epoch = itsEpoch;
            nextSeq = seq + 1;
            request.lines().forEach(line -> stored.add(Integer.valueOf(line.replaceAll("\\D", ""))));
        }
        return Answer.json(201, "{\"count\":1,\"first\":\"EVT1\",\"last\":\"EVT1\",\"cursor\":\"c\"}");
    }

    private static NewEvent event(int number) {
        return NewEvent.json("" + number);
    }

    private static Stored failedAppend(Producer producer, int number) {
        return assertThrows(TidemarkException.class, () -> producer.append(event(number)))
                .stored();
    }

    /** Leaves event 0 stored and in doubt. */
    private void loseTheFirstResponse(Producer producer) {
        server.answer(request -> {
            var unused = store(request);
            return MAYBE;
        });
        assertEquals(Stored.UNKNOWN, failedAppend(producer, 0));
        server.answer(this::store);
    }

    /** The program sends one more event in each pause of the client, so calls wait in every phase of the outage. */
    @ParameterizedTest
    @CsvSource({"true,true", "true,false", "false,true", "false,false"})
    void allCallsAfterAnOutageOfTwoMinutesAreStoredOnceAndInOrder(boolean isNamed, boolean onlyResponsesAreLost) {
        Producer producer = isNamed ? client.producer("s", "writer", 0) : client.producer("s");
        assertSame(producer, producer.keepSending());
        Map<Integer, CompletableFuture<String>> outcomes = new ConcurrentHashMap<>();
        Set<Integer> later = ConcurrentHashMap.newKeySet();
        Runnable sendNext = () -> {
            synchronized (outcomes) {
                int number = outcomes.size();
                if (nowNs.get() >= OUTAGE_NS) {
                    later.add(number);
                }
                outcomes.put(number, producer.send(event(number)).handle(KeepSendingTest::outcome));
            }
        };
        server.answer(request -> {
            boolean isOver = nowNs.get() >= OUTAGE_NS;
            Answer answer = isOver || onlyResponsesAreLost ? store(request) : MAYBE;
            return isOver ? answer : Answer.none();
        });
        meanwhile = sendNext;
        sendNext.run();
        Waiting.await().until(() -> !later.isEmpty());
        IntStream.range(0, 50).forEach(n -> sendNext.run());
        client.flush();

        assertTrue(stored.containsAll(later), stored::toString);
        assertEquals(stored.stream().sorted().distinct().toList(), stored);
        List<String> seen = new ArrayList<>();
        new TreeMap<>(outcomes).forEach((number, outcome) -> {
            seen.add(outcome.join());
            if (!outcome.join().equals("UNKNOWN")) {
                assertEquals(outcome.join().equals("stored"), stored.contains(number), "event " + number);
            }
        });
        assertEquals("UNKNOWN", seen.get(0));
        assertFalse(producer.inDoubt());
        assertEquals(isNamed, epoch == 0, "only a named producer keeps its epoch");
    }

    private static String outcome(Appended appended, Throwable failure) {
        return appended != null ? "stored" : String.valueOf(((TidemarkException) failure).stored());
    }

    @Test
    void theNextCallResendsTheAppendInDoubt() {
        Producer producer = client.producer("s").keepSending();
        server.answer(request -> MAYBE);
        assertEquals(Stored.UNKNOWN, failedAppend(producer, 0));
        server.answer(this::store);
        producer.append(event(1));
        assertEquals(List.of(0, 1), stored);
        assertEquals(0, epoch);
    }

    @ParameterizedTest
    @CsvSource({"500,true", "500,false", "503,false"})
    void anAppendThatAlwaysFailsIsAbandoned(int status, boolean isNamed) {
        Producer producer = (isNamed ? client.producer("s", "writer", 0) : client.producer("s")).keepSending();
        Function<FakeServer.Request, Answer> allButZero =
                request -> request.body().contains("0") ? problem(status, "internal", "unknown") : store(request);
        server.answer(allButZero);
        assertEquals(Stored.UNKNOWN, failedAppend(producer, 0));
        var unused = producer.send(event(1)).join();
        assertEquals(List.of(1), stored);
        assertEquals(1, epoch);
    }

    @Test
    void anAppendThatTheServerMayHaveForgottenIsNotResent() {
        Producer producer = client.producer("s").keepSending();
        loseTheFirstResponse(producer);
        nowNs.addAndGet(Duration.ofMinutes(15).toNanos());
        nextSeq = 0;
        producer.append(event(1));
        assertEquals(List.of(0, 1), stored);
    }

    @Test
    void aProducerThatWasTakenOverStaysShutOut() {
        Producer producer = client.producer("s", "writer", 0).keepSending();
        loseTheFirstResponse(producer);
        client.producer("s", "writer", 1).append(event(1));
        for (int number = 2; number < 5; number++) {
            assertEquals(Stored.NO, failedAppend(producer, number));
            nowNs.addAndGet(Duration.ofHours(1).toNanos());
        }
        assertEquals(List.of(0, 1), stored);
        assertEquals(1, epoch);
    }

    @Test
    void aServerThatHasLostAppendsGetsTheLaterOnes() throws Exception {
        CompletableFuture<String> warning = new CompletableFuture<>();
        Producer producer = client.producer("s").onWarning(warning::complete);
        server.answer(this::store);
        IntStream.range(0, 3).forEach(number -> producer.append(event(number)));
        nextSeq = 1;
        stored.removeAll(List.of(1, 2));
        assertEquals(Stored.NO, failedAppend(producer, 3));
        producer.keepSending().append(event(4));
        assertEquals(List.of(0, 4), stored);
        assertTrue(warning.get(Waiting.DEADLINE_S, TimeUnit.SECONDS).startsWith("stream 's' has lost appends"));
    }
}
