package dev.tidemark.release;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.client.NewEvent;
import dev.tidemark.client.Postponement;
import dev.tidemark.client.TidemarkClient;
import dev.tidemark.client.Worker;
import dev.tidemark.event.StoredFormat;
import dev.tidemark.livelog.RedisProcess;
import dev.tidemark.support.Command;
import dev.tidemark.support.ServerProcess;
import dev.tidemark.support.Signals;
import dev.tidemark.support.build.Nightly;
import dev.tidemark.support.build.Program;
import dev.tidemark.support.build.TestJvms;
import dev.tidemark.support.client.Api;
import dev.tidemark.support.client.GroupAt;
import dev.tidemark.support.client.GroupCaller;
import dev.tidemark.support.client.PastDays;
import dev.tidemark.support.cluster.Patience;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.net.http.HttpRequest;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledIf;
import org.junit.jupiter.api.condition.EnabledIf;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;

/**
 * A release's build beside today's. {@code .ci/long} builds the jars, and names the newest format of each in {@code tidemark.release.format}.
 * The first release knows no marks of formats, and must be kept out by them all the same.
 */
@EnabledIfSystemProperty(named = "tidemark.release.jar", matches = ".+")
@Nightly
class OlderServerIT extends NewerFormatContract {
    private static final String PIECES_BEGIN = "small folds share one queue from now on";

    @Override
    String jar() {
        return System.getProperty("tidemark.release.jar");
    }

    @Override
    int format() {
        return Integer.getInteger("tidemark.release.format", 1);
    }

    boolean isFirstRelease() {
        return format() == 1;
    }

    @Override
    String reason(String place) {
        if (!isFirstRelease()) {
            return "has format \\d+, and this version of Tidemark reads";
        }
        return switch (place) {
            case "data" -> "doesn't hold an id";
            case "cluster" -> "belongs to the cluster 'needs-a-newer-version'";
            // That release stops at the first record that it can't read: the mark, or that of a journal.
            case "copy with groups" -> "format|not a stream name: '.groups/";
            case "copy with a collection" -> "format|not a stream name: '.collect/";
            case "copy with a shared queue" -> "format|not a stream name";
            case "copy with lifetimes" -> "format|there is no setting (expire_after|finish_after_idle)";
            default -> "format";
        };
    }

    @Test
    @EnabledIf("isFirstRelease")
    void noStreamIsSpreadWhileSuchANodeLivesAndNoneJoinsAfterwards() throws Exception {
        deadAfter = Patience.SHORT;
        // Without this setting, the cluster would begin a newer format by itself once the older node is gone. Here only
        // the spread streams may keep that node out.
        Map<String, String> noTerms = Map.of("TIDEMARK_CLUSTER_UNSAFE_TAKEOVER", "true");
        try (RedisProcess redis = RedisProcess.start();
                ServerProcess old = node(jar(), "old", redis);
                ServerProcess present = node(ServerProcess.jar(), "present", redis, noTerms)) {
            SOON.until(() -> serves(present, 1) && serves(old, 1));
            Supplier<Set<Integer>> spread = () -> STREAMS.stream()
                    .map(stream -> present.api().put(stream, "{\"spread\":2}").status())
                    .collect(Collectors.toSet());
            // The older node doesn't know the setting.
            assertEquals(Set.of(400, 409), spread.get());
            Signals.send("STOP", old.pid());
            SOON.until(() -> serves(present, 2));
            assertEquals(Set.of(409), spread.get());
            old.kill();
            SOON.until(() -> !spread.get().contains(409));
            assertEquals(Set.of(200), spread.get());
            Path tier = work.resolve("mixed");
            Map<String, String> settings = Release.ofNode(tier, redis.port(), TestJvms.freePort());
            assertRefused("cluster", tier.resolve("s"), "again", settings, "serve", "--port", "0");
        }
    }

    @Test
    @EnabledIf("isFirstRelease")
    void placesWithBlocksOrPacksAreRefusedAndStayAsTheyAre() throws Exception {
        assertSampleIsRefused(BlockFormatIT.SAMPLE, "copy");
    }

