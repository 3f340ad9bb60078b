package dev.tidemark.client;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.cli.FakeServer;
import dev.tidemark.cli.FakeServer.Answer;
import dev.tidemark.client.TidemarkException.Stored;
import dev.tidemark.client.wire.Ids;
import dev.tidemark.support.Seed;
import dev.tidemark.support.Waiting;
import io.vertx.core.json.JsonObject;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * The outcome of each call is true, whatever a server and a proxy respond. Calls come in waves, and wait until the whole wave is queued, so
 * a seed always gives the same batches.
 */
@Timeout(Waiting.TEST_DEADLINE_S)
class StoredOutcomesTest {

    private static final String GENERATION = "00000000001";
    private static final int WAVES = 300;

    /** The server refuses each body with an event whose number is a multiple of this. */
    private static final int BAD = 11;

    /** A response that replaces the server's, after the request was passed on or not. */
    private record Fault(boolean isPassedOn, Answer answer) {}

    private static final Fault NO_FAULT = new Fault(true, null);

    private static final List<Fault> FAULTS = List.of(
            new Fault(false, problem(503, "unavailable", "no")),
            new Fault(true, problem(503, "unavailable", "unknown")),
            new Fault(false, problem(500, "internal", "unknown")),
            new Fault(true, problem(500, "internal", "unknown")),
            new Fault(false, problem(403, "forbidden", "no")),
            new Fault(false, ofProxy(413)),
            new Fault(false, ofProxy(400)),
            new Fault(true, ofProxy(400)),
            new Fault(true, ofProxy(400)),
            new Fault(true, ofProxy(403)),
            new Fault(true, ofProxy(502)));

    private final FakeServer server = new FakeServer();
    private final AtomicLong nowNs = new AtomicLong();
    private final TidemarkClient client = TidemarkClient.builder(server.url()).build(new Time() {
        @Override
        public long nowNs() {
            return nowNs.get();
        }

        @Override
        public void sleepMs(long ms) {
            nowNs.addAndGet(ms * 1_000_000);
        }
    });

    private final Random faults = new Random(Seed.value());
    private final List<Long> stored = new CopyOnWriteArrayList<>();
    private final Map<Long, CompletableFuture<Object>> outcomes = new TreeMap<>();
    private volatile CompletableFuture<?> queued = CompletableFuture.completedFuture(null);
    private volatile boolean hasFaults;

    /** The faults of the next requests. */
    private final Queue<Fault> script = new ConcurrentLinkedQueue<>();

    // The server's state of the producer.
    private final Map<Long, List<Long>> bodies = new ConcurrentHashMap<>();
    private volatile long epoch;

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

    private static Answer ofProxy(int status) {
        return new Answer(status, "text/plain", "refused", Map.of(), false);
    }

    private Answer respond(FakeServer.Request request) {
        var unused = queued.join();
        Fault fault = hasFaults && faults.nextInt(3) == 0
                ? FAULTS.get(faults.nextInt(FAULTS.size()))
                : Objects.requireNonNullElse(script.poll(), NO_FAULT);
        Answer own = fault.isPassedOn ? store(request) : null;
        return fault.answer == null ? own : fault.answer;
    }

    /** Each event gets the id of its number. */
    private Answer store(FakeServer.Request request) {
        List<Long> events = request.lines().stream()
                .map(line -> new JsonObject(line).getLong("data"))
                .toList();
        if (events.stream().anyMatch(number -> number % BAD == 0)) {
            return problem(400, "bad_body", "no");
        }
        String[] producer = request.producer().split(" ", -1);
        long seq = Long.parseLong(producer[2]);
        if (Long.parseLong(producer[1]) > epoch) {
            epoch = Long.parseLong(producer[1]);
            bodies.clear();
        }
        if (seq > bodies.size()) {
            return problem(409, "seq_gap", "no");
        }
        List<Long> before = bodies.putIfAbsent(seq, events);
        if (before == null) {
            stored.addAll(events);
        } else if (!before.equals(events)) {
            return problem(409, "body_changed", "no");
        }
        long last = events.get(events.size() - 1);
        return Answer.json(
                201,
                JsonObject.of("count", events.size(), "first", Ids.text(events.get(0)), "last", Ids.text(last))
                        .put("ids", events.stream().map(Ids::text).toList())
                        .put("cursor", Ids.cursor(GENERATION, last))
                        .encode());
    }

