package dev.tidemark.group;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.support.Command;
import dev.tidemark.support.Seed;
import dev.tidemark.support.ServerProcess;
import dev.tidemark.support.Waiting;
import dev.tidemark.support.build.Nightly;
import dev.tidemark.support.client.Api;
import dev.tidemark.support.client.GroupAt;
import dev.tidemark.support.cluster.LocalCluster;
import dev.tidemark.support.cluster.NodeProcess;
import dev.tidemark.support.load.Ledger;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.net.http.HttpRequest;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.IntPredicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/**
 * Eight workers share a stream that is mostly archived, while workers and servers are killed. Every event is processed, none comes again
 * after its acknowledgement was answered, and two poisonous events end as the only dead letters. A backup from the middle of that is
 * restored, and undoes only later acknowledgements. Redis and the disk stay whole.
 *
 * <p>Properties: {@code tidemark.events}, {@code tidemark.rounds} (kills of a server), {@code tidemark.spread} (members of the cluster's
 * stream), and {@code tidemark.seed}, which repeats the choices but not the timing.
 */
@Nightly
class GroupHarnessIT {
    private static final int EVENTS = Integer.getInteger("tidemark.events", 20_000);
    private static final int ROUNDS = Integer.getInteger("tidemark.rounds", 1);
    private static final int SPREAD = Integer.getInteger("tidemark.spread", 1);
    private static final int ARCHIVED = EVENTS / 10 * 9;
    private static final int WORKER_KILL_MS = EVENTS < 100_000 ? 500 : 2_000;
    private static final int BATCH = 5_000;
    private static final String STREAM = "orders";
    private static final String GROUP = Api.stream(STREAM) + "/groups/billing";

    private final long seed = Seed.value();
    private final Random random = new Random(seed);

    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    Path dir;

    private GroupWork work;
    private int appended;

    /** @param events number of events that the stream had */
    private record BackedUp(long began, long ended, int events) {}

    @BeforeEach
    void choosePoisons() {
        System.out.println("GroupHarnessIT: -Dtidemark.seed=" + seed);
        int poison = random.nextInt(ARCHIVED);
        work = new GroupWork(EVENTS, poison, (poison + 1 + random.nextInt(ARCHIVED - 1)) % ARCHIVED);
    }

    @Test
    void aServerIsKilled() {
        Path data = dir.resolve("data");
        AtomicReference<ServerProcess> server = new AtomicReference<>(ServerProcess.start(data));
        AtomicReference<Api> api = new AtomicReference<>(server.get().api());
        BackedUp backup;
        try {
            backup = run("one server", api::get, "{}", () -> {
                server.get().kill();
                server.get().assertCleanLog();
                server.set(ServerProcess.start(data));
                api.set(server.get().api());
            });
            server.get().assertCleanLog();
        } finally {
            server.get().close();
        }
        restore(backup);
    }

    @Test
    void nodesAreKilled() throws IOException {
        Ledger logs = new Ledger();
        BackedUp backup;
        try (LocalCluster cluster = LocalCluster.withFailover(dir)) {
            cluster.start();
            String settings = SPREAD > 1 ? "{\"spread\":" + SPREAD + "}" : "{}";
            backup = run("a cluster", cluster::api, settings, () -> killNode(cluster, logs));
            cluster.checkLogs(logs);
        }
        logs.assertClean();
        restore(backup);
    }

    /** Kills the node that has the group, or a member. The node comes back at once, or after the others have taken over. */
    private void killNode(LocalCluster cluster, Ledger logs) {
        NodeProcess node = SPREAD > 1
                ? cluster.owner(STREAM, random.nextBoolean() ? 0 : random.nextInt(SPREAD))
                : cluster.owner(STREAM);
        node.process().kill();
        if (random.nextInt(3) > 0) {
            Api other = cluster.apiBeside(node);
            await("another node has the group", work, () -> other.get(GROUP).status() == 200);
            int before = work.acknowledged.get();
            await("the workers go on", work, () -> work.acknowledged.get() > before);
        }
        node.restart(logs);
        cluster.awaitBalance();
    }

