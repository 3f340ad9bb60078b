package dev.tidemark.group.journal;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.archive.Trees;
import dev.tidemark.support.Command;
import dev.tidemark.support.ServerProcess;
import dev.tidemark.support.Waiting;
import dev.tidemark.support.build.Nightly;
import dev.tidemark.support.client.Api;
import dev.tidemark.support.client.GroupAt;
import dev.tidemark.support.cluster.LocalCluster;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.http.HttpRequest;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The journals of groups go wherever their streams go: into backups, through the tier, and into a cluster. They never count as streams. */
@Nightly
class JournalsIT {
    private static final ConditionFactory SOON = Waiting.await().ignoreException(UncheckedIOException.class);

    @TempDir
    Path dir;

    private static List<Integer> numbers(int from, int to) {
        return IntStream.range(from, to).boxed().toList();
    }

    private static GroupAt filled(Api api, String stream) {
        assertEquals(
                201,
                api.append(stream, numbers(0, 20).stream().map(String::valueOf).toList())
                        .status());
        return new GroupAt(api, stream, "billing");
    }

    private static void deleteGroups(Api api, String stream) {
        assertEquals(
                204,
                api.send(api.request(Api.stream(stream) + "/groups").DELETE()).status());
    }

    private static void assertReadable(String text) {
        assertFalse(text.contains("\u001f") || text.contains("u001f"), text);
    }

    private static Command assertEnds(String end, Command command) {
        assertReadable(command.succeeded().text() + command.err());
        assertTrue(command.lines().get(command.lines().size() - 1).startsWith(end), command::text);
        return command;
    }

    private Command backUp(Api api) {
        return Command.against(api.url(), "backup", dir.resolve("backup").toString());
    }

    private Command restore(String from, String data) {
        return Command.run(List.of(
                "restore",
                dir.resolve(from).toString(),
                "--data",
                dir.resolve(data).toString()));
    }

    private Command verify(String option, String place, String... stream) {
        return Command.run(
                Stream.concat(Stream.of("verify", option, dir.resolve(place).toString()), Stream.of(stream))
                        .toList());
    }

    /** The files of journals whose paths end with a pattern, oldest first. */
    private List<Path> files(String place, String ending) throws IOException {
        try (Stream<Path> all = Trees.walk(dir.resolve(place))) {
            return all.filter(file -> file.toString().matches(".*[%!]1fgroups.*" + ending))
                    .sorted()
                    .toList();
        }
    }

    @Test
    void aBackupFollowsTheJournalsAndARestoreBringsTheGroupsBack() throws IOException {
        GroupAt orders;
        JsonObject atBackup;
        try (ServerProcess server = ServerProcess.start(dir.resolve("data"))) {
            Api api = server.api();
            orders = filled(api, "orders/ü").begun();
            Stream.of("deleted", "without", "anew")
                    .forEach(stream -> filled(api, stream).begun());
            filled(api, "plain");
            List<String> lines = assertEnds("5 streams: ", backUp(api)).lines();
            assertTrue(lines.get(0).startsWith("anew (journal of groups): up to "), lines::toString);
            assertTrue(lines.get(1).startsWith("anew: up to "), lines::toString);
            assertTrue(Files.exists(dir.resolve("backup/cluster/needs-a-newer-version_format-12")));

            assertEquals(204, api.delete("deleted").status());
            deleteGroups(api, "without");
            deleteGroups(api, "anew");
            assertEquals(201, new GroupAt(api, "anew", "later").put("{}").status());
            assertEquals(List.of(4, 5), orders.settle("ack", 2));
            atBackup = orders.state();
            assertEnds("4 streams: ", backUp(api));
            assertEquals(numbers(6, 20), orders.rest());

            assertChecked(Command.against(server.url(), "verify"));
            Api.Answer none = api.get("/v1/streams/plain/record?journal=true");
            assertEquals(404, none.status());
            assertReadable(none.text());
            assertEquals(
                    400,
                    api.get("/v1/streams/anew/segment?journal=true&member=0").status());
            server.terminate();
            server.assertCleanLog();
            assertReadable(String.join("\n", server.log()));
        }
        assertChecked(
                verify("--backup", "backup"),
                "anew (journal of groups) (deleted)",
                "deleted (deleted)",
                "deleted (journal of groups) (deleted)",
                "without (journal of groups) (deleted)");
        assertEnds("4 streams restored", restore("backup", "restored"));
        assertChecked(verify("--data", "restored"));
        try (ServerProcess restored = ServerProcess.start(dir.resolve("restored"))) {
            Api api = restored.api();
            assertEquals(atBackup, orders.on(api).state());
            assertEquals(numbers(6, 20), orders.on(api).rest());
            assertEquals(404, api.get("/v1/streams/without/groups/billing").status());
            assertEquals(404, api.get("/v1/streams/anew/groups/billing").status());
            assertEquals(numbers(0, 20), new GroupAt(api, "anew", "later").rest());
            assertTrue(restored.log().stream().anyMatch(line -> line.contains(" 4 streams are on disk")));
            restored.assertCleanLog();
        }
        assertOnlyWholeJournalsOfRestoredStreamsCount();
    }

