package dev.tidemark.tier.backup;

import static dev.tidemark.tier.backup.CopyScene.assertFails;
import static dev.tidemark.tier.backup.CopyScene.files;
import static dev.tidemark.tier.backup.CopyScene.verify;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.archive.data.Disk;
import dev.tidemark.catalog.RecordText;
import dev.tidemark.livelog.RedisProcess;
import dev.tidemark.support.Command;
import dev.tidemark.support.RollFileBytes;
import dev.tidemark.support.ServerProcess;
import dev.tidemark.support.Waiting;
import dev.tidemark.support.build.Nightly;
import dev.tidemark.support.client.Api;
import dev.tidemark.support.client.PastDays;
import dev.tidemark.support.proxy.TcpProxy;
import dev.tidemark.tier.DirectoryStore;
import dev.tidemark.tier.backup.CopyScene.Read;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.net.Socket;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A backup knows what it should hold, and later runs fetch what it lacks. */
@Nightly
class PartialBackupIT {
    private final PastDays days = new PastDays(10);
    private CopyScene scene;

    @BeforeEach
    void makeScene(@TempDir Path dir) {
        scene = new CopyScene(dir);
    }

    /** Backs up the stream {@code s} in three runs, beside another stream. */
    private List<String> backUpInThreeRuns(ServerProcess server) {
        days.archive(server.api(), "other", 2, 0);
        List<String> ids = new ArrayList<>();
        for (int from = 110; from > 20; from -= 30) {
            ids.addAll(days.archive(server.api(), "s", from, from - 30));
            scene.backUp(server).succeeded();
        }
        return ids;
    }

    private List<Path> segments() throws IOException {
        return files(scene.backup().resolve("s/s"), ".seg");
    }

    @ParameterizedTest
    @ValueSource(strings = {"oldest", "middle", "newest", "cut", "log", "folder"})
    void aMissingPartIsNamedAndFetchedAgain(String part) throws IOException {
        try (ServerProcess server = scene.start()) {
            List<String> ids = backUpInThreeRuns(server);
            Path segment = segments().get(part.equals("oldest") ? 0 : part.equals("middle") ? 1 : 2);
            switch (part) {
                case "cut" -> CopyScene.cut(segment, 100);
                case "log" -> Disk.deleteTree(segment.getParent().getParent());
                case "folder" -> Disk.deleteTree(scene.backup().resolve("s/s"));
                default -> Files.delete(segment);
            }
            assertFails(verify(scene.backup()), segment.getFileName());
            assertFails(scene.restore(scene.backup()), segment.getFileName());
            try (ServerProcess restored = ServerProcess.start(scene.restored())) {
                Read.of(restored, "s").assertGapFor(ids);
                assertEquals(List.of(), Read.of(restored, "other").gaps());
                assertEquals(20, Read.of(restored, "other").ids().size());
            }

            scene.backUp(server).succeeded();
            verify(scene.backup()).succeeded();
            scene.restore(scene.backup()).succeeded();
            scene.readRestored("s").assertWhole(ids);
        }
    }

    @Test
    void aRepairAsksAgainForASegmentThatWasCutOnItsWay() throws IOException {
        try (ServerProcess server = scene.start()) {
            backUpInThreeRuns(server);
            byte[] whole = Files.readAllBytes(segments().get(1));
            Files.delete(segments().get(1));
            var stream = RecordText.parse(
                            server.api().get("/v1/streams/s/record").text())
                    .id();
            var responses = List.of(Arrays.copyOf(whole, 100), whole).iterator();
            long stored = Backup.open(new DirectoryStore(scene.backup()), hole -> {})
                    .repair(stream, after -> new ByteArrayInputStream(responses.next()), () -> {});
            assertEquals(whole.length, stored);
            verify(scene.backup()).succeeded();
        }
    }

    @Test
    void aCopyWithoutItsListIsIncomplete() throws IOException {
        try (ServerProcess server = scene.start()) {
            backUpInThreeRuns(server);
            Disk.deleteTree(scene.backup().resolve("contents"));
            assertFails(verify(scene.backup()), "contents/");
            scene.backUp(server).succeeded();
            verify(scene.backup()).succeeded();
        }
    }

    @Test
    void aCopyWithoutItsListKeepsAllGapsDespiteAcceptLoss() throws IOException {
        try (ServerProcess server = scene.start()) {
            backUpInThreeRuns(server);
        }
        Disk.deleteTree(scene.backup().resolve("contents"));

        assertFails(scene.restore(scene.backup()), "--accept-loss removes no gap");
        assertFalse(scene.readRestored("s").gaps().isEmpty());
    }

    @Test
    void aFileThatIsPutBackReachesTheBackup() throws IOException {
        List<String> ids;
        try (ServerProcess server = scene.start()) {
            ids = days.archive(server.api(), "s", 110, 0);
            server.terminate();
        }
        Path oldest = PastDays.rollFiles(scene.data(), "s").get(0);
        Path aside = Files.move(oldest, scene.dir().resolve("aside"));
        try (ServerProcess server = scene.start()) {
            assertFails(scene.backUp(server), "has a gap: s");
            assertTrue(scene.backUp(server).succeeded().text().contains("0.0 MB new"));
            server.terminate();
        }
        Files.move(aside, oldest);
        try (ServerProcess server = scene.start()) {
            scene.backUp(server).succeeded();
        }
        verify(scene.backup()).succeeded();
        scene.restore(scene.backup()).succeeded();
        scene.readRestored("s").assertWhole(ids);
    }