    private List<Long> wave(Producer producer, int calls) {
        CompletableFuture<?> gate = new CompletableFuture<>();
        queued = gate;
        List<Long> numbers = new ArrayList<>();
        while (numbers.size() < calls) {
            long number = outcomes.size() + 1L;
            numbers.add(number);
            outcomes.put(
                    number,
                    producer.send(NewEvent.json("" + number))
                            .handle((appended, failure) -> appended != null ? appended : failure));
        }
        gate.complete(null);
        numbers.forEach(number -> outcomes.get(number).join());
        // This waits for the producer's turn, so the next wave's first call goes alone.
        var unused = producer.seq();
        return numbers;
    }

    private Producer producer(boolean isNamed, boolean keepsSending) {
        server.answer(this::respond);
        Producer producer = isNamed ? client.producer("s", "writer", 0) : client.producer("s");
        return keepsSending ? producer.keepSending() : producer;
    }

    private String outcome(long number) {
        return outcomes.get(number).join() instanceof TidemarkException e ? String.valueOf(e.stored()) : "stored";
    }

    private boolean hasMetAUsedNumber(long number) {
        return outcomes.get(number).join() instanceof TidemarkException e
                && e.type().endsWith("body_changed");
    }

    private String outcomes(Producer producer, int calls) {
        return wave(producer, calls).stream().map(this::outcome).collect(Collectors.joining(" "));
    }

    private static void settle(Producer producer, boolean resends) {
        try {
            if (resends && producer.inDoubt()) {
                var unused = producer.resend();
            }
        } catch (TidemarkException again) {
            assertEquals(again.stored() == Stored.UNKNOWN, producer.inDoubt());
        }
        if (producer.inDoubt()) {
            producer.abandon();
        }
    }

    @ParameterizedTest
    @CsvSource({"false,false", "false,true", "true,false", "true,true"})
    void anAcknowledgedEventIsStoredOnceAndARefusedOneNever(boolean isNamed, boolean keepsSending) {
        Producer producer = producer(isNamed, keepsSending);
        Random program = new Random(Seed.value() + 1);

        for (int wave = 0; wave < WAVES; wave++) {
            hasFaults = program.nextInt(4) > 0;
            List<Long> numbers = wave(producer, 1 + program.nextInt(7));
            if (isNamed && !keepsSending && numbers.stream().anyMatch(this::hasMetAUsedNumber)) {
                // Such a producer skips no number, so its user must begin the next epoch.
                producer = client.producer("s", "writer", epoch + 1);
                continue;
            }
            for (long number : numbers) {
                assertTrue(hasFaults || outcome(number).equals(number % BAD == 0 ? "NO" : "stored"), "event " + number);
            }
            if (!keepsSending) {
                settle(producer, program.nextBoolean());
            }
        }

        assertEquals(stored.stream().sorted().distinct().toList(), stored);
        Map<String, Integer> kinds = new TreeMap<>();
        outcomes.forEach((number, outcome) -> {
            if (outcome.join() instanceof Appended appended) {
                assertTrue(stored.contains(number), "event " + number);
                assertEquals(Ids.text(number), appended.last());
                kinds.merge("stored", 1, Integer::sum);
            } else {
                Stored claim = ((TidemarkException) outcome.join()).stored();
                assertFalse(claim == Stored.NO && stored.contains(number), "event " + number + ": " + outcome.join());
                kinds.merge(String.valueOf(claim), 1, Integer::sum);
            }
        });
        assertEquals(List.of("NO", "UNKNOWN", "stored"), List.copyOf(kinds.keySet()));
    }

    /** The first call goes alone, and the proxy refuses the other four. A half may then meet the number of the whole. */
    @ParameterizedTest
    @CsvSource({"true, 0", "false, 0", "true, 1", "false, 1"})
    void aRefusedBatchIsSplitUnlessItWasStored(boolean isPassedOn, int laterRefusals) {
        Producer producer = producer(true, false);
        script.addAll(List.of(NO_FAULT, new Fault(isPassedOn, ofProxy(400))));
        script.addAll(Collections.nCopies(laterRefusals, new Fault(true, ofProxy(400))));

        assertEquals("stored stored stored stored stored", outcomes(producer, 5));

        assertEquals(List.of(1L, 2L, 3L, 4L, 5L), stored);
        assertEquals(isPassedOn ? 2 : 3, producer.seq());
    }

