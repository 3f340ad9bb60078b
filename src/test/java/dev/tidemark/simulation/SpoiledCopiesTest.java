package dev.tidemark.simulation;

import static dev.tidemark.simulation.Plan.Kind.SERVER;
import static dev.tidemark.simulation.Plan.Kind.SERVER_WITH_TIER;
import static dev.tidemark.simulation.ShardScene.FOLDERS;
import static dev.tidemark.simulation.ShardScene.YOUNG;
import static dev.tidemark.simulation.ShardScene.play;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.archive.StreamRecords;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.Problem;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.livelog.FakeLiveLog;
import dev.tidemark.livelog.FakePrefix;
import dev.tidemark.simulation.machine.DiskImage;
import dev.tidemark.tier.MemoryStore;
import dev.tidemark.tier.backup.BackupCheck;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The disk and the tier are two copies. Whatever happens to one of them doesn't spoil the other. */
class SpoiledCopiesTest {
    /** Time in which streams become idle, and the queue is compacted after a deletion. */
    private static final long SETTLED_MS = 20_000;

    private static final long DAY_MS = 86_400_000;
    private static final String QUEUE = StreamName.SHARED_QUEUE.diskName();

    private void run(boolean hasTier, String youngBytes, ShardScene.Script script) throws Exception {
        // With a file for each day, a script can spoil one among several.
        play(
                hasTier ? SERVER_WITH_TIER : SERVER,
                YOUNG + " erase_within=8s test.file_bytes=none archive.young_bytes=" + youngBytes,
                script);
    }

    static List<String> rollFiles(ShardScene server, String folder) throws IOException {
        return new DiskImage(server.directory())
                .names().stream()
                        .filter(name -> name.startsWith("archive/" + folder + "/") && name.endsWith(".cq4"))
                        .toList();
    }

    static Path oldestFile(ShardScene server, String folder) throws IOException {
        return server.directory().resolve(rollFiles(server, folder).get(0));
    }

    private static void compact(ShardScene server) throws IOException {
        server.archive("passing", "x");
        if (server.world.failingRequestsPercent == 100 || !server.world.refusedWrites.isEmpty()) {
            assertEquals(
                    Problem.Kind.UNAVAILABLE,
                    assertThrows(Problem.class, () -> server.delete("passing")).kind());
        } else {
            server.delete("passing");
        }
        server.site.run(SETTLED_MS);
    }

    private static void settleAndStop(ShardScene server) throws IOException {
        server.site.run(SETTLED_MS);
        server.stop();
    }

    private static void assertHas(String text, String part) {
        assertTrue(text.contains(part), "'" + text + "' lacks '" + part + "'");
    }

    // ---- an older copy of the directory

    /** Leaves a directory and a Redis that lack the second event of {@code both}, and the stream {@code alice}. */
    private static void goBack(ShardScene server) throws IOException {
        server.archive("both", "first");
        server.site.run(SETTLED_MS);
        server.stopWithoutMark();
        DiskImage older = new DiskImage(server.directory());
        FakeLiveLog.Image redis = server.world.redis.image();
        server.start();
        server.archive("both", "second");
        server.archive("alice", "a1", "a2");
        server.stop();
        older.putBack(server.directory());
        server.world.redis.restore(redis);
    }

    @ParameterizedTest
    @ValueSource(strings = {"2KiB", "none"})
    void aDirectoryThatIsOlderThanItsTierIsRefusedAndLeavesTheTierAlone(String youngBytes) throws Exception {
        run(true, youngBytes, server -> {
            goBack(server);
            Map<String, byte[]> before = new TreeMap<>(server.world.bucket);
            assertHas(server.site.tryStart(), "tier.url");
            assertHas(server.site.tryStart(), "tier.url");
            assertEquals(before, server.world.bucket);
            server.startFromTier();
            server.assertWhole("both", "first", "second");
            server.assertWhole("alice", "a1", "a2");
        });
    }