    @Test
    @EnabledIf("isFirstRelease")
    void placesWithGroupsAreRefusedAndStayAsTheyAre() throws Exception {
        assertSampleIsRefused(GroupFormatIT.SAMPLE, "copy with groups");
    }

    @Test
    @EnabledIf("isFirstRelease")
    void placesWithFinishesAndLifetimesAreRefusedAndStayAsTheyAre() throws Exception {
        assertSampleIsRefused(LifetimeFormatIT.SAMPLE, "copy with lifetimes");
    }

    @Test
    @EnabledIf("isFirstRelease")
    void placesWithASharedQueueAreRefusedAndStayAsTheyAre() throws Exception {
        assertSampleIsRefused(YoungFormatIT.SAMPLE, "copy with a shared queue");
    }

    @Test
    @EnabledIf("isFirstRelease")
    void itsFollowersGetTheFinishAsAnEventAndDontComeAgainForEver() {
        try (ServerProcess present = ServerProcess.start(work.resolve("present"))) {
            TidemarkClient.at(present.url()).producer("run").finish(List.of(NewEvent.json("1")), "done");
            Process old = assertDoesNotThrow(() -> new ProcessBuilder(
                            ProcessHandle.current().info().command().orElseThrow(),
                            "-jar",
                            jar(),
                            "tail",
                            "-f",
                            "run",
                            "--output",
                            "data",
                            "--url",
                            present.url())
                    .start());
            try {
                SOON.until(() -> !old.isAlive());
                assertEquals(
                        List.of("1", "{\"reason\":\"done\"}"),
                        old.inputReader(StandardCharsets.UTF_8).lines().toList());
                assertTrue(old.errorReader(StandardCharsets.UTF_8)
                        .lines()
                        .anyMatch(line -> line.contains("stream 'run' is finished")));
            } finally {
                old.destroyForcibly();
            }
        }
    }

    boolean lacksOrderKeys() {
        return format() < StoredFormat.ORDER_KEYS;
    }

    @Test
    @EnabledIf("lacksOrderKeys")
    void placesWithOrderKeysAreRefusedAndStayAsTheyAre() throws Exception {
        assertSampleIsRefused(OrderKeyFormatIT.SAMPLE, "copy with groups");
    }

    @Test
    @EnabledIf("lacksOrderKeys")
    @DisabledIf("isFirstRelease")
    void groupsWithoutKeysGoBackAndForthAndNoneGetsAKeyWhileSuchANodeLives() throws Exception {
        try (RedisProcess redis = RedisProcess.start();
                ServerProcess old = node(jar(), "old", redis);
                ServerProcess present = node(ServerProcess.jar(), "present", redis)) {
            SOON.until(() -> serves(present, 1) && serves(old, 1));
            Set<Integer> refusals = new TreeSet<>();
            Map<GroupAt, JsonObject> states = new HashMap<>();
            for (String stream : STREAMS) {
                present.api().append(stream, List.of("0", "1", "2", "3", "4", "5"));
                refusals.add(new GroupAt(present.api(), stream, "keyed")
                        .put("{\"order_key\":\"@\"}")
                        .status());
                GroupAt group = new GroupAt(present.api(), stream, "billing").begun();
                group.post(
                        "release",
                        JsonObject.of(
                                "consumer",
                                "worker",
                                "ids",
                                Api.ids(group.take(1)),
                                "reason",
                                "no funds",
                                "delay",
                                "0s"));
                states.put(group.on(old.api()), group.state());
            }
            assertEquals(Set.of(400, 409), refusals);
            present.terminate();
            states.forEach((group, state) -> {
                assertEquals(state, group.state());
                assertEquals(List.of(4, 5), group.rest());
            });
        }
    }

    boolean lacksDurableStreams() {
        return format() < StoredFormat.DURABLE_STREAMS;
    }

