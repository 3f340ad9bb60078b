package dev.tidemark.tier.backup;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.archive.Archive;
import dev.tidemark.archive.ArchiveContract;
import dev.tidemark.archive.ArchiveFiles;
import dev.tidemark.archive.Sample;
import dev.tidemark.archive.StreamRecords;
import dev.tidemark.archive.data.Disk;
import dev.tidemark.archive.store.StreamArchive;
import dev.tidemark.catalog.RecordText;
import dev.tidemark.catalog.StreamRecord;
import dev.tidemark.event.Aged;
import dev.tidemark.event.Erasure;
import dev.tidemark.event.FakeClock;
import dev.tidemark.event.id.Generation;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.event.settings.Setting;
import dev.tidemark.server.OfflineRestore;
import dev.tidemark.tier.DirectoryStore;
import dev.tidemark.tier.ObjectStore;
import dev.tidemark.tier.SegmentPacker;
import dev.tidemark.tier.StopMark;
import dev.tidemark.tier.StreamObjects;
import dev.tidemark.tier.TierListing;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A new data directory is filled from a tier whose objects the test stores itself. Each segment adds ten events of one day. */
class RestoredTierIT {

    @TempDir
    Path dir;

    private final ArchiveFiles files = new ArchiveFiles();
    private final List<Restore.Restored> restored = new ArrayList<>();
    private DirectoryStore store;
    private Restore restore;
    private Path root;

    @BeforeEach
    void open() {
        store = new DirectoryStore(dir.resolve("tier"));
        restore = new Restore(store, restored::add);
        root = dir.resolve("new");
    }

    @AfterEach
    void close() {
        files.close();
    }

    private static StreamRecord recordOf(StreamName name, long generation, long createdMs) {
        return new StreamRecord(new StreamId(name, new Generation(generation)), Map.of(), createdMs, false);
    }

    private Path put(StreamRecord record, long epoch) throws IOException {
        String name = StreamObjects.of(record.id()).record(epoch, 0);
        store.putText(name, RecordText.file(record), dir.resolve("scratch"));
        return dir.resolve("tier").resolve(name);
    }

    /** A stream of the tier's first owner. */
    private final class Source {
        final StreamRecord record;
        final Path recordFile;
        final StreamArchive archive;
        private int added;

        Source(StreamRecord record) throws IOException {
            this.record = record;
            recordFile = put(record, 1);
            archive =
                    files.open(dir.resolve("archive-" + record.id().generation().number()), Disk.REAL, record);
        }

        Path add() throws IOException {
            return addAfter(archive.watermark());
        }

        Path addAfter(Position after) throws IOException {
            // A segment ends with its roll file.
            long ms = added * (after.equals(Position.ZERO) ? 1_000 : Sample.DAY_MS);
            ArchiveContract.fold(archive, record.id().generation(), Sample.run(ms, added++ * 10L + 1, 10));
            SegmentPacker packer = new SegmentPacker(archive.copy(after), 1);
            ByteArrayOutputStream segment = new ByteArrayOutputStream();
            for (byte[] piece = packer.next(); piece.length > 0; piece = packer.next()) {
                segment.writeBytes(piece);
            }
            String name = StreamObjects.of(record.id()).segment(new StreamObjects.Range(after, packer.through(), 1));
            store.put(name, Files.write(dir.resolve("segment"), segment.toByteArray()));
            return dir.resolve("tier").resolve(name);
        }
    }

    private Source source(String name, long generation) throws IOException {
        return new Source(recordOf(new StreamName(name), generation, Sample.DAY));
    }

    private int run() throws IOException {
        restored.clear();
        return restore.run(root, record -> Long.MAX_VALUE);
    }

    private static void damage(Path file) throws IOException {
        ArchiveFiles.flip(file, Files.size(file) / 2);
    }

    /** The older stream has generation 1, and is stored by the first owner. */
    @ParameterizedTest(name = "{0}")
    @CsvSource(delimiter = '|', textBlock = """
            # case | older generation | owner of the newer | the newer is deleted | restored | deleted
            one owner has had both        |  1 | 1 | false | 2 | 1
            a later owner lacked it       |  1 | 2 | false | 2 | ''
            the newer one is deleted      |  1 | 1 | true  | 1 | 2
            a key was created again       | -1 | 1 | false | 2 | ''
            a backup has stored the newer |  1 | 0 | true  | 1 | ''
            """)
    void anOlderStreamOfANameIsDeletedOnlyIfItsOwnerHasReplacedIt(
            String name, long olderGeneration, long epoch, boolean isDeleted, long kept, String deleted)
            throws IOException {
        StreamRecord newer = recordOf(new StreamName("s"), 2, Sample.DAY + 1);
        StreamRecord older = recordOf(new StreamName("s"), olderGeneration < 0 ? Long.MIN_VALUE + 1 : 1, Sample.DAY);
        var unused = List.of(put(older, 1), put(isDeleted ? newer.tombstone() : newer, epoch));

        assertEquals(1, run());

        assertEquals(List.of(kept == 2 ? newer : older), restore.records());
        assertEquals(
                deleted,
                restore.tombstones().stream()
                        .map(record -> "" + record.id().generation().number())
                        .collect(Collectors.joining(" ")));
    }