    private static void assertChecked(Command verified, String... deleted) {
        List<String> expected = new ArrayList<>(List.of(
                "anew", "anew (journal of groups)", "orders/ü", "orders/ü (journal of groups)", "plain", "without"));
        expected.addAll(List.of(deleted));
        expected.add("4 streams");
        assertEquals(
                expected,
                assertEnds("4 streams: all good", verified).lines().stream()
                        .map(line -> line.split(":", 2)[0])
                        .toList());
    }

    private void assertOnlyWholeJournalsOfRestoredStreamsCount() throws IOException {
        Files.move(dir.resolve("backup/s/anew"), dir.resolve("set-aside"));
        Path segment = files("backup", ".seg").stream()
                .filter(file -> file.toString().contains("orders"))
                .findFirst()
                .orElseThrow();
        Files.delete(segment);
        Command verified = verify("--backup", "backup", "orders/ü");
        assertEquals(1, verified.exit());
        assertTrue(verified.text().contains("(journal of groups): damage: no segment has"), verified::text);
        // The backup's list knows the missing stream, which comes back as a gap.
        Command listed = restore("backup", "listed");
        assertEquals(1, listed.exit());
        assertTrue(listed.text().endsWith("4 streams restored, 2 with damage\n"), listed::text);
        try (ServerProcess server = ServerProcess.start(dir.resolve("listed"))) {
            JsonObject gap = server.api().lines(Api.stream("anew") + "/events").get(0);
            assertEquals("lost", gap.getString("reason"), gap::encode);
        }

        Files.delete(contentList());
        Command restored = restore("backup", "some");
        assertEquals(1, restored.exit());
        assertTrue(restored.err().contains("the list in contents/ is missing"), restored::err);
        assertTrue(restored.text().endsWith("3 streams restored, 2 with damage\n"), restored::text);
        assertFalse(restored.text().contains("anew"), restored::text);
    }

    @Test
    void oldFilesOfAJournalGoAndNobodyTakesThatForALoss() throws IOException {
        GroupAt group;
        JsonObject first;
        JsonObject last;
        try (ServerProcess server = ServerProcess.start(dir.resolve("data"), hoursAgo(12))) {
            List<String> events =
                    numbers(0, 1_000).stream().map(String::valueOf).toList();
            assertEquals(201, server.api().append("orders", events).status());
            group = new GroupAt(server.api(), "orders", "billing").begun();
            first = group.state();
            assertEnds("1 stream: ", backUp(server.api()));
            server.terminate();
        }
        Path firstList = contentList();
        byte[] listed = Files.readAllBytes(firstList);
        // The first change of each run writes a snapshot, into a file of its own. Two snapshots stay.
        for (int run = 1; run < 4; run++) {
            try (ServerProcess server = ServerProcess.start(dir.resolve("data"), hoursAgo(12 - 3 * run))) {
                workUntil(
                        group.on(server.api()),
                        () -> files("data/archive", ".cq4").size() == 2);
                server.terminate();
                server.assertCleanLog();
            }
        }
        Map<String, String> settings = hoursAgo(0);
        try (ServerProcess server = ServerProcess.start(dir.resolve("data"), settings)) {
            workUntil(group.on(server.api()), () -> !files("tier", "/pruned/.*").isEmpty());
            last = group.on(server.api()).state();
            assertEnds("1 stream: ", backUp(server.api()));
            assertEnds("orders (journal of groups): good", Command.against(server.url(), "verify"));
            server.terminate();
            server.assertCleanLog();
        }
        assertEquals(1, files("backup", "/pruned/.*").size());
        assertEnds("orders (journal of groups): good", verify("--data", "data"));
        assertEnds("orders (journal of groups): good", verify("--backup", "backup"));
        assertEnds("orders (journal of groups): good", verify("--backup", "tier"));
        assertEnds("1 stream restored", restore("backup", "restored"));
        try (ServerProcess server = ServerProcess.start(dir.resolve("data"), settings)) {
            // Only the journal's first segments begin at zero. Replaced ones wait for their readers, or for a start.
            SOON.until(() -> files("tier", "_0000000000000-.*").isEmpty());
            assertEquals(last, group.on(server.api()).state());
            server.terminate();
        }
        assertLoads(last, group, "from-tier", settings);
        assertLoads(last, group, "restored", Map.of());

        // A backup that ends between the mark and the segment still has the state of the run before.
        List<Path> segments = files("backup", ".seg");
        for (Path later : segments.subList(1, segments.size())) {
            Files.delete(later);
        }
        assertEquals(1, restore("backup", "spoiled").exit());
        // Such a run hasn't stored its list.
        Files.delete(contentList());
        Files.write(firstList, listed);
        assertEnds("1 stream restored", restore("backup", "interrupted"));
        assertLoads(first, group, "interrupted", Map.of());
    }