    @Test
    void aRepairReplacesNoEventsThatOnlyTheBackupHas() throws IOException {
        List<String> ids;
        try (ServerProcess server = scene.start()) {
            ids = backUpInThreeRuns(server);
            server.terminate();
        }
        Files.delete(segments().get(0));
        RollFileBytes.flipBlock(PastDays.rollFiles(scene.data(), "s").get(0), 45);
        try (ServerProcess server = scene.start()) {
            assertFails(scene.backUp(server), "begin a new one");
        }
        assertEquals(1, scene.restore(scene.backup()).exit());
        assertEquals(ids.subList(300, 900), scene.readRestored("s").ids());
    }

    @Test
    void anEndThatTheServerCannotReadStaysAGap() throws IOException {
        try (ServerProcess server = scene.start("STREAMS_DEFAULTS_LIVE_MAX_EVENTS", "1")) {
            List<String> ids = days.archive(server.api(), "s", 30, 0);
            Waiting.await().until(() -> server.api().seam("s").getLong("live_events") <= 1);
            RollFileBytes.flipBlock(PastDays.rollFiles(scene.data(), "s").get(0), 29);
            assertFails(scene.backUp(server), "has a gap: s");
            assertFails(verify(scene.backup()), "the server couldn't read them");
            assertFails(scene.restore(scene.backup()), "the server couldn't read them");
            scene.readRestored("s").assertGapFor(ids);
        }
    }

    @Test
    void aDamagedHeadCostsNoEvent() throws IOException {
        try (ServerProcess server = scene.start()) {
            List<String> ids = backUpInThreeRuns(server);
            CopyScene.flip(segments().get(1), 9);
            verify(scene.backup()).succeeded();
            scene.restore(scene.backup()).succeeded();
            scene.readRestored("s").assertWhole(ids);
        }
    }

    @Test
    void theNewestRecordIsReplacedByItsCopyAndNeverByAnOlderOne() throws IOException {
        try (ServerProcess server = scene.start()) {
            List<String> ids = backUpInThreeRuns(server);
            Command.against(server.url(), "erase", "s", "--before", ids.get(100), "--yes")
                    .succeeded();
            scene.backUp(server).succeeded();
            List<Path> records = files(scene.backup().resolve("s/s"), ".json");
            Path newest = records.get(records.size() - 1);
            CopyScene.cut(newest, 0);
            for (int round = 0; round < 2; round++) {
                assertFails(verify(scene.backup()), newest.getFileName());
                Command restore = scene.restore(scene.backup());
                assertFails(restore, newest.getFileName());
                assertTrue(restore.text().contains("s: 800 events"), restore::text);
                scene.readRestored("s").assertWhole(ids.subList(100, 900));
                Files.deleteIfExists(newest);
            }
            scene.backUp(server).succeeded();
            assertTrue(verify(scene.backup()).succeeded().text().contains("s: good, 800 events"));
        }
    }

    @Test
    void deletedStreamsAreCheckedAndADamagedTombstoneStopsNothing() throws IOException {
        try (ServerProcess server = scene.start()) {
            List<String> ids = backUpInThreeRuns(server);
            assertEquals(204, server.api().delete("s").status());
            scene.backUp(server).succeeded();
            assertTrue(verify(scene.backup()).succeeded().text().contains("s (deleted): good, 900 events"));

            List<Path> records = files(scene.backup().resolve("s/s"), ".json");
            Path tombstone = records.get(records.size() - 1);
            CopyScene.flip(tombstone, 60);
            assertFails(verify(scene.backup()), tombstone.getFileName());
            scene.backUp(server).succeeded();
            Command restore =
                    scene.restore(scene.backup(), "--with-deleted", "s").succeeded();
            assertTrue(restore.err().contains("erase again"), restore::err);
            scene.readRestored("s").assertWhole(ids);

            Path newest = segments().get(2);
            Files.delete(newest);
            assertFails(verify(scene.backup()), newest.getFileName());
            assertFails(scene.restore(scene.backup(), "--with-deleted", "s"), newest.getFileName());
            scene.restore(scene.backup()).succeeded();

            Disk.deleteTree(scene.backup().resolve("s/s"));
            assertTrue(scene.backUp(server).succeeded().err().contains("doesn't have any more: s/s/"));
            verify(scene.backup()).succeeded();
        }
    }

    @Test
    void theDeletionOfTheOnlyStreamHasAWayOut() {
        try (ServerProcess server = scene.start()) {
            days.archive(server.api(), "s", 2, 0);
            scene.backUp(server).succeeded();
            assertEquals(204, server.api().delete("s").status());
            assertFails(scene.backUp(server), "back up to a new place");
        }
    }