    @Test
    @EnabledIf("lacksDurableStreams")
    void placesWithStreamsOfTheDurableStreamsProtocolAreRefusedAndStayAsTheyAre() throws Exception {
        assertSampleIsRefused(DurableFormatIT.SAMPLE, "copy");
    }

    boolean lacksErasures() {
        return format() < StoredFormat.ERASURES;
    }

    @Test
    @EnabledIf("lacksErasures")
    void placesWithErasuresAndCollectionsAreRefusedAndStayAsTheyAre() throws Exception {
        assertSampleIsRefused(ErasuresFormatIT.SAMPLE, "copy with a collection");
    }

    @Test
    @DisabledIf("isFirstRelease")
    void tailsOfAPrefixIncludeTheStreamsOfSuchANode() throws Exception {
        try (RedisProcess redis = RedisProcess.start();
                ServerProcess old = node(jar(), "old", redis);
                ServerProcess present = node(ServerProcess.jar(), "present", redis)) {
            SOON.until(() -> serves(present, 1) && serves(old, 1));
            for (String stream : STREAMS) {
                assertEquals(201, present.api().append(stream, List.of("1")).status());
            }
            JsonObject page = present.api().get("/v1/tails?n=1").json();
            assertTrue(page.getBoolean("complete", false), page::encode);
            assertEquals(STREAMS.size(), page.getJsonArray("streams").size(), page::encode);
        }
    }

    @Test
    @EnabledIf("lacksErasures")
    void placesWithWaitingJobsAreRefusedAndStayAsTheyAre() throws Exception {
        assertSampleIsRefused(WaitingJobsFormatIT.SAMPLE, "copy with groups");
    }

    @Test
    @EnabledIf("lacksErasures")
    @DisabledIf("isFirstRelease")
    void workersReleaseInPlaceOfAPostponementWhileSuchANodeLives() throws Exception {
        try (RedisProcess redis = RedisProcess.start();
                ServerProcess old = node(jar(), "old", redis);
                ServerProcess present = node(ServerProcess.jar(), "present", redis)) {
            SOON.until(() -> serves(present, 1) && serves(old, 1));
            for (String stream : STREAMS) {
                present.api().append(stream, List.of("0"));
                assertEquals(
                        4,
                        new GroupAt(present.api(), stream, "due")
                                        .put("{\"due_at\":\"@\"}")
                                        .status()
                                / 100);
                for (ServerProcess door : List.of(old, present)) {
                    GroupCaller group = new GroupCaller(door.api(), stream, "of-" + door.pid());
                    try (Worker worker = TidemarkClient.at(door.url()).consume(stream, group.name(), event -> {
                        throw new Postponement(Duration.ofDays(30));
                    })) {
                        SOON.until(() -> worker.done().isDone()
                                || group.call("GET", "/pending", "").text().contains("delayed"));
                    }
                    assertEquals(7, Math.round(group.pending("").get(0).getLong("due_in_ms") / 86_400e3));
                }
            }
        }
    }

    boolean lacksTerms() {
        return format() < StoredFormat.TERMS;
    }

    @Test
    @EnabledIf("lacksTerms")
    void placesWithAPausedGroupAreRefusedAndStayAsTheyAre() throws Exception {
        assertSampleIsRefused(PausedFormatIT.SAMPLE, "copy with groups");
    }

    @Test
    @EnabledIf("lacksTerms")
    void aClusterWithCopiesOfItsReservationsIsRefused() throws Exception {
        Path sample = Files.createDirectory(work.resolve("sample"));
        Release.tar("-xzf", TermsFormatIT.SAMPLE, "--no-same-owner", "-C", sample);
        try (RedisProcess redis = RedisProcess.start(sample.resolve("redis"), TestJvms.freePort())) {
            Path tier = sample.resolve("tier");
            Map<String, String> settings = Release.ofNode(tier, redis.port(), TestJvms.freePort());
            assertRefused("cluster", tier, "node", settings, "serve", "--port", "0");
        }
    }