    private Path contentList() throws IOException {
        try (Stream<Path> lists = Files.list(dir.resolve("backup/contents"))) {
            return lists.findFirst().orElseThrow();
        }
    }

    private Map<String, String> hoursAgo(int hours) {
        return Map.of(
                "TIDEMARK_TEST_CLOCK_OFFSET",
                -hours + "h",
                "TIDEMARK_TIER_URL",
                dir.resolve("tier").toUri().toString(),
                "TIDEMARK_TIER_MAX_LAG",
                "1s");
    }

    /** Acknowledges events one by one, and has the journal folded. */
    private static void workUntil(GroupAt group, Callable<Boolean> done) {
        Api api = group.api();
        SOON.untilAsserted(group::show);
        SOON.until(() -> {
            assertEquals(1, group.settle("ack", 1).size());
            Api.Answer folded = api.send(
                    api.request("/v1/streams/orders/fold?journal=true").POST(HttpRequest.BodyPublishers.noBody()));
            assertEquals("orders", folded.json().getString("stream"), folded::text);
            return done.call();
        });
    }

    private void assertLoads(JsonObject expected, GroupAt group, String data, Map<String, String> settings) {
        try (ServerProcess server = ServerProcess.start(dir.resolve(data), settings)) {
            SOON.untilAsserted(
                    () -> assertEquals(expected, group.on(server.api()).state(), data));
            server.terminate();
            server.assertCleanLog();
        }
    }

    @Test
    void groupsGoIntoAClusterAndThoseOfASpreadStreamComeBackToOneServer() throws Exception {
        String from = dir.resolve("single").toUri().toString();
        Map<GroupAt, JsonObject> groups = new HashMap<>();
        try (ServerProcess server = ServerProcess.start(dir.resolve("data"), Map.of("TIDEMARK_TIER_URL", from))) {
            for (String stream : List.of("a", "b")) {
                GroupAt group = filled(server.api(), stream).begun();
                groups.put(group, group.state());
            }
            server.terminate();
        }
        GroupAt spread;
        List<Integer> rest;
        try (LocalCluster cluster = LocalCluster.of(dir, 2)) {
            init(from, cluster.settings("init"));
            try (ServerProcess one = cluster.node("one");
                    ServerProcess two = cluster.node("two")) {
                List<Api> nodes = List.of(one.api(), two.api());
                SOON.until(() -> nodes.stream()
                        .allMatch(api -> api.get("/metrics").text().contains("\ntidemark_cluster_shards 1")));
                groups.forEach((group, state) ->
                        assertEquals(state, group.on(nodes.get(0)).state()));

                assertEquals(201, nodes.get(0).put("wide", "{\"spread\":2}").status());
                for (int n = 0; n < 20; n++) {
                    nodes.get(n % 2).append("wide", List.of("" + n));
                }
                spread = new GroupAt(nodes.get(1), "wide", "billing").begun();
                groups.put(spread, spread.state());
                for (Api node : nodes) {
                    assertEquals(200, node.get("/v1/streams/wide/tail").status());
                    assertTrue(assertEnds("3 streams: ", backUp(node)).err().isEmpty());
                    String verified = assertEnds("3 streams: all good", Command.against(node.url(), "verify"))
                            .text();
                    assertTrue(verified.contains("wide (journal of groups): good"), verified);
                }
                rest = spread.rest();
                assertEquals(16, rest.size());
                one.assertCleanLog();
                two.assertCleanLog();
            }
        }
        assertEnds("3 streams restored", restore("backup", "restored"));
        try (ServerProcess restored = ServerProcess.start(dir.resolve("restored"))) {
            groups.forEach((group, state) -> {
                // With stripes, the restore's gap may come before the group's next event, and then counts as a missed
                // one.
                JsonObject now = group.on(restored.api()).state();
                int missed = group.equals(spread) ? Math.min(1, now.getInteger("missed")) : 0;
                assertEquals(
                        state.copy().put("missed", missed).put("passed", state.getInteger("passed") + missed), now);
            });
            assertEquals(rest, spread.on(restored.api()).rest());
            restored.assertCleanLog();
        }
    }

    private static void init(String from, Map<String, String> cluster) throws IOException, InterruptedException {
        ProcessBuilder builder = new ProcessBuilder(Command.command(List.of("cluster", "init", "--from", from)));
        builder.environment().putAll(cluster);
        Process init = builder.redirectErrorStream(true).start();
        String said = new String(init.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        assertEquals(0, init.waitFor(), said);
        assertTrue(said.contains("2 streams in 2 shards") && said.contains("Finished: "), said);
    }
}
