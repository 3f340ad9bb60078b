package dev.tidemark.client;

import static dev.tidemark.support.client.GroupCaller.range;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.support.Command;
import dev.tidemark.support.RunningServer;
import dev.tidemark.support.ServerProcess;
import dev.tidemark.support.Waiting;
import dev.tidemark.support.build.Nightly;
import dev.tidemark.support.build.TestJvms;
import dev.tidemark.support.client.GroupCaller;
import dev.tidemark.support.proxy.FrontProxy;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.CyclicBarrier;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** Consumer groups from the Java client and the command line. */
@Timeout(Waiting.TEST_DEADLINE_S)
class WorkersIT {
    @RegisterExtension
    static final RunningServer SERVER = new RunningServer(Map.of());

    private final TidemarkClient tidemark = TidemarkClient.at(SERVER.url());
    private final List<Integer> seen = new CopyOnWriteArrayList<>();

    private static GroupCaller filled(String stream, int events, String settings) {
        return GroupCaller.filled(SERVER.sharedApi(), stream, events, settings);
    }

    private int note(Event event) {
        int number = Integer.parseInt(event.text());
        seen.add(number);
        return number;
    }

    private static TidemarkException endOf(Worker worker) {
        return (TidemarkException)
                assertThrows(CompletionException.class, worker.done()::join).getCause();
    }

    @Test
    void handlersRunSideBySideAndEndTogether() {
        filled("side", 8, "");
        CyclicBarrier together = new CyclicBarrier(4);
        Worker worker = tidemark.consume("side", "g", Consume.defaults().as("w").concurrency(4), event -> {
            if (note(event) == 99) {
                throw new NotTried(new IllegalStateException("fatal"));
            }
            together.await(Waiting.DEADLINE_S, TimeUnit.SECONDS);
        });
        Group group = tidemark.group("side", "g");
        Waiting.await().until(() -> group.show().acknowledged() == 8);
        assertEquals(
                List.of("w", "w-2", "w-3", "w-4"),
                group.show().consumers().stream()
                        .map(one -> one.name())
                        .sorted()
                        .toList());
        tidemark.producer("side").append(NewEvent.json("99"));
        assertEquals(TidemarkException.SUBSCRIBER_FAILED, endOf(worker).type());
        assertThrows(IllegalArgumentException.class, () -> Consume.defaults().concurrency(0));
    }

    @Test
    void thePlainVerbsReachTheGroup() {
        filled("plain/1", 4, "");
        Group group = tidemark.group("plain/1", "a b/c");
        assertTrue(group.create(Map.of("ordered", false, "max_deliveries", 3)));
        assertFalse(group.create(Map.of()));

        List<Event> events = group.take("a", 4, Duration.ZERO).events();
        List<String> ids = events.stream().map(Event::id).toList();
        assertEquals(
                List.of(1L, 1L, 1L, 1L), events.stream().map(Event::deliveries).toList());
        assertEquals(new Group.Settled(1, List.of()), group.ack(ids.subList(0, 1)));
        assertEquals(new Group.Settled(3, ids.subList(0, 1)), group.extend("a", ids));
        assertEquals(
                1, group.release("a", ids.subList(1, 2), Duration.ofHours(1)).count());
        assertEquals(2, group.reject("a", ids.subList(2, 4), "bad").count());
        assertEquals("delayed", group.pending("a", null).events().get(0).state());
        assertEquals(
                List.of("bad"),
                group.dead(ids.get(2)).events().stream()
                        .map(Group.Pending::reason)
                        .toList());

        GroupInfo shown = group.show();
        assertEquals(
                List.of(1L, 1L, 2L, 0L),
                List.of(
                        shown.acknowledged(),
                        shown.pending(),
                        shown.dead(),
                        shown.behind().orElseThrow()));
        assertEquals("3", shown.settings().get("max_deliveries"));
        assertEquals("a", shown.consumers().get(0).name());
        assertEquals(1, group.retry(ids.subList(2, 3)).count());
        assertEquals(1, group.retryAll().count());
        assertNull(group.move("earliest").position());
        group.delete();
        group.delete();
        assertEquals(
                List.of("g"),
                tidemark.groups("plain/1").stream().map(GroupInfo::name).toList());
    }