    @ParameterizedTest
    @CsvSource({"0,false", "10,false", "10,true"})
    void anOlderQueueThatStartsWhileTheTierIsUnreachableIsNeverUploaded(int folds, boolean compacts) throws Exception {
        run(true, "2KiB", server -> {
            goBack(server);
            Map<String, byte[]> before = new TreeMap<>(server.world.bucket);
            server.world.failingRequestsPercent = 100;
            server.start();
            server.archive("bob", Collections.nCopies(folds, "b").toArray(String[]::new));
            if (compacts) {
                compact(server);
            }
            server.world.failingRequestsPercent = 0;
            server.site.run(40_000);
            assertHas(server.figures().tier().warning(), "tier.url");
            server.stop();
            assertHas(server.site.tryStart(), "tier.url");
            assertEquals(before, server.world.bucket);
        });
    }

    @Test
    void anOlderFolderThatStartsWhileTheTierIsUnreachableReplacesNoSegment() throws Exception {
        run(true, "none", server -> {
            goBack(server);
            server.world.failingRequestsPercent = 100;
            server.start();
            server.archive("both", "third");
            server.world.failingRequestsPercent = 0;
            server.site.run(40_000);
            assertHas(server.figures().tier().warning(), "older copy");
            server.stop();
            server.startFromTier();
            assertEquals(
                    List.of("first", "second", "third"), server.read("both").events());
        });
    }

    // ---- bytes of another stream

    @Test
    void aQueueFileOfAnotherHistoryGivesNoStreamAnothersEvents() throws Exception {
        run(false, "2KiB", server -> {
            server.archive("both", "first");
            settleAndStop(server);
            DiskImage common = new DiskImage(server.directory());
            server.start();
            server.archive("alice", "a1", "a2");
            settleAndStop(server);
            DiskImage withAlice = new DiskImage(server.directory());
            common.putBack(server.directory());
            server.start();
            server.archive("bob", "b1", "b2");
            settleAndStop(server);
            withAlice.putBack(server.directory(), rollFiles(server, QUEUE).get(0));
            server.start();
            compact(server);
            assertEquals(List.of(), server.read("bob").events());
            assertNotEquals(List.of(), server.read("bob").gaps());
        });
    }

    @Test
    void aSegmentOfAnotherStreamIsAGap() throws Exception {
        run(true, "none", server -> {
            server.archive("alice", "a1", "a2");
            server.archive("bob", "b1", "b2");
            server.stop();
            List<String> segments = server.world.bucket.keySet().stream()
                    .filter(name -> name.endsWith(".seg"))
                    .toList();
            assertEquals(2, segments.size());
            server.world.bucket.put(segments.get(1), server.world.bucket.get(segments.get(0)));
            server.startFromTier();
            assertEquals(List.of(), server.read("bob").events());
            assertNotEquals(List.of(), server.read("bob").gaps());
        });
    }

    // ---- damage

    @ParameterizedTest
    @ValueSource(strings = {"the-oldest", "the-newest"})
    void aDamagedEntryComesFromTheTierAndACompactionMendsTheDisk(String event) throws Exception {
        run(true, "2KiB", server -> {
            server.archive("s", "the-oldest", "the-newest");
            settleAndStop(server);
            assertTrue(DiskImage.damage(oldestFile(server, QUEUE), event));
            server.start();
            compact(server);
            server.stop();
            server.world.failingRequestsPercent = 100;
            server.start();
            server.assertWhole("s", "the-oldest", "the-newest");
            server.site.kill(false);
            server.world.failingRequestsPercent = 0;
            server.startFromTier();
            server.assertWhole("s", "the-oldest", "the-newest");
        });
    }

    @Test
    void aDamagedEntryIsNotWrittenOffWhileTheTierIsUnreachable() throws Exception {
        run(true, "2KiB", server -> {
            server.archive("s", "the-damaged");
            server.archive("other", "x");
            server.site.run(SETTLED_MS);
            server.stopWithoutMark();
            assertTrue(DiskImage.damage(oldestFile(server, QUEUE), "the-damaged"));
            server.world.failingRequestsPercent = 100;
            server.start();
            compact(server);
            assertEquals(
                    Problem.Kind.UNAVAILABLE,
                    assertThrows(Problem.class, () -> server.read("s")).kind());
            server.assertWhole("other", "x");
            server.world.failingRequestsPercent = 0;
            server.site.run(SETTLED_MS);
            server.assertWhole("s", "the-damaged");
        });
    }