    @Test
    void archivedEventsAreCopiedWithoutRedis() throws IOException {
        RedisProcess redis = RedisProcess.start();
        try (redis;
                ServerProcess server = scene.start("REDIS_URL", "redis://127.0.0.1:" + redis.port())) {
            List<String> ids = new ArrayList<>(days.archive(server.api(), "s", 30, 0));
            ids.add(server.api().append("s", List.of("1")).json().getString("first"));
            redis.close();
            Waiting.await().until(() -> server.api().append("s", List.of("2")).status() == 503);
            int exit = scene.backUp(server).exit();
            scene.restore(scene.backup()).succeeded();
            Read read = scene.readRestored("s");
            assertTrue(read.ids().containsAll(ids.subList(0, 300)));
            assertEquals(List.of(), read.silentlyMissing(ids));
            assertEquals(read.gaps().isEmpty() ? 0 : 1, exit);
        }
    }

    /** Without Redis's files, only the folder's name shows that the stream exists. */
    @Test
    void aStreamWithAnUnreadableRecordIsRefusedAndHoldsUpNoOther() throws IOException {
        try (ServerProcess server = scene.start()) {
            backUpInThreeRuns(server);
            server.terminate();
        }
        CopyScene.cut(
                files(scene.data().resolve("archive/other"), "stream.json").get(0), 0);
        Disk.deleteTree(scene.data().resolve("redis"));
        try (ServerProcess server = scene.start()) {
            assertEquals(503, Read.of(server, "other").status());
            assertEquals(503, server.api().append("other", List.of("1")).status());
            Command verify = Command.against(server.url(), "verify");
            assertFails(verify, "other: unchecked");
            assertTrue(verify.text().contains("s: good, 900 events"), verify::text);
            assertFails(scene.backUp(server), "other isn't complete");
        }
        scene.restore(scene.backup()).succeeded();
        assertEquals(20, scene.readRestored("other").ids().size());
    }

    @Test
    void verifyGoesOnAfterAStreamThatIsDeletedMeanwhile() throws IOException {
        try (ServerProcess server = scene.start();
                TcpProxy proxy = new DeletingProxy(server.api(), "b")) {
            List.of("a", "b", "c").forEach(stream -> days.archive(server.api(), stream, 1, 0));
            proxy.start();
            Command verify = Command.against("http://127.0.0.1:" + proxy.port(), "verify")
                    .succeeded();
            assertTrue(verify.err().contains("b has expired or was deleted"), verify::err);
            assertTrue(
                    verify.text().contains("c: good") && verify.text().endsWith("2 streams: all good\n"), verify::text);
        }
    }

    /** Deletes a stream just before the request that would verify it. */
    private static final class DeletingProxy extends TcpProxy {
        private final Api api;
        private final String stream;

        DeletingProxy(Api api, String stream) throws IOException {
            this.api = api;
            this.stream = stream;
        }

        @Override
        protected int target() {
            return URI.create(api.url()).getPort();
        }

        @Override
        protected void serve(Socket client, Socket server) throws IOException {
            run(() -> server.getInputStream().transferTo(client.getOutputStream()));
            byte[] bytes = new byte[8_192];
            for (int length; (length = client.getInputStream().read(bytes)) > 0; ) {
                if (new String(bytes, 0, length, StandardCharsets.UTF_8).contains("/" + stream + "/verify")) {
                    assertEquals(204, api.delete(stream).status());
                }
                server.getOutputStream().write(bytes, 0, length);
            }
        }
    }

    @Test
    void filesOfDesktopsAreIgnored() throws IOException {
        try (ServerProcess server = scene.start()) {
            List<String> ids = backUpInThreeRuns(server);
            try (Stream<Path> all = Files.walk(scene.backup())) {
                for (Path folder : all.filter(Files::isDirectory).toList()) {
                    for (String name : List.of(".DS_Store", "._0000000000-0000000009.json", "Thumbs.db")) {
                        Files.writeString(folder.resolve(name), "\0\1");
                    }
                }
            }
            scene.backUp(server).succeeded();
            verify(scene.backup()).succeeded();
            scene.restore(scene.backup()).succeeded();
            scene.readRestored("s").assertWhole(ids);
        }
    }

    @Test
    void aStreamWhoseNameIsLostFailsVerifyAndBackup() throws IOException {
        try (ServerProcess server = scene.start("ARCHIVE_YOUNG_BYTES", "none")) {
            assertEquals(
                    201,
                    server.api().append("ü/".repeat(60) + "end", List.of("1")).status());
            server.terminate();
        }
        Path record = files(scene.data().resolve("archive"), "stream.json").stream()
                .filter(file -> file.toString().contains("~"))
                .findAny()
                .orElseThrow();
        CopyScene.cut(record, 60);
        Disk.deleteTree(scene.data().resolve("redis"));
        try (ServerProcess server = scene.start("ARCHIVE_YOUNG_BYTES", "none")) {
            Path folder = scene.data().relativize(record.getParent());
            assertFails(Command.against(server.url(), "verify"), folder);
            assertFails(scene.backUp(server), folder);
        }
    }
}
