package dev.tidemark.client;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.support.Command;
import dev.tidemark.support.RunningServer;
import dev.tidemark.support.Waiting;
import dev.tidemark.support.client.GroupCaller;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Semaphore;
import java.util.stream.Stream;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** The deliveries that count, and what a worker leaves behind. */
@Timeout(Waiting.TEST_DEADLINE_S)
class FailingJobsIT {
    @RegisterExtension
    static final RunningServer SERVER = new RunningServer(Map.of());

    private static final String ONE_TRY = "{'max_deliveries':1,'ack_wait':'1h'}";
    private static final Consume BATCH = Consume.defaults().max(10).untilDone();

    private final TidemarkClient tidemark = TidemarkClient.at(SERVER.url());
    private final List<String> seen = new CopyOnWriteArrayList<>();

    private static GroupCaller filled(String stream, int events, String settings) {
        return GroupCaller.filled(SERVER.sharedApi(), stream, events, settings);
    }

    private List<String> lastFailures(String stream) {
        return tidemark.group(stream, "g")
                .deadLetters()
                .map(PendingEvent::lastFailure)
                .toList();
    }

    @Test
    void aStopCostsNoDeliveryAndARandomNameLeaves() {
        GroupCaller group = filled("stopped", 5, ONE_TRY);
        CompletableFuture<Worker> worker = new CompletableFuture<>();
        worker.complete(tidemark.consume(
                "stopped",
                "g",
                BATCH.timeout(Duration.ofHours(1)),
                event -> worker.join().close()));
        worker.join().done().join();
        assertEquals(List.of(1, 4, 0), group.counts());

        try (Worker idle =
                tidemark.consume("stopped", "g", event -> seen.add(event.text() + "/" + event.deliveries()))) {
            group.await("acknowledged", 5);
            assertFalse(idle.done().isDone());
        }
        assertEquals(List.of("1/1", "2/1", "3/1", "4/1"), seen);
        assertEquals(0, group.show().getInteger("consumer_count"));
    }

    @Test
    void onlyTheEventThatEndsAWorkerCounts() {
        GroupCaller group = filled("fatal", 3, ONE_TRY);
        Worker worker = tidemark.consume("fatal", "g", BATCH, event -> {
            throw new OutOfMemoryError();
        });
        assertThrows(CompletionException.class, worker.done()::join);
        assertEquals(List.of(0, 2, 1), group.counts());
        assertEquals(List.of("java.lang.OutOfMemoryError"), lastFailures("fatal"));
    }

    @Test
    void anErrorOfOneJobOrAnInterruptFlagFailsOnlyThatDelivery() {
        for (Consume options : List.of(BATCH, BATCH.timeout(Duration.ofHours(1)))) {
            String stream = "errors-" + seen.size();
            GroupCaller group = filled(stream, 5, ONE_TRY);
            tidemark.consume(stream, "g", options, event -> {
                        seen.add(event.text());
                        switch (event.text()) {
                            case "0" -> throw new StackOverflowError();
                            case "1" -> throw new AssertionError("wrong");
                            case "2" -> {
                                Thread.currentThread().interrupt();
                                throw new IOException("interrupted");
                            }
                            default -> Thread.currentThread().interrupt();
                        }
                    })
                    .done()
                    .join();
            assertEquals(List.of(2, 0, 3), group.counts());
            assertEquals(
                    List.of("java.lang.StackOverflowError", "java.lang.AssertionError: wrong", "interrupted"),
                    lastFailures(stream));
        }
    }

    @Test
    void aBadEventInAnOrderedGroupUsesUpOnlyItsOwnDeliveries() {
        GroupCaller group = filled("ordered", 4, "{'ordered':true,'max_deliveries':2}");
        tidemark.consume("ordered", "g", BATCH, event -> {
                    seen.add(event.text() + "/" + event.deliveries());
                    if (event.text().equals("1")) {
                        throw new IOException("database\nis locked");
                    }
                })
                .done()
                .join();
        assertEquals(List.of("0/1", "1/1", "1/2", "2/1", "3/1"), seen);
        assertEquals(List.of(3, 0, 1), group.counts());
        assertEquals(List.of("database is locked"), lastFailures("ordered"));
    }

    @Test
    void aHandlerThatIgnoresItsTimeLimitIsLeftBehind() {
        filled("hung", 1, ONE_TRY);
        Semaphore never = new Semaphore(0);
        tidemark.consume("hung", "g", BATCH.timeout(Duration.ofMillis(10)), event -> never.acquireUninterruptibly())
                .done()
                .join();
        never.release();
        assertEquals(List.of("timed out after 10ms"), lastFailures("hung"));
    }

    @Test
    void aGroupShowsItsKeyAndItsWaitingEvents() {
        assertEquals(
                1,
                filled("keyed", 3, "{'order_key':'@.account'}")
                        .take("a", 3, "10s")
                        .size());
        GroupStatus status = tidemark.group("keyed", "g").status();
        assertEquals(Optional.of("@.account"), status.info().orderKey());
        assertEquals(2, status.waiting());
        assertTrue(status.oldestPendingMs().isPresent());
        String row = Command.against(SERVER.url(), "groups", "list", "keyed", "--wide")
                .lines()
                .get(1);
        assertTrue(row.matches(".* \\d+s +2  @.account  the last 3 events have no key .*"), row);
    }