    private BackedUp run(String name, Supplier<Api> api, String settings, Runnable kill) {
        assertEquals(201, api.get().put(STREAM, settings).status());
        append(api, ARCHIVED);
        assertEquals(200, api.get().fold(STREAM).status());
        String ofGroup = "{\"ack_wait\":\"2s\",\"max_deliveries\":8,\"max_pending\":10000}";
        assertEquals(201, new GroupAt(api.get(), STREAM, "billing").put(ofGroup).status());
        // One share for each kill, one for the backup, and one that a restored server has to give again in any case.
        int share = ARCHIVED / (ROUNDS + 2);
        int backupRound = random.nextInt(ROUNDS + 1);
        BackedUp backup = null;
        work.hurryUntil = 0;
        try (GroupCrew crew = new GroupCrew(GROUP, () -> api.get().url(), work, WORKER_KILL_MS, random.nextLong())) {
            for (int round = 0, kills = 0; round <= ROUNDS; round++) {
                int due = round * share + share / 10 + random.nextInt(share / 2);
                work.hurryUntil = (round + 1) * share;
                await(due + " events are acknowledged", work, () -> work.acknowledged.get() >= due);
                if (round == backupRound) {
                    backup = backUp(api.get());
                } else {
                    kill.run();
                    append(api, ARCHIVED + (EVENTS - ARCHIVED) / (ROUNDS + 1) * ++kills);
                }
            }
            work.hurryUntil = Integer.MAX_VALUE;
            append(api, EVENTS);
            assertFinishes(api, work, EVENTS, 0);
            assertProcessed(work, EVENTS, n -> true);
            assertEquals(0, work.gaps.get(), "gaps");
            assertTrue(crew.kills() > 0, "no worker was killed");
            System.out.printf(
                    "GroupHarnessIT, %s: %d events, %d kills of servers, %d of workers; %d deliveries were repeats,"
                            + " none after an answered acknowledgement; 2 dead letters; 0 mismatches%n",
                    name, EVENTS, ROUNDS, crew.kills(), work.givenAgain.get());
        }
        return backup;
    }

    private void append(Supplier<Api> api, int upTo) {
        while (appended < upTo) {
            int end = Math.min(upTo, appended + BATCH);
            String lines =
                    IntStream.range(appended, end).mapToObj(n -> n + "\n").collect(Collectors.joining());
            await("the events from " + appended + " on are stored", work, () -> {
                Api node = api.get();
                HttpRequest.Builder request = node.request(Api.stream(STREAM) + "/events")
                        .headers("Content-Type", "application/x-ndjson", "Idempotency-Key", "from-" + appended)
                        .POST(HttpRequest.BodyPublishers.ofString(lines));
                return node.send(request).status() / 100 == 2;
            });
            appended = end;
        }
    }

    private BackedUp backUp(Api api) {
        long began = work.now();
        Command.against(api.url(), "backup", dir.resolve("backup").toString()).succeeded();
        return new BackedUp(began, work.now(), appended);
    }

    private void restore(BackedUp backup) {
        Path data = dir.resolve("restored");
        Command.run(List.of("restore", dir.resolve("backup").toString(), "--data", data.toString()))
                .succeeded();
        GroupWork again = work.asBackedUp(backup.began);
        try (ServerProcess server = ServerProcess.start(data);
                GroupCrew crew = new GroupCrew(GROUP, server::url, again, WORKER_KILL_MS, random.nextLong())) {
            Api api = server.api();
            // A restored stream ends with a gap of unknown size, which counts as one event.
            assertFinishes(() -> api, again, backup.events, 1);
            assertProcessed(again, backup.events, n -> work.processedAt(n) > backup.ended);
            server.assertCleanLog();
            long repeated = IntStream.range(0, backup.events)
                    .filter(n -> again.processedAt(n) != 0)
                    .count();
            assertTrue(repeated > 0, "the workers had finished before the backup");
            System.out.printf(
                    "GroupHarnessIT, restored: %d of %d events came again, none that was acknowledged before the backup;"
                            + " %d kills of workers%n",
                    repeated, backup.events, crew.kills());
        }
    }

    private static void assertFinishes(Supplier<Api> api, GroupWork notes, int events, int missed) {
        await("the group has no event left", notes, () -> {
            Api.Answer shown = api.get().get(GROUP);
            return shown.status() == 200
                    && shown.json().getInteger("passed") >= events + missed
                    && shown.json().getInteger("pending") == 0;
        });
        JsonObject group = api.get().get(GROUP).json();
        assertEquals(
                List.of(events + missed, events - 2, 2, missed),
                List.of("passed", "acknowledged", "dead", "missed").stream()
                        .map(group::getInteger)
                        .toList(),
                group::encode);
        Set<String> dead = api.get().get(GROUP + "/pending?dead=true").json().getJsonArray("events").stream()
                .map(event -> ((JsonObject) event).getString("id"))
                .collect(Collectors.toSet());
        assertEquals(Set.copyOf(notes.poisonIds.values()), dead);
        JsonObject audit = api.get().get(Api.stream(STREAM) + "/audit").json();
        assertEquals(0, audit.getInteger("mismatches"), audit::encode);
        assertEquals(1, audit.getJsonArray("groups").size(), audit::encode);
        Command.against(api.get().url(), "verify").succeeded();
        assertEquals(List.of(), notes.findings());
    }

    private static void assertProcessed(GroupWork notes, int events, IntPredicate owed) {
        List<Integer> skipped = IntStream.range(0, events)
                .filter(n -> owed.test(n) && !notes.isPoison(n) && notes.processedAt(n) == 0)
                .limit(20)
                .boxed()
                .toList();
        assertEquals(List.of(), skipped, "never processed");
    }

    private static void await(String what, GroupWork notes, Callable<Boolean> condition) {
        Waiting.await(what)
                .pollDelay(Duration.ZERO)
                .pollInterval(Duration.ofMillis(20))
                .pollInSameThread()
                .until(() -> !notes.findings().isEmpty() || condition.call());
        assertEquals(List.of(), notes.findings());
    }
}
