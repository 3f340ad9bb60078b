package dev.tidemark.client;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.cli.FakeServer;
import dev.tidemark.cli.FakeServer.Answer;
import dev.tidemark.client.TidemarkException.Stored;
import dev.tidemark.client.wire.Ids;
import dev.tidemark.support.Seed;
import dev.tidemark.support.Waiting;
import io.vertx.core.json.JsonObject;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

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
    private volatile boolean hasFaults = true;

    // The server's state of the producer.
    private final Map<Long, List<Long>> bodies = new HashMap<>();
    private long epoch;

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
        if (!hasFaults || faults.nextInt(3) > 0) {
            return store(request);
        }
        Fault fault = FAULTS.get(faults.nextInt(FAULTS.size()));
        if (fault.isPassedOn) {
            var lost = store(request);
        }
        return fault.answer;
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
        Producer producer = isNamed ? client.producer("s", "writer", 0) : client.producer("s");
        if (keepsSending) {
            var unused = producer.keepSending();
        }
        server.answer(this::respond);
        Random program = new Random(Seed.value() + 1);

        for (int wave = 0; wave < WAVES; wave++) {
            var unused = wave(producer, 1 + program.nextInt(7));
            if (!keepsSending) {
                settle(producer, program.nextBoolean());
            }
        }
        hasFaults = false;
        List<Long> last = wave(producer, 5);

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
        last.forEach(number -> assertEquals(number % BAD != 0, stored.contains(number), "event " + number));
    }
}