    @Test
    @EnabledIf("lacksTerms")
    void reservationsAreCopiedOnlyAfterTheLastOlderNode() throws Exception {
        try (RedisProcess redis = RedisProcess.start();
                ServerProcess old = node(jar(), "old", redis);
                ServerProcess present = node(ServerProcess.jar(), "present", redis)) {
            SOON.until(() -> serves(present, 1) && serves(old, 1));
            Callable<Long> copies = () -> files(work.resolve("mixed")).stream()
                    .filter(file -> file.contains("owner/reserved_"))
                    .count();
            STREAMS.forEach(stream -> present.api().append(stream, List.of("0")));
            assertEquals(0, copies.call());
            old.terminate();
            SOON.ignoreExceptions().until(() -> copies.call() == 2);
            for (String stream : STREAMS) {
                assertEquals(201, present.api().append(stream, List.of("1")).status());
                JsonObject read =
                        present.api().get(Api.stream(stream) + "/events").json();
                assertEquals(
                        List.of(2, 0),
                        List.of(
                                read.getJsonArray("events").size(),
                                read.getJsonArray("gaps").size()));
            }
        }
    }

    boolean lacksOnlyHeaders() {
        return format() == StoredFormat.HEADERS - 1;
    }

    @Test
    @EnabledIf("lacksOnlyHeaders")
    void placesWithHeadersAreRefusedAndStayAsTheyAre() throws Exception {
        assertSampleIsRefused(HeadersFormatIT.SAMPLE, "copy");
    }

    @Test
    @EnabledIf("lacksOnlyHeaders")
    void unaskedHeadersLeaveTheDataAsThatReleaseReadsIt() throws Exception {
        Path data = work.resolve("unasked");
        Map<String, String> settings = Release.withTier(work.resolve("unasked-tier"));
        List<String> reads = new ArrayList<>();
        for (String jar : List.of(ServerProcess.jar(), jar())) {
            try (ServerProcess server = ServerProcess.launchJar(jar, data, settings, "serve", "--port", "0")) {
                server.awaitReady();
                Api.Answer response =
                        Release.append(server.api(), "s", "1", "Idempotency-Key", "k", "traceparent", "t");
                assertEquals(reads.isEmpty() ? 201 : 200, response.status());
                reads.add(response.text().replace("true", "false")
                        + server.api()
                                .ndjson("/v1/streams/s/events?control=false")
                                .text());
                server.terminate();
            }
        }
        assertEquals(reads.get(0), reads.get(1));
    }

    @Test
    @EnabledIf("lacksOnlyHeaders")
    void aMixedClusterStoresNoHeaders() throws Exception {
        try (RedisProcess redis = RedisProcess.start();
                ServerProcess old = node(jar(), "old", redis);
                ServerProcess present = node(ServerProcess.jar(), "present", redis)) {
            SOON.until(() -> serves(present, 1) && serves(old, 1));
            for (String stream : STREAMS) {
                assertEquals(201, present.api().append(stream, List.of("0")).status());
                for (Api api : List.of(old.api(), present.api())) {
                    for (Api.Answer response : List.of(
                            HeadersFormatIT.append(api, stream, 1),
                            api.send(api.request(Api.stream(stream) + "/events?headers=traceparent")
                                    .header("traceparent", "t")
                                    .POST(HttpRequest.BodyPublishers.ofString("1"))),
                            api.send(api.many(
                                    "",
                                    List.of("{\"stream\":\"" + stream
                                            + "\",\"data\":1,\"headers\":{\"a\":\"b\"}}"))))) {
                        assertTrue(response.status() == 400 || response.text().contains("upgrade"), response::text);
                    }
                }
            }
            old.terminate();
            SOON.until(() -> serves(present, 2));
            for (String stream : STREAMS) {
                assertEquals(List.of("0"), present.api().payloads(Api.stream(stream) + "/events"));
                SOON.until(
                        () -> HeadersFormatIT.append(present.api(), stream, 1).status() == 201);
            }
        }
    }