    @Test
    void aBodyThatIsDamagedBeforeItsUploadComesFromTheEntriesThatItJoined() throws Exception {
        run(true, "2KiB", server -> {
            server.archive("s", "the-damaged");
            server.site.run(SETTLED_MS);
            server.stopWithoutMark();
            server.world.failingRequestsPercent = 100;
            server.start();
            compact(server);
            server.site.kill(false);
            assertTrue(DiskImage.damage(
                    server.directory().resolve(rollFiles(server, QUEUE).get(1)), "the-damaged"));
            server.world.failingRequestsPercent = 0;
            server.start();
            compact(server);
            server.stop();
            server.startFromTier();
            server.assertWhole("s", "the-damaged");
        });
    }

    private static List<String> fillFolder(ShardScene server) {
        List<String> events = Stream.generate(
                        () -> server.world.random.longs(25).boxed().toList().toString())
                .limit(4)
                .toList();
        events.forEach(event -> server.append("s", event));
        server.fold("s");
        return events;
    }

    @Test
    void eventsThatTheDiskHasLostComeBackWithAStartFromTheTier() throws Exception {
        run(true, "1KiB", server -> {
            server.create("s", Map.of("live_max_age", "2s"));
            List<String> events = fillFolder(server);
            server.run(800_000);
            server.stop();
            Files.delete(server.directory().resolve(rollFiles(server, "s").get(0)));
            server.start();
            assertEquals(1, server.read("s").gaps().size());
            compact(server);
            settleAndStop(server);
            server.startFromTier();
            assertEquals(events, server.read("s").events());
        });
    }

    @Test
    void aFolderWhoseBeginningStaysInTheTierIsNotDamaged() throws Exception {
        run(true, "1KiB", server -> {
            List<String> events = Stream.generate(
                            () -> server.world.random.longs(25).boxed().toList().toString())
                    .limit(3)
                    .toList();
            server.archive("s", events.get(0), events.get(1));
            server.run(DAY_MS - server.world.time.wallMs() % DAY_MS);
            server.append("s", "lost");
            server.site.kill(true);
            server.emptyRedis();
            server.start();
            server.world.refusedWrites = "put s/s/.*seg";
            server.archive("s", events.get(2));
            server.run(400_000);
            server.world.refusedWrites = "put s/!.*";
            server.run(400_000);
            server.kill();
            server.world.refusedWrites = "";
            assertEquals(2, rollFiles(server, "s").size());
            server.startFromTier();
            assertEquals(events, server.read("s").events());
            server.run(SETTLED_MS);
            server.stop();
            assertEquals(
                    List.of(),
                    new DiskImage(server.directory())
                            .names().stream()
                                    .filter(name -> name.endsWith(".damaged"))
                                    .toList());
        });
    }

    @Test
    void healthKeepsWarningAfterACompactionHasRemovedTheDamagedFile() throws Exception {
        run(false, "2KiB", server -> {
            server.archive("s", "the-damaged", "last");
            settleAndStop(server);
            assertTrue(DiskImage.damage(oldestFile(server, QUEUE), "the-damaged"));
            server.start();
            compact(server);
            server.stopAndStart();
            server.site.run(SETTLED_MS);
            assertEquals(List.of("last"), server.read("s").events());
            assertHas(server.figures().archive().faults().asideWarning(), "remove the file");
        });
    }

    @Test
    void aDamagedFolderReplacesNoSegment() throws Exception {
        run(true, "none", server -> {
            server.archive("s", "first", "the-damaged", "third");
            settleAndStop(server);
            assertTrue(DiskImage.damage(oldestFile(server, "s"), "the-damaged"));
            server.start();
            server.archive("s", "fourth");
            server.stop();
            server.startFromTier();
            assertEquals(
                    List.of("first", "the-damaged", "third", "fourth"),
                    server.read("s").events());
        });
    }