    @Test
    void aSecondRunWritesOnlyTheStreamsThatHaveChanged() throws IOException {
        List<Source> all = List.of(source("changed", 1), source("deleted", 2), source("same", 3));
        for (Source source : all) {
            var unused = source.add();
        }
        assertEquals(3, run());
        try (Archive opened = new Archive(root, Restore.LIMITS)) {
            long steps = restore.steps();
            restore.open(opened);
            assertEquals(steps + 3, restore.steps());
            var unused = List.of(all.get(0).add(), put(all.get(1).record.tombstone(), 2));

            assertEquals(2, run());

            assertEquals(
                    List.of("changed 20"),
                    restored.stream()
                            .map(one -> one.stream().name() + " " + one.events())
                            .toList());
            assertEquals(
                    all.get(0).archive.watermark(),
                    opened.stream(all.get(0).record).verify());
        }
        assertFalse(Files.exists(Archive.folderOf(root, all.get(1).record.id())));
        assertEquals(
                Map.of(
                        all.get(0).record, all.get(0).archive.watermark(),
                        all.get(2).record, all.get(2).archive.watermark()),
                restore.watermarks());
    }

    @ParameterizedTest
    @ValueSource(strings = {"whole", "the end is missing", "damaged", "a further stream is damaged"})
    void onlyAWholeCopyMatchesTheMarkerOfACleanStop(String state) throws IOException {
        Source source = source("s", 1);
        List<Path> segments = List.of(source.add(), source.add());
        StopMark mark = StopMark.of(Map.of(source.record.id(), source.archive.count()), "");
        switch (state) {
            case "the end is missing" -> Files.delete(segments.get(1));
            case "damaged" -> damage(segments.get(0));
            case "a further stream is damaged" -> damage(source("other", 2).add());
            default -> {}
        }

        var unused = run();

        assertEquals(state.equals("whole"), restore.hasAllOf(mark));
        assertEquals(
                state.equals("damaged") ? Set.of() : Set.of(source.record),
                restore.watermarks().keySet());
    }

    @ParameterizedTest
    @ValueSource(
            strings = {"nothing", "first damaged", "middle missing", "last damaged", "last cut off", "record damaged"})
    void aServerStartsOnlyWithAllOfTheSharedQueue(String spoiled) throws IOException {
        Source queue = new Source(recordOf(StreamName.SHARED_QUEUE, 1, Sample.DAY));
        List<Path> segments = List.of(queue.add(), queue.add(), queue.add());
        switch (spoiled) {
            case "first damaged" -> damage(segments.get(0));
            case "middle missing" -> Files.delete(segments.get(1));
            case "last damaged" -> damage(segments.get(2));
            case "last cut off" -> Files.write(segments.get(2), new byte[10]);
            case "record damaged" -> damage(queue.recordFile);
            default -> {}
        }

        assertEquals(0, run());

        assertEquals(!spoiled.equals("nothing"), restore.lacksQueueEntries());
        if (restore.lacksQueueEntries()) {
            assertThrows(IOException.class, () -> restore.reserveUnusable(root, false));
            // The missing part may have erasures and deletions.
            var unused = source("other", 2).add();
            Path data = dir.resolve("data");
            IOException refusal = assertThrows(
                    IOException.class,
                    () -> OfflineRestore.run(
                            store,
                            data,
                            new OfflineRestore.Options(false, false, false, null),
                            stream -> {},
                            note -> {}));
            assertTrue(refusal.getMessage().contains("--accept-loss"), refusal::getMessage);
            OfflineRestore.mustBeEmpty(data);
        } else {
            restore.reserveUnusable(root, false);
        }
    }

