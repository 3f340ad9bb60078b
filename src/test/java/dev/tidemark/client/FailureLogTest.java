package dev.tidemark.client;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.cli.FakeServer;
import dev.tidemark.client.TidemarkException.Stored;
import dev.tidemark.support.Waiting;
import java.lang.ref.WeakReference;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.logging.Logger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The warnings about failed sends that nobody looks at. */
class FailureLogTest {
    private final List<String> lines = new ArrayList<>();
    private final Queue<Runnable> planned = new ArrayDeque<>();
    private final TidemarkClient client = TidemarkClient.at("http://127.0.0.1:1");
    private long seconds;
    private Runnable handler = () -> {};
    private final UnseenFailures unseen =
            new UnseenFailures(new FailureLog(() -> TimeUnit.SECONDS.toNanos(seconds), planned::add, line -> {
                lines.add(seconds + ": " + line.replace("sends have failed unseen: ", ""));
                handler.run();
            }));

    @AfterEach
    void theTicksEnd() {
        pass(62);
        assertEquals(List.of(), List.copyOf(planned));
    }

    private void pass(int time) {
        for (int i = 0; i < time; i++) {
            seconds++;
            if (!planned.isEmpty()) {
                planned.remove().run();
            }
        }
    }

    private UnseenFailures.Watch fail(String stream) {
        return fail(client.producer(stream));
    }

    private UnseenFailures.Watch fail(Producer producer) {
        UnseenFailures.Watch watch = unseen.watch();
        watch.failed(producer, new IllegalStateException("why"));
        return watch;
    }

    @Test
    void eachStreamIsNamedAtOnceAndRepeatsShareALineAMinute() {
        for (int second = 0; second < 125; second++) {
            fail("a");
            fail(second < 30 ? "a" : "b");
            pass(1);
        }
        assertEquals(
                List.of(
                        "1: 2 to 'a' (why)",
                        "31: 1 to 'b' (why)",
                        "61: 89 to 'a' (why), 30 to 'b' (why)",
                        "121: 60 to 'a' (why), 60 to 'b' (why)"),
                lines);
        assertThrows(IllegalStateException.class, () -> unseen.raise(null));
    }

    @Test
    void aFailureThatWasSeenOrRaisedIsNotLogged() {
        fail("seen").seen();
        Producer flushed = client.producer("flushed");
        fail(flushed);
        assertThrows(IllegalStateException.class, () -> unseen.raise(flushed));
        fail("late");
        pass(5);
        fail("late");
        pass(5);
        assertThrows(IllegalStateException.class, () -> unseen.raise(null));
        pass(100);
        fail("late");
        pass(1);
        assertEquals(List.of("1: 1 to 'late' (why)", "111: 1 to 'late' (why)"), lines);
    }

    @Test
    void manyStreamsShareOneLineAndForgeNone() {
        for (int n = 0; n < 12_000; n++) {
            fail(n + "\n");
        }
        pass(2);
        assertEquals(1, lines.size());
        assertTrue(lines.get(0).endsWith("1 to '4 ' (why), 11995 to other streams"), lines::toString);
    }

    @Test
    void aHandlerThatSendsDoesNotLoop() {
        handler = () -> fail("log" + seconds);
        fail("a");
        pass(200);
        assertEquals(List.of("1: 1 to 'a' (why)"), lines);
    }

    @Test
    void aKeptFailureDoesNotHoldItsProducer() {
        Producer producer = client.producer("a");
        WeakReference<Producer> held = new WeakReference<>(producer);
        fail(producer);
        producer = null;
        Waiting.await().until(() -> {
            System.gc();
            return held.get() == null;
        });
    }

    @Test
    void aClientThatIsNeverIdleLogsEachStream() {
        List<String> logged = new CopyOnWriteArrayList<>();
        Logger logger = Logger.getLogger(Producer.class.getName());
        logger.setFilter(record -> !logged.add(record.getMessage()));
        try (FakeServer server = new FakeServer()) {
            server.answer(request -> request.uri().contains("slow")
                    ? FakeServer.Answer.silence()
                    : FakeServer.Answer.problem(409, "\"detail\":\"finished\""));
            TidemarkClient busy = TidemarkClient.builder(server.url())
                    .answerWithin(Waiting.DEADLINE.multipliedBy(2))
                    .deadline(Waiting.DEADLINE.multipliedBy(2))
                    .retryIf(failure -> false)
                    .build();
            var unused = busy.producer("slow").send(NewEvent.json("0")).exceptionally(failure -> null);
            for (String stream : List.of("first", "second")) {
                unused = busy.producer(stream).send(NewEvent.json("1"));
                Waiting.await()
                        .until(() -> logged.contains("sends have failed unseen: 1 to '" + stream + "' (409 finished)"));
            }
            server.stop();
            assertEquals(409, assertThrows(TidemarkException.class, busy::close).status());
        } finally {
            logger.setFilter(null);
        }
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            # producer and outcome of each failure | stored
            a:NO b:NO c:NO                         | NO
            a:UNKNOWN b:NO c:NO                    | UNKNOWN
            a:NO b:UNKNOWN c:NO                    | UNKNOWN
            a:NO b:NO c:UNKNOWN                    | UNKNOWN
            a:NO a:UNKNOWN a:NO                    | UNKNOWN
            a:NO a:UNKNOWN:seen b:UNKNOWN:seen     | NO
            a:NO:seen a:UNKNOWN                    | UNKNOWN
            """)
    void aFlushReportsTheOutcomeOfAllUnseenFailures(String failures, Stored stored) {
        Map<String, Producer> producers = new HashMap<>();
        for (String failure : failures.split(" ", -1)) {
            String[] words = failure.split(":", -1);
            UnseenFailures.Watch watch = unseen.watch();
            watch.failed(
                    producers.computeIfAbsent(words[0], client::producer),
                    DoubtTest.ofProxy(503).with(Stored.valueOf(words[1]), ""));
            if (failure.endsWith(":seen")) {
                watch.seen();
            }
        }
        assertEquals(
                stored,
                assertThrows(TidemarkException.class, () -> unseen.raise(null)).stored());
    }
}