    @ParameterizedTest
    @CsvSource({"false,false,3", "false,true,3", "true,false,3", "true,true,3", "false,false,1", "true,false,1"})
    void aFolderThatIsSpoiledBeforeItsUploadIsMendedFromTheQueue(boolean hasBase, boolean isRemoved, int files)
            throws Exception {
        run(true, "1KiB", server -> {
            server.settings.put("test.file_bytes", files == 1 ? "4MiB" : "none");
            List<String> events = new ArrayList<>();
            Consumer<String> add = event -> {
                events.add(event);
                server.archive("s", event);
            };
            Runnable move = () -> {
                for (int i = 0; i < 4; i++) {
                    add.accept(server.world.random.longs(25).boxed().toList().toString());
                }
            };
            add.accept("first");
            if (hasBase) {
                move.run();
                server.run(400_000);
            }
            server.stop();
            server.world.time.run(DAY_MS);
            server.start();
            add.accept("the-damaged");
            server.stop();
            server.world.time.run(DAY_MS);
            server.start();
            move.run();
            server.run(SETTLED_MS);
            server.kill();
            assertEquals(files, rollFiles(server, "s").size());
            Path file = server.directory().resolve(rollFiles(server, "s").get(files / 2));
            assertTrue(isRemoved ? Files.deleteIfExists(file) : DiskImage.damage(file, "the-damaged"));
            server.start();
            server.run(400_000);
            server.assertWhole("s", events);
            server.stop();
            server.startFromTier();
            server.assertWhole("s", events);
        });
    }

    /** The places are in the name, the capacity and the count of the index's first level, then of its first page. */
    @ParameterizedTest
    @ValueSource(ints = {0xd0, 0xe1, 0xe8, 0x80fa, 0x8101, 0x8108})
    void aDamagedIndexIsFoundBeforeTheNextFold(int place) throws Exception {
        run(false, "none", server -> {
            server.archive("s", "first");
            Position first = server.read("s").byId().lastKey();
            settleAndStop(server);
            DiskImage.flip(oldestFile(server, "s"), place, 4);
            server.start();
            server.archive("s", "second");
            settleAndStop(server);
            server.start();
            ShardScene.Read read = server.read("s");
            assertTrue(read.events().contains("second"), read::toString);
            assertTrue(read.byId().containsKey(first) || History.liesIn(read.gaps(), first), read::toString);
        });
    }

    // ---- missing files

