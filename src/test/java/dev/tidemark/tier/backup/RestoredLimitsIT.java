package dev.tidemark.tier.backup;

import static dev.tidemark.tier.backup.CopyScene.assertFails;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.catalog.StreamRecord;
import dev.tidemark.event.settings.Setting;
import dev.tidemark.event.settings.Units;
import dev.tidemark.support.Command;
import dev.tidemark.support.ServerProcess;
import dev.tidemark.support.build.TestJvms;
import dev.tidemark.support.client.Api;
import dev.tidemark.support.client.PastDays;
import dev.tidemark.tier.DirectoryStore;
import dev.tidemark.tier.TierContents;
import java.io.IOException;
import java.net.http.HttpRequest;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A restore doesn't let a stream's limits remove events, unless the user has chosen that. */
class RestoredLimitsIT {
    private static final String[] KEEP = {"--no-age-limits", "--no-size-limits"};

    @TempDir
    static Path dir;

    private static CopyScene scene;

    /** Makes the backup of a server whose clock is 20 days ago, so the streams have grown too old only since then. */
    @BeforeAll
    static void backUp() {
        scene = new CopyScene(dir);
        try (ServerProcess server = scene.start("TEST_CLOCK_OFFSET", "-20d")) {
            for (int from : new int[] {41, 31}) {
                for (String stream : List.of("files", "events", "large", "within")) {
                    new PastDays(10, 148).archive(server.api(), stream, from, from - 10);
                }
                scene.backUp(server).succeeded();
            }
            server.api().put("files", "{\"archive_max_age\":\"30d\"}");
            server.api().put("events", "{\"event_max_age\":\"30d\"}");
            server.api().put("large", "{\"archive_max_bytes\":\"30KiB\"}");
            server.api()
                    .put(
                            "within",
                            "{\"archive_max_age\":\"90d\",\"event_max_age\":\"90d\",\"archive_max_bytes\":\"1GiB\"}");
            scene.backUp(server).succeeded();
        }
    }

    private static void assertNamesAll(String said) {
        for (String limit : List.of("archive_max_age", "event_max_age", "archive_max_bytes")) {
            String stream = limit.equals("archive_max_age") ? "files" : limit.startsWith("event") ? "events" : "large";
            assertTrue(said.contains(limit + " prunes the oldest events of " + stream), said);
        }
        assertFalse(said.contains("within"), said);
    }

    @Test
    void aRestoreWritesNothingUntilTheUserHasChosen() throws IOException {
        Command refused = scene.restore(scene.backup());
        assertFails(refused, "--prune");
        assertNamesAll(refused.err());
        assertFalse(Files.exists(scene.restored()));
        for (String half : KEEP) {
            assertFails(scene.restore(scene.backup(), half), "--prune");
            assertFalse(Files.exists(scene.restored()));
        }
        assertNamesAll(scene.restore(scene.backup(), "--prune").succeeded().err());
        assertFalse(scene.restore(scene.backup(), KEEP).succeeded().err().contains("prunes"));
    }

    @Test
    void aLimitThatOnlyTheFilesOnDiskExceedLeavesNothingEither(@TempDir Path in) throws IOException {
        CopyScene small = new CopyScene(in);
        try (ServerProcess server = small.start("TEST_FILE_BYTES", "none")) {
            new PastDays(1).archive(server.api(), "s", 20, 0);
            small.backUp(server).succeeded();
            server.api().put("s", "{\"archive_max_bytes\":\"20KiB\"}");
            small.backUp(server).succeeded();
        }
        assertFails(small.restore(small.backup()), " events). To keep them");
        assertFalse(Files.exists(small.restored()));
    }