    @Test
    void aFailedEventComesAgainAndARejectedOneDoesNot() {
        GroupCaller group = filled("failing", 4, "");
        Handler handler = event -> {
            int number = note(event);
            if (number == 1 && event.deliveries() == 1) {
                throw new IOException("not now");
            }
            if (number == 2) {
                throw new Rejection("never\n" + "ß".repeat(200));
            }
        };

        tidemark.consume("failing", "g", Consume.defaults().max(10).untilDone(), handler)
                .done()
                .join();

        assertEquals(List.of(0, 1, 2, 3, 1), seen);
        assertEquals(List.of(3, 0, 1), group.counts());
        assertEquals(
                "never " + "ß".repeat(97), group.pending("?dead=true").get(0).getString("reason"));
    }

    @Test
    void anOrderedGroupKeepsItsOrderOverAFailureAndAnEarlierRun() {
        GroupCaller group = filled("in-order", 5, "{'ordered':true,'ack_wait':'1h'}");
        assertEquals(1, group.take("me", 1, "0s").size());
        Handler handler = event -> {
            if (note(event) == 2 && event.deliveries() == 1) {
                throw new IOException("not now");
            }
        };

        tidemark.consume("in-order", "g", Consume.defaults().as("me").max(10).untilDone(), handler)
                .done()
                .join();

        assertEquals(List.of(0, 1, 2, 2, 3, 4), seen);
    }

    @Test
    void aSlowHandlerKeepsItsEventsAndClosingGivesTheRestBack() throws Exception {
        GroupCaller group = filled("slow", 3, "{'ack_wait':'2s'}");
        CountDownLatch working = new CountDownLatch(1);
        CountDownLatch finish = new CountDownLatch(1);
        Worker[] worker = new Worker[1];
        worker[0] = tidemark.consume("slow", "g", Consume.defaults().max(3), event -> {
            if (note(event) == 1) {
                working.countDown();
                finish.await();
                worker[0].close();
            }
        });
        working.await();

        assertEquals(List.of(), group.take("other", 3, "3s"));
        group.await("acknowledged", 1);
        finish.countDown();
        worker[0].done().join();

        assertEquals(List.of(0, 1), seen);
        assertEquals(List.of(2, 1, 0), group.counts());
        assertEquals("due", group.pending("").get(0).getString("state"));
    }

    @Test
    void aWorkerWaitsForItsStreamAndEndsWithItsGroup() throws Exception {
        CountDownLatch waits = new CountDownLatch(1);
        Worker worker =
                tidemark.consume("later", "g", Consume.defaults().settings(Map.of("after", "latest")), new Handler() {
                    @Override
                    public void handle(Event event) {
                        note(event);
                    }

                    @Override
                    public void disconnected(TidemarkException why, Duration retryIn) {
                        waits.countDown();
                    }
                });
        waits.await();
        GroupCaller group = new GroupCaller(SERVER.sharedApi(), "later", "g");
        group.append(0, 2);
        group.await("acknowledged", 2);

        assertEquals(204, group.call("DELETE", "", "").status());

        assertEquals(404, endOf(worker).status());
        assertEquals(List.of(0, 1), seen);
        assertEquals(
                400,
                endOf(tidemark.consume("later", "g", Consume.defaults().settings(Map.of("speed", 1)), this::note))
                        .status());
    }

    @Test
    void aClosedWorkerLeavesNoTakeBehind() {
        GroupCaller group = filled("closed", 0, "{'ack_wait':'none'}");
        try (Worker worker = tidemark.consume("closed", "g", this::note)) {
            group.await(shown -> shown.encode().contains(worker.consumer()));
        }
        group.append(0, 1);
        assertEquals(1, group.drain(1).size());
        assertEquals(List.of(), seen);
    }