    boolean lacksLongFiles() {
        return format() < StoredFormat.LONG_FILES;
    }

    @Test
    @EnabledIf("lacksLongFiles")
    void aDirectoryWithALongFileIsRefusedAndStaysAsItIs() throws Exception {
        Path sample = Files.createDirectories(work.resolve("newer"));
        Release.tar("-xzf", LongFilesFormatIT.SAMPLE, "--no-same-owner", "-C", sample);
        assertRefused("data", sample.resolve("data/archive"), "newer/data", Map.of(), "serve", "--port", "0");
    }

    @Test
    @EnabledIf("lacksLongFiles")
    @DisabledIf("lacksPieces")
    void anAgedDirectoryKeepsDailyFilesUntilASizeIsSetAndItsCopiesLeadBack() throws Exception {
        Path data = work.resolve("aged");
        Path backup = work.resolve("aged-backup");
        Map<String, String> settings = Release.withTier(work.resolve("aged-tier"));
        settings.put("TIDEMARK_ARCHIVE_YOUNG_BYTES", "none");
        PastDays days = new PastDays(24);
        List<String> ids = new ArrayList<>();
        try (ServerProcess old = ServerProcess.launchJar(jar(), data, settings, "serve", "--port", "0")) {
            old.awaitReady();
            ids.addAll(days.archive(old.api(), "device", 30, 15));
            old.terminate();
        }
        try (ServerProcess present = ServerProcess.start(data, settings)) {
            assertHasAll(ids, present);
            ids.addAll(days.archive(present.api(), "device", 15, 10));
            present.terminate();
        }
        assertEquals(20, PastDays.rollFiles(data, "device").size());
        assertFalse(Files.readString(data.resolve("id")).contains("format " + StoredFormat.LONG_FILES));

        Map<String, String> withSize = new HashMap<>(settings);
        withSize.put("TIDEMARK_ARCHIVE_FILE_BYTES", "4MiB");
        try (ServerProcess present = ServerProcess.start(data, withSize)) {
            ids.addAll(days.archive(present.api(), "device", 10, 0));
            assertHasAll(ids, present);
            Command.against(present.url(), "verify").succeeded();
            Command.against(present.url(), "backup", backup.toString()).succeeded();
            present.terminate();
        }
        assertEquals(20, PastDays.rollFiles(data, "device").size());

        Path restored = work.resolve("aged-restored");
        try (ServerProcess restore = ServerProcess.launchJar(jar(), restored, Map.of(), "restore", backup.toString())) {
            restore.awaitEnd();
            assertEquals(0, restore.process().exitValue());
        }
        assertEquals(30, PastDays.rollFiles(restored, "device").size());
        try (ServerProcess old =
                ServerProcess.launchJar(jar(), work.resolve("aged-filled"), settings, "serve", "--port", "0")) {
            old.awaitReady();
            assertHasAll(ids, old);
        }
    }

    private static void assertHasAll(List<String> ids, ServerProcess server) {
        assertEquals(ids, Api.ids(server.api().events(Api.stream("device") + "/events")));
    }

    boolean lacksPieces() {
        return format() < StoredFormat.PIECES;
    }

    @Test
    @EnabledIf("lacksPieces")
    void placesWithPiecesAreRefusedAndStayAsTheyAre() throws Exception {
        // A backup keeps the format of its streams.
        assertDataAndTierAreRefused(PiecesFormatIT.SAMPLE, "copy with a shared queue");
    }