    /** Each of three segments has replaced the one before. */
    @ParameterizedTest
    @CsvSource({"'', 30", "2, 20", "2 1, 10", "2 1 0, 0", "1, 30"})
    void aDamagedEndOfTheSharedQueueIsReadFromTheSegmentsThatItHasReplaced(String damaged, int events)
            throws IOException {
        Source queue = new Source(recordOf(StreamName.SHARED_QUEUE, 1, Sample.DAY));
        List<Path> segments =
                List.of(queue.addAfter(Position.ZERO), queue.addAfter(Position.ZERO), queue.addAfter(Position.ZERO));
        for (int n = 0; n < 3; n++) {
            if (damaged.contains("" + n)) {
                Files.write(segments.get(n), new byte[10]);
            }
        }

        var unused = run();

        assertEquals(events, restored.get(0).events());
    }

    /** In a shard's tier, a folder without a record is a late upload of a deleted stream. */
    @ParameterizedTest
    @CsvSource({"false, false, true", "true, false, false", "true, true, true"})
    void theNameOfAStreamWithoutAUsableRecordStaysTaken(boolean isOfShard, boolean hadRecord, boolean isTaken)
            throws IOException {
        Source source = source("s", 1);
        var unused = source.add();
        if (hadRecord) {
            damage(source.recordFile);
        } else {
            Files.delete(source.recordFile);
        }
        assertEquals(0, run());

        restore.reserveUnusable(root, isOfShard);

        assertEquals(isTaken, Files.exists(Archive.folderOf(root, source.record.id())));
        assertFalse(restore.lacksQueueEntries());
    }

    /** The first two of three days are erased. */
    @ParameterizedTest
    @CsvSource({"0, 1", "86400000, 1", "86400001, 2", "172800001, 3"})
    void erasedSegmentsAreSkippedUnlessTheWindowNeedsThem(long windowMs, int segments) throws IOException {
        Source source = source("s", 1);
        var unused = List.of(source.add(), source.add());
        Erasure erasure = Erasure.NONE.raised(source.archive.watermark(), 20, Position.ZERO, 1);
        StreamRecord windowed = source.record.withSettings(Map.of(Setting.ACCEPTANCE_WINDOW, windowMs));
        assertTrue(Files.exists(source.add()));

        List<Restore.BackedUpStream> streams =
                restore.streams(TierListing.of(store), stored -> windowed.with(erasure), record -> Long.MAX_VALUE);

        assertEquals(segments, streams.get(0).segments().parts().size());
    }

    @ParameterizedTest
    @ValueSource(ints = {-1, 0, 2})
    void aStartReadsOlderSegmentsOnlyIfTheFirstThatItNeedsIsDamaged(int damaged) throws IOException {
        Source source = source("s", 1);
        List<Path> segments = List.of(source.add(), source.add(), source.add());
        if (damaged >= 0) {
            Files.write(segments.get(damaged), new byte[10]);
        }

        assertEquals(1, restore.run(root, TierListing.of(store), UnaryOperator.identity(), record -> 0));

        assertEquals(damaged == 2, restore.withoutEnd().contains(source.record.id()));
        assertEquals(
                Sample.at((damaged == 2 ? 1 : 2) * Sample.DAY_MS + 9, 0),
                restored.get(0).last());
        assertEquals(0, restored.get(0).lost());
    }

    /** The older stream of the name {@code kept} is in doubt, so it is neither restored nor deleted. */
    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aRestoreWithTheSharedQueueKeepsTombstonesAndAllJournals(boolean hasQueue) throws IOException {
        Source kept = source("kept", 2);
        Source deleted = source("deleted", 3);
        Source unusable = source("unusable", 4);
        Source journal = new Source(recordOf(new StreamName("young").journal(), 5, Sample.DAY));
        Source queue = hasQueue ? new Source(recordOf(StreamName.SHARED_QUEUE, 1, Sample.DAY)) : null;
        for (Source source : Stream.of(kept, deleted, unusable, journal, queue)
                .filter(Objects::nonNull)
                .toList()) {
            var unused = source.add();
        }
        var unused = List.of(put(deleted.record.tombstone(), 2), put(recordOf(new StreamName("kept"), 6, 0), 2));
        damage(unusable.recordFile);

        restore.run(root);

        assertEquals(
                hasQueue
                        ? List.of(queue.record.id(), journal.record.id(), kept.record.id())
                        : List.of(kept.record.id()),
                restored.stream().map(Restore.Restored::stream).toList());
        assertEquals(
                hasQueue ? List.of(deleted.record.tombstone()) : List.of(),
                new StreamRecords(root).listReadOnly().unfinished());
    }

    @Test
    void aCollectionComesBackWithItsCheckpoints() throws IOException {
        StreamName name = new StreamName("all");
        Source collection = new Source(recordOf(name, 1, Sample.DAY).withSettings(Map.of(Setting.COLLECT, "orders/")));
        Source plain = source("plain", 2);
        Source own = new Source(recordOf(name.checkpoints(), 3, Sample.DAY));
        Source stray = new Source(recordOf(new StreamName("plain").checkpoints(), 4, Sample.DAY));
        var unused = List.of(collection.add(), plain.add(), own.add(), stray.add());

        restore.run(root);

        assertEquals(Set.of(collection.record, plain.record, own.record), Set.copyOf(restore.records()));
    }