    @Test
    void aPostponementIsNoFailureAndKeepsTheOrder() {
        GroupCaller group = filled("postponed", 3, "{'ordered':true,'max_deliveries':1}");
        Handler handler = new Handler() {
            @Override
            public void handle(Event event) {
                seen.add(event.text() + "/" + event.deliveries());
                if (seen.size() == 2 || seen.size() == 4) {
                    throw new Postponement(seen.size() == 2 ? Duration.ofMillis(5) : Duration.ofHours(36));
                }
            }

            @Override
            public void failed(Event event, Exception why) {
                seen.add("failed");
            }
        };
        try (Worker worker = tidemark.consume("postponed", "g", BATCH, handler)) {
            group.await(shown -> shown.getInteger("acknowledged") == 2 && shown.getInteger("scheduled") == 1);
            assertFalse(worker.done().isDone());
        }
        assertEquals(List.of("0/1", "1/1", "1/1", "2/1"), seen);
        String table =
                Command.against(SERVER.url(), "groups", "list", "postponed").text();
        assertTrue(table.matches("(?s).* 1 scheduled, next in (1d|35h)\n"), table);
    }

    @Nested
    class CommandLine {
        private static List<String> words(String stream, String... more) {
            return Stream.concat(
                            Stream.of("consume", stream, "g", "--url", SERVER.url(), "--until-done", "--max", "9"),
                            Stream.of(more))
                    .toList();
        }

        @Test
        void aProgramThatCannotStartCostsNoDelivery(@TempDir Path dir) throws IOException {
            GroupCaller group = filled("typo", 3, ONE_TRY);
            Path script = Files.writeString(dir.resolve("script"), "#!/bin/sh\r\n");
            assertTrue(script.toFile().setExecutable(true));
            assertEquals(2, Command.run(words("typo", "--", "./typo")).exit());
            assertEquals(
                    2,
                    Command.run(words("typo", "--shield", "--", script.toString()))
                            .exit());
            assertEquals(List.of(0, 3, 0), group.counts());
        }

        @Test
        void aMistypedPathIsReportedAndExitCode75FailsWithoutItsOption() {
            filled("mistyped", 1, "{'due_at':'@.sendat','max_deliveries':1}");
            String notes = Command.run(words("mistyped", "--", "sh", "-c", "exit 75"))
                    .succeeded()
                    .err();
            assertTrue(notes.contains("no time at the path of due_at, @.sendat"), notes);
            assertEquals(List.of("exit code 75"), lastFailures("mistyped"));
        }

        @Test
        void aStuckKeyIsListedAndItsDelayCanBeEnded() {
            GroupCaller group = filled("stuck", 1, "{'order_key':'@'}");
            group.settle("release", "a", group.take("a", 1, "10s"), ",'delay':'1h','reason':'down'");
            String list = Command.against(SERVER.url(), "groups", "show", "stuck", "g", "--pending", "--wide")
                    .text();
            assertTrue(list.matches(".* KEY +LAST_FAILURE\n.* 0 +down\n"), list);
            assertEquals(0, tidemark.group("stuck", "g").retryAll().count());
            Command.against(SERVER.url(), "groups", "retry", "stuck", "g", "--delayed")
                    .succeeded();
            assertEquals(2, group.take("a", 1, "0s").get(0).getInteger("deliveries"));
        }

        @Test
        void aJobThatTimesOutIsReportedAsADeadLetter() {
            filled("late", 0, ONE_TRY);
            var unused = tidemark.producer("late").append(NewEvent.text("more than a pipe holds".repeat(10_000)));
            String notes = Command.run(words("late", "--timeout", "50ms", "--", "sleep", "600"))
                    .succeeded()
                    .err();
            assertTrue(notes.endsWith("it is a dead letter\n"), notes);
            String list = Command.against(SERVER.url(), "groups", "show", "late", "g", "--dead", "--wide")
                    .text();
            assertTrue(list.endsWith("max_deliveries  timed out after 50ms\n"), list);
        }

        @Test
        void aShieldedJobSurvivesASignalToTheWorkersGroup() throws Exception {
            GroupCaller group = filled("shielded", 1, ONE_TRY);
            List<String> command = new ArrayList<>(List.of("setsid"));
            command.addAll(Command.command(words(
                    "shielded",
                    "--shield",
                    "--",
                    "sh",
                    "-c",
                    "kill -s TERM -- -$PPID && while read -r n; do echo got $n; done")));
            assertEquals("got 0\n", outputOf(new ProcessBuilder(command)));
            assertEquals(List.of(1, 0, 0), group.counts());
        }

        @Test
        void argumentsAndEnvironmentReachTheProgramInAnyLocale() throws Exception {
            filled("locale", 1, ONE_TRY);
            String word = "März 'a' \\n %s $HOME 🌊\n";
            ProcessBuilder consume = new ProcessBuilder(Command.command(
                    words("locale", "--", "env", "word=" + word, "printenv", "word", "LC_ALL", "log.level")));
            consume.environment().putAll(Map.of("LC_ALL", "C", "log.level", "debug"));
            assertEquals(word + "\nC\ndebug\n", outputOf(consume));
        }

        private static String outputOf(ProcessBuilder program) throws IOException {
            return new String(program.start().getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        }
    }
}
