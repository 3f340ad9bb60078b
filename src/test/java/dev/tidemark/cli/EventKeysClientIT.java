package dev.tidemark.cli;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.client.Appended;
import dev.tidemark.client.NewEvent;
import dev.tidemark.client.Producer;
import dev.tidemark.client.TidemarkClient;
import dev.tidemark.client.TidemarkException;
import dev.tidemark.support.RunningServer;
import dev.tidemark.support.Waiting;
import dev.tidemark.support.client.Api;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Idempotency keys of events in {@code tidemark append}, and in the Java client below it. */
@Timeout(Waiting.TEST_DEADLINE_S)
class EventKeysClientIT {
    @RegisterExtension
    static final RunningServer SERVER = new RunningServer(Map.of());

    private static NewEvent row(int n) {
        return NewEvent.json(Integer.toString(n)).withKey("row-" + n);
    }

    private static List<String> stored(String stream) {
        return SERVER.api().payloads(Api.stream(stream) + "/events");
    }

    private static List<String> numbers(int count) {
        return IntStream.range(0, count).mapToObj(Integer::toString).toList();
    }

    private static Run append(String input, int exitCode, String... args) {
        Run run = new Run().input(input);
        int code = run.command(Stream.of(Stream.of("append", "--url", SERVER.url()), Stream.of(args))
                .flatMap(part -> part)
                .toArray(String[]::new));
        assertEquals(exitCode, code, run::err);
        return run;
    }

    @Test
    void keyedCallsShareRequestsAndEachGetsItsOwnOutcome() {
        try (TidemarkClient client = TidemarkClient.at(SERVER.url())) {
            Producer producer = client.producer("sent");
            assertFalse(producer.appendWithKey("row-0", NewEvent.json("0")).duplicate());
            Appended grown = producer.append(List.of(row(0), row(1), row(2)));
            assertEquals(List.of(2L, 1L), List.of(grown.count(), grown.duplicates()));

            List<CompletableFuture<Appended>> sent = IntStream.range(0, 2_000)
                    .mapToObj(n -> producer.send(n == 1 ? NewEvent.json("-1").withKey("row-1") : row(n)))
                    .toList();
            TidemarkException changed = (TidemarkException)
                    assertThrows(CompletionException.class, sent.get(1)::join).getCause();
            assertEquals(409, changed.status());
            assertEquals(TidemarkException.Stored.NO, changed.stored());
            for (int n = 2; n < sent.size(); n++) {
                assertEquals(n < 3, sent.get(n).join().duplicate());
            }
            assertTrue(Api.figure(SERVER.api().get("/metrics").text(), "tidemark_append_seconds_count\\{ack=\"live\"}")
                    < 1_000);
            assertEquals(0, producer.seq());
            assertEquals(numbers(2_000), stored("sent"));
        }
    }

    @Test
    void eventsWithoutAKeyMayGoAlong() {
        try (TidemarkClient client = TidemarkClient.at(SERVER.url())) {
            assertEquals(
                    2,
                    client.producer("a")
                            .append(List.of(row(0), NewEvent.json("1")))
                            .count());
            Map<String, Appended> many =
                    client.appendMany(Map.of("a", List.of(row(0), row(2)), "b", List.of(NewEvent.json("0"))));
            assertEquals(1, many.get("a").duplicates());
            assertEquals(numbers(3), stored("a"));
            assertEquals(numbers(1), stored("b"));
        }
    }

    @Test
    void aFileThatHasGrownAddsOnlyItsNewLines() {
        var unused = append("{\"id\":1}\r\n{\"id\":\"b\"}\r\n", 0, "file", "--key-field", "@.id");
        Run again = append("{\"id\":1}\n\n{\"id\":\"b\"}\n{\"id\":3}", 0, "file", "--key-field", "@.id");
        assertTrue(again.out().contains("1 event,") && again.out().contains("2 lines were stored before"), again::out);

        String changed = append("\n{\"id\":3,\"more\":true}\n", 1, "file", "--key-field", "@.id")
                .err();
        assertTrue(changed.contains("line 2"), changed);
        String lacking = append(
                        "{\"id\":4}\n{\"id\":null}\n{\"id\":5}\n",
                        1,
                        "file",
                        "--key-field",
                        "@.id",
                        "--bad-lines",
                        "fail")
                .err();
        assertTrue(lacking.contains("line 2 has no key"), lacking);
        assertEquals(List.of("{\"id\":1}", "{\"id\":\"b\"}", "{\"id\":3}", "{\"id\":4}"), stored("file"));
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "{\"id\":1,\"n\":NaN}|JSON has no NaN",
                "{\"id\":1}{\"id\":2}|exactly one is allowed",
                "[{\"id\":1}]|--split",
                "{\"n\":1}|a number, or a string"
            })
    void aLineWithoutAKeyIsRefusedWithItsCause(String line, String cause) {
        String refusal = append(line + "\n", 1, "causes", "--key-field", "@.id", "--bad-lines", "fail")
                .err();
        assertTrue(refusal.contains("line 1 ") && refusal.contains(cause), refusal);
    }

    @Test
    void envelopesBringTheirKeys() {
        String lines = "{\"idempotency_key\":\"a\",\"data\":0}\n{\"data\":1}\n{\"idempotency_key\":\"b\",\"data\":2}\n";
        for (int run = 0; run < 2; run++) {
            var unused = append(lines, 0, "envelopes", "--envelopes");
        }
        assertEquals(List.of("0", "1", "2", "1"), stored("envelopes"));
    }
}