    @Test
    void aTierKeepsItsAgedEventsHidden() throws IOException {
        Source source = source("s", 1);
        var unused = source.add();
        Erasure aged = Erasure.NONE.raised(Sample.at(4, 0), 5, Sample.at(5, 0), 1, Aged.Cause.ARCHIVE_MAX_AGE);
        unused = put(source.record.with(aged), 2);

        assertEquals(1, run());

        assertEquals(aged, restore.records().get(0).erasure());
    }

    @ParameterizedTest
    @CsvSource({"0, 1", "86400000, 2", "172800000, 3"})
    void aStartWritesOnlyTheDaysThatItNeeds(long neededMs, int days) throws IOException {
        Source source = source("s", 1);
        var unused = List.of(source.add(), source.add(), source.add());

        assertEquals(1, restore.run(root, record -> neededMs));

        assertEquals(days, ArchiveFiles.rollFiles(root, source.record).size());
    }

    @Test
    void aLongRestoreReportsItsProgress() throws IOException {
        FakeClock clock = FakeClock.atStart();
        List<String> progress = new CopyOnWriteArrayList<>();
        restore = new Restore(store, restored::add, clock, progress::add);
        var unused = source("s", 1).add();
        clock.advanceMs(60_000);
        assertEquals(1, run());
        assertEquals(List.of("the settings of 1 of 1 streams are read"), progress);
        assertEquals(3, restore.steps());

        clock.advanceMs(60_000);
        store.delete(store.list("s/").stream()
                .map(ObjectStore.Stored::name)
                .filter(name -> name.endsWith(".seg"))
                .findAny()
                .orElseThrow());
        assertEquals(1, run());

        assertEquals("1 of 1 streams are restored, 0 MiB of events", progress.get(1));
    }

    @ParameterizedTest
    @CsvSource({"0, the beginning", "1, EVT"})
    void aMissingSegmentIsNamedByItsNeighbours(int day, String after) throws IOException {
        Source source = source("s", 1);
        Files.delete(List.of(source.add(), source.add(), source.add()).get(day));

        assertEquals(1, run());

        String finding = restored.get(0).damage().get(0);
        assertTrue(finding.startsWith("no segment has the events of s between " + after), finding);
        assertEquals(10, restored.get(0).lost());
    }

    private List<String> checked(String only) throws IOException {
        List<String> names = new ArrayList<>();
        var unused = new BackupCheck(store)
                .run(
                        only,
                        one -> names.add(
                                one.stream().name().isShared()
                                        ? "queue"
                                        : "" + one.stream().name()));
        return names;
    }

    @Test
    void aCheckOfOneStreamReadsTheSharedQueueOnlyIfThatStreamHasNoFolder() throws IOException {
        Source queue = new Source(recordOf(StreamName.SHARED_QUEUE, 1, Sample.DAY));
        var unused = List.of(queue.add(), source("a", 2).add(), source("b", 3).add());

        assertEquals(List.of("a"), checked("a"));
        assertEquals(List.of("queue"), checked("young"));
        assertEquals(List.of("queue", "a", "b"), checked(null));
        assertFalse(new BackupCheck(store).isOfShard());
    }

    @ParameterizedTest
    @CsvSource({"-1, 20, ''", "1, 10, 10 events are missing", "2, 10, ''"})
    void aCheckCountsFromThePrunedBeginning(int cutOff, int events, String miscount) throws IOException {
        Source source = source("s", 1);
        Path pruned = source.add();
        store.putText(
                StreamObjects.of(source.record.id()).pruned(source.archive.watermark()), "", dir.resolve("scratch"));
        List<Path> segments = List.of(pruned, source.add(), source.add(), source.add());
        Files.delete(pruned);
        if (cutOff >= 0) {
            Files.write(segments.get(1 + cutOff), new byte[10]);
        }
        List<BackupCheck.Checked> checked = new ArrayList<>();

        assertEquals(1, new BackupCheck(store).run(null, checked::add));

        assertEquals(10 + events, checked.get(0).events());
        assertEquals(cutOff < 0, checked.get(0).damage().isEmpty(), checked::toString);
        assertEquals(
                miscount,
                checked.get(0).damage().stream()
                        .filter(what -> what.matches("\\d+ events.*"))
                        .collect(Collectors.joining()));
    }
}