    @Test
    @EnabledIf("lacksPieces")
    @DisabledIf("isFirstRelease")
    void aRollingUpgradeUnderLoadLosesNothingAndBeginsPiecesAfterTheLastOlderNode() throws Exception {
        Path tier = work.resolve("mixed");
        List<String> fleet =
                IntStream.range(0, 1_100).mapToObj(n -> "device-" + n).toList();
        List<String> busy = fleet.subList(0, 8);
        try (RedisProcess redis = RedisProcess.start();
                ServerProcess first = node(jar(), "first", redis);
                ServerProcess second = node(jar(), "second", redis)) {
            SOON.until(() -> serves(first, 1) && serves(second, 1));
            fleet.forEach(
                    stream -> assertEquals(201, first.api().put(stream, "{}").status()));
            AtomicReference<Api> door = new AtomicReference<>(second.api());
            AtomicInteger rounds = new AtomicInteger();
            AtomicBoolean isOver = new AtomicBoolean();
            CompletableFuture<Void> load = CompletableFuture.runAsync(() -> {
                while (!isOver.get()) {
                    busy.forEach(stream -> appendOnce(door, stream, rounds.get()));
                    rounds.incrementAndGet();
                }
            });
            Runnable goesOn = () -> {
                int before = rounds.get();
                SOON.until(() -> load.isDone() || rounds.get() > before + 3);
                busy.forEach(stream -> SOON.untilAsserted(() -> {
                    Api.Answer folded = door.get().fold(stream);
                    assertEquals(200, folded.status(), folded::text);
                }));
            };
            try {
                first.terminate();
                try (ServerProcess third = nodeWithAuto("third", redis)) {
                    SOON.until(() -> serves(third, 1) && serves(second, 1));
                    SOON.until(() -> logs(third, "the shared queue waits for its format"));
                    door.set(third.api());
                    goesOn.run();
                    assertFalse(logs(third, PIECES_BEGIN) || hasMarkOfPieces(tier));
                    second.terminate();
                    try (ServerProcess fourth = nodeWithAuto("fourth", redis)) {
                        SOON.until(() -> serves(third, 1) && serves(fourth, 1));
                        SOON.until(() -> logs(third, PIECES_BEGIN) && hasMarkOfPieces(tier));
                        goesOn.run();
                        door.set(fourth.api());
                        third.terminate();
                        goesOn.run();
                        isOver.set(true);
                        load.join();
                        List<String> all = IntStream.range(0, rounds.get())
                                .mapToObj(Integer::toString)
                                .toList();
                        for (String stream : busy) {
                            assertEquals(
                                    all,
                                    fourth.api().payloads(Api.stream(stream) + "/events?limit=" + (all.size() + 1)),
                                    stream);
                        }
                    }
                }
            } finally {
                isOver.set(true);
            }
        }
    }

    private ServerProcess nodeWithAuto(String name, RedisProcess redis) throws IOException {
        Map<String, String> settings = Release.ofNode(work.resolve("mixed"), redis.port(), TestJvms.freePort());
        settings.put("TIDEMARK_ARCHIVE_YOUNG_BYTES", "auto");
        return ServerProcess.start(work.resolve(name), settings);
    }

    /** Retries as a producer does, until a node has acknowledged the event. */
    private static void appendOnce(AtomicReference<Api> door, String stream, int seq) {
        String[] producer = {"Producer-Id", "device", "Producer-Epoch", "0", "Producer-Seq", "" + seq};
        SOON.pollDelay(Duration.ofMillis(20))
                .pollInSameThread()
                .ignoreExceptions()
                .until(() ->
                        Release.append(door.get(), stream, "" + seq, producer).status() / 100 == 2);
    }

    private static boolean logs(ServerProcess node, String text) {
        return node.log().stream().anyMatch(line -> line.contains(text));
    }

    /** A cluster may begin a later format first. That mark then stands for pieces too. */
    private static boolean hasMarkOfPieces(Path tier) {
        return Stream.of("", "shard-0/", "shard-1/")
                .anyMatch(place -> IntStream.rangeClosed(StoredFormat.PIECES, StoredFormat.newest())
                        .anyMatch(format ->
                                Files.exists(tier.resolve(place + "s/!needs-a-newer-version/format-" + format))));
    }

    private void assertSampleIsRefused(Path packed, String copy) throws Exception {
        assertDataAndTierAreRefused(packed, copy);
        Path backup = work.resolve("newer/backup");
        assertRefused(copy, backup, "restored", Map.of(), "restore", backup.toString());
    }