    /** With {@code ack_wait} at an hour, only the workers can get back the events of an answer that was cut. */
    @Nightly
    @Test
    void workersShareAllEventsOverCutsAndAKill() throws Exception {
        GroupCaller group = filled("shared", 600, "{'ack_wait':'1h','max_deliveries':'none'}");
        try (FrontProxy proxy = new FrontProxy(SERVER::url)) {
            Random random = new Random(1);
            proxy.cutAfter(() -> random.nextInt(2_000, 20_000));
            CountDownLatch half = new CountDownLatch(300);
            CountDownLatch restarted = new CountDownLatch(1);
            Handler handler = event -> {
                note(event);
                half.countDown();
                if (half.getCount() == 0) {
                    restarted.await();
                }
            };
            List<Worker> workers = new ArrayList<>();
            for (int i = 0; i < 3; i++) {
                workers.add(TidemarkClient.at(proxy.url())
                        .consume("shared", "g", Consume.defaults().max(10).untilDone(), handler));
            }
            half.await();
            SERVER.process().kill();
            restarted.countDown();
            SERVER.killAndRestart();
            workers.forEach(worker -> worker.done().join());
        }
        assertEquals(range(0, 600), seen.stream().sorted().toList());
        assertEquals(List.of(600, 0, 0), group.at(SERVER.api()).counts());
    }

    @Nested
    class CommandLine {
        private static Command run(String... words) {
            return Command.against(SERVER.url(), words);
        }

        private static List<String> said(String... words) {
            return run(words).succeeded().lines().stream()
                    .map(line -> line.replaceAll(" +", " "))
                    .toList();
        }

        private static void assertFails(int exit, String words, Command command) {
            assertEquals(exit, command.exit(), command::err);
            assertTrue(command.err().contains(words), command::err);
        }

        @Test
        void groupsAreManaged() {
            GroupCaller group = new GroupCaller(SERVER.sharedApi(), "managed", "g");
            group.append(0, 3);
            assertEquals(
                    List.of("g: created"),
                    said("groups", "create", "managed", "g", "after=latest", "ordered=true", "filter=@ >= 0"));
            assertEquals(List.of("g: max_pending=2"), said("groups", "set", "managed", "g", "max_pending=2"));
            assertEquals(
                    List.of("g: goes on with the earliest event"), said("groups", "move", "managed", "g", "earliest"));
            assertEquals(
                    2,
                    group.settle("reject", "a", group.take("a", 9, "5s"), ",'reason':'too old'")
                            .getInteger("count"));

            List<String> list = said("groups", "list", "managed");
            assertEquals("GROUP CONSUMERS BEHIND LAG PENDING DEAD MISSED", list.get(0));
            assertTrue(list.get(1).matches("g 1 1 \\d+[sm] 0 2 0"), list::toString);
            assertTrue(said("groups", "list").contains("managed g 1 1 0 2 0"));
            assertTrue(said("groups", "show", "managed", "g").contains(" \"ordered\": true,"));
            List<String> dead = said("groups", "show", "managed", "g", "--dead");
            assertTrue(dead.size() == 3 && dead.get(1).matches("EVT\\w{11} dead 1 \\d+[sm] a too old"), dead::toString);

            String id = dead.get(1).split(" ", 2)[0];
            assertFails(
                    1, "no dead letters: EVT00000000001", run("groups", "retry", "managed", "g", id, "EVT00000000001"));
            assertEquals(List.of(0, 1, 1), group.counts());
            assertFails(1, "no dead letters: " + id, run("groups", "discard", "managed", "g", id));
            assertFails(2, "or --all", run("groups", "discard", "managed", "g"));
            assertEquals(List.of("g: 1 dead letter is discarded"), said("groups", "discard", "managed", "g", "--all"));
            assertEquals(List.of(1, 1, 0), group.counts());
            assertEquals(
                    1, group.settle("reject", "a", group.take("a", 1, "5s"), "").getInteger("count"));
            assertEquals(List.of("g: 1 dead letter is discarded"), said("groups", "discard", "managed", "g", id));
            assertFails(2, "a key is one path", run("groups", "create", "managed", "h", "order_key=account"));
            assertEquals(List.of("g: deleted"), said("groups", "delete", "managed", "g"));
            assertFails(1, "has no group 'g'", run("groups", "set", "managed", "g", "ack_wait=1s"));
            assertEquals(201, group.put("").status());
            assertEquals(List.of("all groups: deleted"), said("groups", "delete", "managed", "--all"));
            assertEquals(404, group.call("GET", "", "").status());
        }

