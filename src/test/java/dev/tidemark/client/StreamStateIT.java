package dev.tidemark.client;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.support.Command;
import dev.tidemark.support.RunningServer;
import dev.tidemark.support.Waiting;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** Writers and readers whose stream isn't as they think. */
@Timeout(Waiting.TEST_DEADLINE_S)
class StreamStateIT {
    @RegisterExtension
    static final RunningServer SERVER = new RunningServer(Map.of());

    private static final NewEvent ONE = NewEvent.json("1");

    private final TidemarkClient tidemark = TidemarkClient.at(SERVER.url());

    private List<String> names(String prefix) {
        return tidemark.streams(prefix).map(ListedStream::name).toList();
    }

    @Test
    void theCursorOfAnEmptyStreamDoesNotCreateItAgain() {
        assertTrue(tidemark.create("emptied", Map.of()));
        Expect start = Expect.last(tidemark.tail("emptied", 1).cursor());
        tidemark.delete("emptied");
        assertEquals(
                412,
                assertThrows(
                                TidemarkException.class,
                                () -> tidemark.producer("emptied").append(ONE, start))
                        .status());
        assertEquals(List.of(), names("emptied"));
    }

    @Test
    void aConditionalAppendIsStoredOnlyAtTheExpectedEnd() {
        Producer producer = tidemark.producer("account");
        Appended first = producer.append(ONE, Expect.empty());
        Appended second = producer.append(ONE, Expect.last(first.last()));
        for (Expect stale : List.of(Expect.empty(), Expect.last(first.cursor()))) {
            TidemarkException refused = assertThrows(TidemarkException.class, () -> producer.append(ONE, stale));
            assertEquals(
                    List.of(412, TidemarkException.Stored.NO, second.cursor()),
                    List.of(refused.status(), refused.stored(), refused.field("cursor")));
        }
        assertTrue(tidemark.producer("account", producer.id(), 0, 1)
                .append(ONE, Expect.last(first.last()))
                .duplicate());
        assertEquals(2, tidemark.tail("account", 9).events().size());
    }

    @Test
    void aWriterWarnsOnceOfANewStream() {
        List<String> warnings = new ArrayList<>();
        Producer producer = tidemark.producer("warned").onWarning(warnings::add);
        producer.append(ONE);
        tidemark.delete("warned");
        producer.append(ONE);
        producer.append(ONE);
        assertEquals(1, warnings.size());
        assertEquals(2, tidemark.tail("warned", 9).events().size());
    }

    @Test
    void aWriterWarnsOnceOfALifetimeThatItsStreamLacks() {
        List<String> warnings = new ArrayList<>();
        Producer producer = tidemark.producer("lasting").onWarning(warnings::add);
        producer.append(ONE);
        producer.expireAfter(Duration.ofHours(1)).append(ONE);
        producer.append(ONE);
        assertEquals(1, warnings.size());
        assertTrue(warnings.get(0).contains("expire_after=none"), warnings::toString);
    }

    @Test
    void aStrictWriterToleratesOtherWritersAndCreatesNoNewStream() {
        for (int stripes : List.of(1, 2)) {
            String stream = "strict/" + stripes;
            assertTrue(tidemark.create(stream, Map.of("stripes", stripes)));
            Producer producer = tidemark.producer(stream).failIfRecreated();
            producer.append(ONE);
            tidemark.producer(stream).append(ONE);
            producer.append(ONE);
            assertEquals(3, tidemark.tail(stream, 9).events().size());
            assertEquals(List.of(stream), names("strict/"));
            tidemark.delete(stream);
            TidemarkException gone = assertThrows(TidemarkException.class, () -> producer.append(ONE));
            assertEquals(
                    List.of(TidemarkException.RECREATED, TidemarkException.Stored.NO),
                    List.of(gone.type(), gone.stored()));
            assertEquals(List.of(), names("strict/"));
        }
    }

    @Test
    void aLimitedWaitForAStreamEnds() {
        Duration limit = Duration.ofMillis(50);
        for (CompletableFuture<Void> done : List.of(
                tidemark.subscribe("never", Follow.earliest().waiting(limit), event -> {})
                        .done(),
                tidemark.consume("never", "g", Consume.defaults().waiting(limit), event -> {})
                        .done())) {
            String why = assertThrows(CompletionException.class, done::join)
                    .getCause()
                    .getMessage();
            assertTrue(why.startsWith("404 there is no stream 'never' after 50ms"), why);
        }
        Command read = Command.against(SERVER.url(), "read", "never", "--follow", "--wait-for", "50ms");
        assertEquals(1, read.exit(), read::err);
    }

    @Test
    void theConditionOfACommandHoldsOverItsBatches(@TempDir Path dir) throws IOException {
        String file =
                Files.writeString(dir.resolve("lines"), "1\n".repeat(1_001)).toString();
        assertEquals(
                0,
                Command.against(SERVER.url(), "append", "once", file, "--if-empty")
                        .exit());
        assertEquals(
                1,
                Command.against(SERVER.url(), "append", "once", file, "--if-empty")
                        .exit());
        assertEquals(1_001, tidemark.tail("once", 9_999).events().size());
    }

    @Test
    void aCommandWhoseStreamIsGoneWarnsOrFails() throws Exception {
        assertEquals(0, appendAcrossADeletion("piped/warns", "--finish"));
        assertEquals(1, appendAcrossADeletion("piped/fails", "--fail-if-recreated"));
        assertEquals(List.of("piped/warns"), names("piped/"));
    }

    private int appendAcrossADeletion(String stream, String option) throws Exception {
        Process append = new ProcessBuilder(Command.command(
                        List.of("append", stream, "--url", SERVER.url(), "--retry-for", "forever", option)))
                .start();
        try (OutputStream input = append.getOutputStream()) {
            input.write(new byte[] {'1', '\n'});
            input.flush();
            Waiting.await()
                    .ignoreExceptions()
                    .until(() -> tidemark.tail(stream, 1).events().size() == 1);
            tidemark.delete(stream);
            input.write('2');
        }
        String notes = new String(append.getErrorStream().readAllBytes(), StandardCharsets.UTF_8);
        assertTrue(notes.contains("expired or was deleted"), notes);
        return append.waitFor();
    }
}