    @Test
    void aLifetimeThatIsOverNeedsTheChoiceToo(@TempDir Path in) throws IOException {
        CopyScene ended = new CopyScene(in);
        try (ServerProcess server = ended.start("TEST_CLOCK_OFFSET", "-2d")) {
            Api api = server.api();
            for (String stream : List.of("dated", "finished", "open", "lasting")) {
                assertEquals(201, api.append(stream, List.of("1")).status());
            }
            api.put("dated", "{\"expire_at\":\"" + Instant.now().minus(Duration.ofDays(1)) + "\"}");
            List.of("finished", "open").forEach(stream -> api.put(stream, "{\"expire_after\":\"1h\"}"));
            api.put("lasting", "{\"expire_after\":\"3d\"}");
            for (String stream : List.of("finished", "lasting")) {
                Api.Answer finish = api.send(api.request(Api.stream(stream) + "/events?finish=done")
                        .POST(HttpRequest.BodyPublishers.noBody()));
                assertEquals(201, finish.status(), finish::text);
            }
            ended.backUp(server).succeeded();
        }
        for (Command refused : List.of(ended.restore(ended.backup()), restoreCluster(ended, in.resolve("tier2")))) {
            assertFails(refused, "expire_at deletes dated. To keep");
            assertFails(refused, "expire_after deletes finished. To keep");
        }
        assertFalse(Files.exists(ended.restored()));
        restoreCluster(ended, in.resolve("tier2"), "--no-age-limits").succeeded();
        assertTrue(ended.restore(ended.backup(), "--prune").succeeded().text().contains("2 will expire"));

        ended.restore(ended.backup(), "--no-age-limits").succeeded();
        try (ServerProcess server = ServerProcess.start(ended.restored())) {
            for (String stream : List.of("dated", "finished", "open", "lasting")) {
                assertEquals(200, server.api().get(Api.stream(stream) + "/tail").status(), stream);
            }
        }
    }

    @Test
    void theDefaultsOfTheNewServerCountAsLimits(@TempDir Path in) throws IOException {
        String config = Files.writeString(in.resolve("new.yaml"), "streams: {defaults: {archive_max_age: 30d}}")
                .toString();
        // The streams with the other limits follow that default.
        Command refused = scene.restore(scene.backup(), "--no-size-limits", "--config", config);
        assertFails(refused, "--prune");
        assertTrue(
                refused.err().matches("(?s).*archive_max_age prunes the oldest events of [^.]*large.*"), refused::err);
        scene.restore(scene.backup(), KEEP[0], KEEP[1], "--config", config).succeeded();
    }

    @Test
    void soDoesTheRestoreOfACluster(@TempDir Path in) throws IOException {
        Command refused = restoreCluster(scene, in.resolve("kept"));
        assertFails(refused, "--prune");
        assertNamesAll(refused.err());
        assertEquals(List.of(), CopyScene.files(in, ".json"));

        assertNamesAll(restoreCluster(scene, in.resolve("pruned"), "--prune")
                .succeeded()
                .err());
        assertFalse(restoreCluster(scene, in.resolve("kept"), KEEP)
                .succeeded()
                .err()
                .contains("prunes"));
        List<TierContents.StoredStream> streams =
                TierContents.of(new DirectoryStore(in.resolve("kept/shard-0"))).streams();
        assertEquals(4, streams.size());
        for (TierContents.StoredStream stream : streams) {
            StreamRecord record = stream.record();
            assertEquals(Units.NONE, record.settings().get(Setting.ARCHIVE_MAX_AGE));
            assertEquals(Units.NONE, record.settings().get(Setting.ARCHIVE_MAX_BYTES));
            assertFalse(record.settings().containsKey(Setting.EVENT_MAX_AGE));
        }
    }

    private static Command restoreCluster(CopyScene from, Path tier, String... options) throws IOException {
        Path configuration =
                Files.writeString(tier.resolveSibling("node.yaml"), """
                redis: {url: 'redis://127.0.0.1:1', replicas: 0}
                tier: {url: '%s'}
                cluster: {name: restored, shards: 1, secret: the-secret-of-the-restored-cluster, listen: '127.0.0.1:%d'}
                """.formatted(tier.toUri(), TestJvms.freePort()));
        return Command.run(Stream.concat(
                        Stream.of("cluster", "restore", from.backup().toString(), "--config", configuration.toString()),
                        Stream.of(options))
                .toList());
    }
}