        @Test
        void consumePrintsAndAcknowledges() {
            GroupCaller group = filled("printed", 3, "");
            assertEquals(
                    List.of("0", "1", "2"),
                    said("consume", "printed", "g", "--until-done", "--max", "2", "--output", "data"));
            assertEquals(List.of(3, 0, 0), group.counts());
        }

        @Test
        void consumeGoesOnOverCutAnswers() throws Exception {
            filled("cut", 100, "{'ordered':true,'ack_wait':'1h','max_deliveries':'none'}");
            try (FrontProxy proxy = new FrontProxy(SERVER::url)) {
                Random random = new Random(1);
                proxy.cutAfter(() -> random.nextInt(2_000, 6_000));
                Command consume = Command.against(
                        proxy.url(), "consume", "cut", "g", "--until-done", "--max", "4", "--output", "data");
                assertEquals(
                        range(0, 100).stream().map(String::valueOf).toList(),
                        consume.succeeded().lines());
                assertTrue(consume.err().contains("trying again"), consume::err);
            }
        }

        @Test
        void theExitCodeOfACommandDecides() {
            GroupCaller group = filled("run", 3, "");
            String script = "n=$(cat); echo $n $EVENT_DELIVERIES $EVENT_CONTENT_TYPE ${#EVENT_ID};"
                    + " case $n$EVENT_DELIVERIES in 01) exit 1;; 1?) exit 65;; esac";

            List<String> lines = said("consume", "run", "g", "--until-done", "--max", "3", "--", "sh", "-c", script);

            assertEquals(
                    List.of("0 1", "1 1", "2 1", "0 2").stream()
                            .map(line -> line + " application/json 14")
                            .toList(),
                    lines);
            assertEquals(List.of(2, 0, 1), group.counts());
            assertEquals("exit code 65", group.pending("?dead=true").get(0).getString("reason"));
        }

        @Test
        void aMistakeEndsTheRunAndCostsNoEvent() {
            GroupCaller group = filled("mistaken", 2, "");
            assertFails(2, "put -- before the command", run("consume", "mistaken", "g", "true"));
            assertFails(2, "no-such-program", run("consume", "mistaken", "g", "--", "no-such-program"));
            assertFails(
                    3,
                    "can't reach",
                    Command.against("http://127.0.0.1:" + TestJvms.freePort(), "consume", "mistaken", "g"));
            assertEquals(List.of(0, 1, 0), group.counts());
            assertEquals("due", group.pending("").get(0).getString("state"));
        }

        @Test
        void aSignalLetsTheEventUnderWayFinish(@TempDir Path dir) throws Exception {
            GroupCaller group = filled("signalled", 3, "{'ack_wait':'1h'}");
            // The command stops its own consumer, and goes on for a while.
            List<String> words = List.of(
                    "consume",
                    "signalled",
                    "g",
                    "--max",
                    "3",
                    "--url",
                    SERVER.url(),
                    "--",
                    "sh",
                    "-c",
                    "kill $PPID; sleep 2; cat");
            Path out = dir.resolve("out");
            Process process = new ProcessBuilder(Command.command(words))
                    .redirectOutput(out.toFile())
                    .start();

            assertEquals(ServerProcess.TERMINATED, process.waitFor());
            assertEquals("0\n", Files.readString(out));
            assertEquals(List.of(1, 2, 0), group.counts());
            assertEquals("due", group.pending("").get(0).getString("state"));
        }
    }
}