    @Test
    void aFileThatIsLostBeforeItsUploadHidesNoOlderEventOfTheTier() throws Exception {
        run(true, "none", server -> {
            server.archive("s", "one", "two");
            server.stop();
            server.startFromTier();
            server.world.refusedWrites = "put s/.*seg";
            for (String event : List.of("lost", "last")) {
                server.kill();
                server.world.time.run(DAY_MS);
                server.start();
                server.archive("s", event);
                server.run(SETTLED_MS);
            }
            Position lost = List.copyOf(server.read("s").byId().keySet()).get(2);
            server.kill();
            List<String> files = rollFiles(server, "s");
            for (String file : files.subList(0, files.size() - 1)) {
                Files.delete(server.directory().resolve(file));
            }
            server.start();
            for (String refused : List.of("put s/.*seg", "")) {
                server.world.refusedWrites = refused;
                server.run(400_000);
                for (boolean descending : List.of(false, true)) {
                    ShardScene.Read read = server.read("s", descending);
                    assertEquals(List.of("one", "two", "last"), read.events());
                    assertTrue(History.liesIn(read.gaps(), lost), read::toString);
                }
            }
        });
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aFolderWithoutItsRecordKeepsWhatItHasBeyondItsRow(boolean hasBase) throws Exception {
        run(true, "1KiB", server -> {
            server.world.refusedWrites = "put s/s/.*seg";
            server.archive("s", "first");
            if (hasBase) {
                for (int i = 0; i < 4; i++) {
                    server.archive(
                            "s", server.world.random.longs(25).boxed().toList().toString());
                }
                server.run(SETTLED_MS);
            }
            server.archive("s", server.world.random.longs(400).boxed().toList().toString(), "in the folder");
            List<String> events = new ArrayList<>(server.read("s").events());
            settleAndStop(server);
            Files.delete(oldestFile(server, "s").resolveSibling(StreamRecords.FILE));
            server.start();
            server.assertWhole("s", events);
            events.add("later");
            server.archive("s", "later");
            settleAndStop(server);
            server.start();
            server.assertWhole("s", events);
        });
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void theTierKeepsItsPartOfAMissingFileAndNamesTheRest(boolean hasNewerFile) throws Exception {
        run(true, "none", server -> {
            server.archive("s", "uploaded");
            server.stopAndStart();
            server.world.failingRequestsPercent = 100;
            server.archive("s", "only on the disk");
            Position lost = server.read("s").byId().lastKey();
            settleAndStop(server);
            server.world.time.run(DAY_MS);
            if (hasNewerFile) {
                server.start();
                server.archive("s", "next day");
                settleAndStop(server);
            }
            Files.delete(oldestFile(server, "s"));
            server.world.failingRequestsPercent = 0;
            server.start();
            server.archive("s", "later", "last");
            server.stop();
            server.startFromTier();
            ShardScene.Read read = server.read("s");
            assertTrue(read.events().containsAll(List.of("uploaded", "later", "last")), read::toString);
            assertTrue(History.liesIn(read.gaps(), lost), read::toString);
        });
    }

    @Test
    void eventsThatOnlyTheTierStillHasAreNoDamageThere() throws Exception {
        run(true, "none", server -> {
            server.archive("s", "one", "two");
            settleAndStop(server);
            Files.delete(oldestFile(server, "s"));
            server.start();
            server.archive("s", "three");
            server.stop();
            MemoryStore tier = new MemoryStore();
            tier.objects.putAll(server.world.bucket);
            List<BackupCheck.Checked> checked = new ArrayList<>();
            assertEquals(1, new BackupCheck(tier).run(null, checked::add));
            assertEquals(3, checked.get(0).events());
            assertEquals(List.of(), checked.get(0).damage());
        });
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aMissingFileOfTheQueueRefusesTheStartUntilItIsBack(boolean indexToo) throws Exception {
        run(false, "2KiB", server -> {
            server.archive("s", "one");
            settleAndStop(server);
            DiskImage whole = new DiskImage(server.directory());
            String file = rollFiles(server, QUEUE).get(0);
            Files.delete(server.directory().resolve(file));
            if (indexToo) {
                Files.delete(oldestFile(server, StreamName.SHARED_INDEX.diskName()));
            }
            assertHas(server.site.tryStart(), file);
            assertHas(server.site.tryStart(), file);
            whole.putBack(server.directory(), file);
            server.start();
            server.assertWhole("s", "one");
        });
    }

    @Test
    void aMissingFileOfTheQueueCanBeGivenUp() throws Exception {
        run(false, "2KiB", server -> {
            server.archive("s", "one");
            settleAndStop(server);
            Files.delete(oldestFile(server, QUEUE));
            assertHas(server.site.tryStart(), "needs-shared-queue");
            Files.delete(server.directory().resolve("needs-shared-queue"));
            server.start();
            settleAndStop(server);
            server.start();
            assertNotEquals(List.of(), server.read("s").gaps());
        });
    }

    @Test
    void aMissingFileOfTheQueueComesFromTheTier() throws Exception {
        run(true, "2KiB", server -> {
            server.archive("s", "one", "two");
            settleAndStop(server);
            Files.delete(oldestFile(server, QUEUE));
            server.start();
            server.archive("s", "three");
            server.assertWhole("s", "one", "two", "three");
            settleAndStop(server);
            server.startFromTier();
            server.assertWhole("s", "one", "two", "three");
        });
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aMissingFileOfTheQueueIsJudgedByItsOwnEntriesOnceAnotherFollows(boolean isUploaded) throws Exception {
        run(true, "2KiB", server -> {
            server.archive("s", "one");
            compact(server);
            settleAndStop(server);
            server.world.refusedWrites = "put .*seg";
            server.start();
            if (!isUploaded) {
                server.archive("s", "two");
                compact(server);
            }
            server.kill();
            Files.delete(oldestFile(server, QUEUE));
            if (!isUploaded) {
                assertHas(server.site.tryStart(), "needs-shared-queue");
                return;
            }
            server.start();
            // The start has asked for a compaction, which begins a file. Its upload is refused, so the compaction
            // doesn't end.
            server.run(SETTLED_MS);
            server.killAndStart();
            server.assertWhole("s", "one");
        });
    }

    @Test
    void theOldestFileIsAGapInTheTierIfItWasLostBeforeItsUpload() throws Exception {
        run(true, "none", server -> {
            server.create("s", Map.of("roll", "hourly", "live_max_age", "1s"));
            server.world.refusedWrites = "put s/.*seg";
            Position lost = server.append("s", "one");
            server.fold("s");
            server.awaitTrim("s");
            server.kill();
            server.world.time.run(7_200_000);
            server.start();
            server.archive("s", "two");
            server.kill();
            Files.delete(oldestFile(server, "s"));
            server.world.refusedWrites = "";
            server.start();
            settleAndStop(server);
            server.start();
            server.run(5_000);
            server.assertLacks("s", lost, "two");
            server.stop();
            server.startFromTier();
            server.run(5_000);
            server.assertLacks("s", lost, "two");
        });
    }

    // ---- a tier that differs from the disk

    @Test
    void healthNamesTheCopyOfAStreamWhoseDeletionNothingProves() throws Exception {
        run(true, "2KiB", server -> {
            server.archive("deleted", "x".repeat(10_000));
            server.archive("kept", "x".repeat(10_000));
            server.stop();
            server.settings.put("tier.url", "none");
            server.start();
            server.delete("deleted");
            settleAndStop(server);
            Files.delete(server.directory().resolve("deleted"));
            FakePrefix.dropProgress(server.world.redis, "removal");
            server.settings.put("tier.url", ShardScene.TIER);
            server.start();
            server.site.run(SETTLED_MS);
            assertHas(server.figures().tier().warning(), "s/deleted/");
            server.world.bucket.subMap("s/deleted/", "s/deleted0").clear();
            server.site.run(70_000);
            assertEquals("", server.figures().tier().warning());
        });
    }

    @Test
    void healthWarnsOfAnEmptiedTierAndARestartFillsItAgain() throws Exception {
        run(true, "2KiB", server -> {
            server.archive("s", "one");
            server.site.run(SETTLED_MS);
            server.world.bucket.clear();
            server.site.run(70_000);
            assertHas(server.figures().tier().warning(), "the tier is empty");
            server.stopAndStart();
            server.stop();
            server.startFromTier();
            server.assertWhole("s", "one");
        });
    }

    @Test
    void aStartFromTheTierFindsTheOlderEventsOfAWindowWhoseOnlyFileWasLost() throws Exception {
        play(SERVER_WITH_TIER, FOLDERS, s -> {
            s.create("s", Map.of("acceptance_window", "1s", "live_max_age", "2s"));
            s.append("s", "older");
            settleAndStop(s);
            Files.delete(oldestFile(s, "s"));
            s.world.time.run(DAY_MS);
            s.start();
            // The next server folds these, and the record of the loss with them.
            s.read("s");
            s.append("s", "newer");
            s.run(200);
            s.append("s", "newest");
            s.stop();
            s.world.time.run(DAY_MS);
            s.start();
            s.read("s");
            settleAndStop(s);
            s.startFromTier();
            assertEquals(List.of("older", "newer", "newest"), s.read("s").events());
        });
    }
}