    private void assertDataAndTierAreRefused(Path packed, String copy) throws Exception {
        Path sample = Files.createDirectories(work.resolve("newer"));
        Release.tar("-xzf", packed, "--no-same-owner", "-C", sample);
        for (String part : List.of("archive", "redis")) {
            assertRefused("data", sample.resolve("data/" + part), "newer/data", Map.of(), "serve", "--port", "0");
        }
        Path tier = sample.resolve("tier");
        assertRefused(copy, tier, "new", Release.withTier(tier), "serve", "--port", "0");
    }

    @Test
    @EnabledIf("isFirstRelease")
    void noGroupIsMadeWhileSuchANodeLives() throws Exception {
        try (RedisProcess redis = RedisProcess.start();
                ServerProcess old = node(jar(), "old", redis);
                ServerProcess present = node(ServerProcess.jar(), "present", redis)) {
            SOON.until(() -> serves(present, 1) && serves(old, 1));
            Map<Integer, String> refusals = new TreeMap<>();
            for (String stream : STREAMS) {
                assertEquals(201, present.api().append(stream, List.of("1")).status());
                Api.Answer refused = new GroupAt(present.api(), stream, "billing").put("{}");
                refusals.put(refused.status(), refused.text());
            }
            // One of the streams is on the older node.
            assertEquals(Set.of(409, 503), refusals.keySet(), refusals::toString);
            assertTrue(refusals.get(409).contains("reads only format"), refusals::toString);
            assertTrue(refusals.get(503).contains("upgrade that node"), refusals::toString);
            old.terminate();
            for (String stream : STREAMS) {
                GroupAt group = new GroupAt(present.api(), stream, "billing");
                SOON.until(() -> group.put("{}").status() / 100 == 2);
                assertEquals(List.of(1), group.rest());
            }
        }
    }

    @Test
    void todaysCommandsBackUpAndVerifySuchAServer() {
        try (ServerProcess old =
                ServerProcess.launchJar(jar(), work.resolve("old"), Map.of(), "serve", "--port", "0")) {
            assertEquals(201, old.api().append("a", List.of("1")).status());
            String backup = work.resolve("of-old").toString();
            Command.against(old.url(), "backup", backup).succeeded();
            assertEquals(
                    1, Command.against(old.url(), "verify").succeeded().lines().size());
            assertTrue(Command.run(List.of("verify", "--backup", backup)).text().startsWith("a: good, 1 events"));
        }
    }

    @Test
    void withoutANewerFormatThereIsAWayBack() {
        // The Redis in the older jar can't read the files of today's.
        var unused = Program.REDIS_SERVER.path();
        Path data = work.resolve("there and back");
        List<String> lines = IntStream.range(0, 50).mapToObj(Integer::toString).toList();
        try (ServerProcess present =
                ServerProcess.start(data, Map.of("TIDEMARK_ARCHIVE_BLOCKS", "" + !isFirstRelease()))) {
            assertEquals(201, present.api().append("a", lines).status());
            present.terminate();
        }
        try (ServerProcess old = ServerProcess.launchJar(jar(), data, Map.of(), "serve", "--port", "0")) {
            old.awaitReady();
            assertEquals(lines, old.api().payloads("/v1/streams/a/events"));
        }
    }

    @Test
    void bothBuildsShareAClusterAndHandShardsBackAndForth() throws IOException {
        try (RedisProcess redis = RedisProcess.start();
                ServerProcess old = node(jar(), "old", redis)) {
            STREAMS.forEach(stream -> old.api().append(stream, List.of("1")));
            try (ServerProcess present = node(ServerProcess.jar(), "present", redis)) {
                SOON.until(() -> serves(present, 1) && serves(old, 1));
                STREAMS.forEach(stream -> assertEquals(
                        201, present.api().append(stream, List.of("2")).status()));
                present.terminate();
            }
            for (String stream : STREAMS) {
                assertEquals(List.of("1", "2"), old.api().payloads(Api.stream(stream) + "/events"));
            }
        }
    }
}