    @ParameterizedTest
    @CsvSource({"false, false, stored", "false, true, stored", "true, true, stored", "true, false, NO"})
    void theNumberOfARefusedAppendIsSkippedUnlessItsUserCountsOnIt(boolean isNamed, boolean keepsSending, String next) {
        Producer producer = producer(isNamed, keepsSending);
        script.add(new Fault(true, ofProxy(400)));

        assertEquals("UNKNOWN", outcomes(producer, 1));
        assertEquals(next, outcomes(producer, 1));

        assertEquals(next.equals("stored") ? 2 : 0, producer.seq());
        assertEquals(0, epoch);
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aNumberThatAnotherWriterHasUsedIsNotSkipped(boolean hadDoubt) {
        Producer producer = producer(false, true);
        if (hadDoubt) {
            script.add(new Fault(false, ofProxy(400)));
            assertEquals("UNKNOWN", outcomes(producer, 1));
        }
        assertEquals("stored", outcomes(producer, 1));
        bodies.put(1L, List.of(-1L));

        assertEquals("NO", outcomes(producer, 1));
    }

    @Test
    void aHalfThatFailsKeepsTheDoubtOfTheWhole() {
        Producer producer = producer(false, false);
        Fault refused = new Fault(false, problem(403, "forbidden", "no"));
        script.addAll(List.of(NO_FAULT, new Fault(true, ofProxy(400)), refused, refused));

        assertEquals("stored UNKNOWN UNKNOWN", outcomes(producer, 3));
    }

    @Test
    void aHalfIsWithoutDoubtOnceTheOtherIsStored() {
        Producer producer = producer(false, false);
        script.addAll(List.of(
                NO_FAULT, new Fault(false, ofProxy(400)), NO_FAULT, new Fault(false, problem(403, "forbidden", "no"))));

        assertEquals("stored stored NO", outcomes(producer, 3));
    }

    @Test
    void callsThatHaveOutlastedTheirDeadlineInAnOutageSendNothing() {
        Producer producer = producer(false, false);
        server.answer(request -> {
            var unused = queued.join();
            nowNs.addAndGet(Duration.ofMinutes(1).toNanos());
            return problem(503, "unavailable", "no");
        });

        assertEquals("NO NO NO", outcomes(producer, 3));

        assertEquals(
                List.of(List.of("{\"data\":1}")),
                server.requests().stream()
                        .map(FakeServer.Request::lines)
                        .distinct()
                        .toList());
        server.answer(this::respond);
        assertEquals("stored stored", outcomes(producer, 2));
    }

    @Test
    void aResendThatAProxyRefusesHoldsUpLaterCallsOnlyAfterAnUnknownOutcome() {
        for (Fault first : List.of(new Fault(false, ofProxy(400)), FAULTS.get(2))) {
            Producer producer = producer(false, false);
            script.addAll(List.of(first, new Fault(false, ofProxy(400))));
            assertEquals("UNKNOWN", outcomes(producer, 1));

            assertThrows(TidemarkException.class, producer::resend);

            assertEquals(first.answer.status() == 400 ? "stored" : "NO", outcomes(producer, 1));
        }
    }

    @Test
    void theSizeOfABatchGrowsWithTheLineAndShrinksForAProxy() {
        server.answer(request -> {
            var unused = queued.join();
            return request.body().length() > 150_000
                    ? ofProxy(413)
                    : Answer.json(201, "{\"count\":1,\"first\":\"EVT1\",\"last\":\"EVT1\",\"cursor\":\"c\"}");
        });
        nowNs.set(Duration.ofDays(1).toNanos());
        Producer producer = client.producer("s");
        CompletableFuture<?> gate = new CompletableFuture<>();
        queued = gate;

        for (int call = 0; call < 25; call++) {
            var unused = producer.send(NewEvent.text("x".repeat(20_000)));
        }
        gate.complete(null);
        producer.flush();

        assertEquals(
                List.of(1, 8, 4, 4, 4, 4, 4, 4),
                server.requests().stream()
                        .map(request -> request.lines().size())
                        .toList());
    }
}
