package dev.tidemark.archive.shared;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.archive.ArchiveAppender;
import dev.tidemark.archive.ArchiveException;
import dev.tidemark.archive.ArchiveFiles;
import dev.tidemark.archive.ArchivePage;
import dev.tidemark.archive.ArchiveReader;
import dev.tidemark.archive.QueueCopy;
import dev.tidemark.archive.Sample;
import dev.tidemark.archive.data.DiskReserve;
import dev.tidemark.archive.format.RollFileHeader;
import dev.tidemark.archive.shared.QueueScene.Device;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.Problem;
import dev.tidemark.support.Waiting;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Crosses each inner limit of the shared queue at its real size, in real files. */
@Timeout(value = Waiting.TEST_DEADLINE_S, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class QueueLimitsTest {
    private static final int MIB = 1 << 20;
    private static final long ROOMY = Long.MAX_VALUE;

    @TempDir
    Path dir;

    private final Race race = new Race();
    private Medium.InFiles files;
    private QueueScene scene;

    @BeforeEach
    void open() throws IOException {
        files = new Medium.InFiles(dir.resolve("data"), race);
    }

    @AfterEach
    void close() {
        files.close();
    }

    private List<Device> begin(int streams, long youngBytes, long fileBytes) {
        return begin(streams, new QueueOptions(youngBytes, 60_000, fileBytes));
    }

    private List<Device> begin(int streams, QueueOptions options) {
        scene = new QueueScene(files, race, options);
        return scene.create(streams);
    }

    private void checkAfterRestart() {
        scene.restart();
        scene.check();
    }

    private boolean isYoung(Device device) {
        return scene.queue.catalog().has(device.id);
    }

    private int forcesOf(Runnable writes) {
        List<String> points = new ArrayList<>();
        race.run(writes, point -> !points.add(point), () -> {});
        return Collections.frequency(points, "after entries.force");
    }

    /** Lets the upkeep do what is due. True if that was a compaction. */
    private boolean compacts(long spareBytes) {
        long before = scene.queue.log().pruned();
        IntStream.range(0, 20).forEach(step -> scene.tend(spareBytes));
        return scene.queue.log().pruned() > before;
    }

    // ---- many streams

    @Test
    void movesPauseUnlessAStreamIsFarAboveItsSize() {
        List<Device> devices = begin(2, 20_000, MIB);
        Moves moves = scene.queue.moves();
        IntStream.range(0, 3).forEach(round -> scene.foldAll(10_500));
        assertTrue(moves.mayPause());
        devices.get(1).fold(10_500);
        assertFalse(moves.mayPause());
        devices.forEach(device -> moves.tend(moves.takeDue()));
        IntStream.range(0, 3).forEach(round -> scene.foldAll(10_500));
        assertTrue(moves.mayPause(), "the moves have caught up");
        checkAfterRestart();
    }

    @Test
    void moreStreamsThanARoundAPageAndAStepTake() {
        List<Device> devices = begin(Math.max(SharedWriter.ROUND_ENTRIES, Compaction.STEP_ROWS) + 3, MIB, 64 * MIB);
        assertTrue(devices.size() > 2 * SharedLog.PAGE_ENTRIES && devices.size() > Rows.PARSED_MAX);
        devices.stream().map(Device::beginChange).toList().forEach(scene::await);
        assertEquals(2, forcesOf(() -> scene.foldAll(5)));
        scene.foldAll(5);
        scene.restart();
        assertTrue(scene.tend(ROOMY), "the index is far behind");
        scene.queue.upkeep().completeIndex();
        assertTrue(devices.stream().allMatch(device -> scene.queue.catalog().isSettled(device.id)));
        assertEquals(4, forcesOf(scene::compact), "a mark, a step of two writes, and a second step");
        checkAfterRestart();
    }

    @Test
    void moreBytesThanARoundAPageAndAStepTake() {
        int bytes = MIB / 2 - 1_000;
        List<Device> devices = begin(
                (int) Math.max(Compaction.STEP_BYTES / 2, SharedWriter.FOLDS_BYTES_MAX) / bytes + 3, MIB, 8 * MIB);
        List<ArchiveAppender.Force> forces =
                devices.stream().map(device -> device.beginFold(bytes)).toList();
        assertEquals(
                SharedWriter.FOLDS_BYTES_MAX / bytes + 1,
                forces.stream().filter(force -> force.done().isDone()).count(),
                "folds that didn't wait");
        IntStream.range(0, forces.size()).forEach(i -> devices.get(i).endFold(forces.get(i)));
        assertTrue(forcesOf(() -> scene.foldAll(bytes)) >= devices.size() * bytes / (SharedWriter.ROUND_BYTES + bytes));
        scene.restart();
        scene.compact();
        assertTrue(devices.stream().allMatch(this::isYoung));
        checkAfterRestart();
    }

    @Test
    void moreStreamsThanAStartSorts() {
        List<Device> devices = begin(SharedQueue.SORTED_AT_START_MAX + 1, MIB, 64 * MIB);
        scene.restart();
        QueueCatalog catalog = scene.queue.catalog();
        assertThrows(Problem.class, () -> catalog.namesFrom(""));
        catalog.sortNames();
        List<String> names = new ArrayList<>();
        catalog.namesFrom("").forEachRemaining(names::add);
        assertEquals(
                devices.stream()
                        .map(device -> device.id.name().value())
                        .sorted()
                        .toList(),
                names);
    }

    @Test
    void manyBodiesMakeTheUploadDueAndPiecesDoNot() {
        begin(Rows.ENTRIES_DUE, MIB, 64 * MIB);
        scene.foldAll(5);
        Position bodies = files.entries().readableThrough();
        scene.foldAll(5);
        assertEquals(bodies, scene.queue.inTier().awaited());
    }

    @Test
    void aCompactionBeforeTheFirstLookAtTheTierLeavesStreamsCopied() {
        Device device = begin(1, MIB, 64 * MIB).get(0);
        device.fold(5);
        scene.restart();
        var unused = new QueueCatchUp(scene.queue);
        Position restored = SharedLog.at(scene.queue.log().end());
        QueueInTier tier = scene.queue.inTier();

        assertEquals(Position.ZERO, tier.copiedOf(device.id, Position.ZERO, (folder, through) -> true));
        scene.compact();

        assertEquals(device.archive.watermark(), tier.copiedOf(device.id, restored, (folder, through) -> true));
    }

    @Test
    void aCopyOfSeveralPagesStandsInForTheDiskAndIsToldFromAnotherHistory() {
        Medium.InMemory disk = new Medium.InMemory();
        scene = new QueueScene(disk, race, new QueueOptions(MIB, 60_000, 64 * MIB));
        scene.create(SharedLog.PAGE_ENTRIES + SharedLog.COMPARED_ENTRIES).get(0).fold(5);
        scene.copy = copyOf(disk.entries().restored());
        disk.entries().damage(Position.ZERO, disk.entries().readableThrough());
        checkAfterRestart();
        assertTrue(scene.queue.inTier().continuesCopy());

        QueueCopy other = scene.copy;
        begin(SharedLog.PAGE_ENTRIES + SharedLog.COMPARED_ENTRIES, MIB, 64 * MIB)
                .get(1)
                .fold(5);
        scene.queue.inTier().setCopy(other);
        assertFalse(scene.queue.inTier().continuesCopy());
    }

    private static QueueCopy copyOf(ArchiveReader entries) {
        return new QueueCopy() {
            @Override
            public Position through() {
                return entries.readableThrough();
            }

            @Override
            public ArchivePage read(Position after, Position through, int entriesMax, int bytesMax) {
                return entries.read(after, through, entriesMax, bytesMax);
            }
        };
    }

    // ---- one stream

    @Test
    void morePiecesThanAPageHas() {
        Device device = begin(1, MIB, 64 * MIB).get(0);
        IntStream.range(0, SharedLog.PAGE_ENTRIES + 2).forEach(n -> device.fold(5));
        assertEquals(SharedLog.PAGE_ENTRIES + 1, scene.queue.state(device.id).pieces().length);
        scene.restart();
        device.read(false, 1_000);
        device.read(true, 1_000);
        scene.compact();
        checkAfterRestart();
    }

    @Test
    void aRecentPartAboveTheCeilingLeavesTheQueue() {
        Device device = begin(1, 2L * SharedQueue.BYTES_CEILING, 64 * MIB).get(0);
        device.fold(SharedQueue.BYTES_CEILING - 1_000);
        assertTrue(isYoung(device));
        device.fold(1_000);
        assertFalse(isYoung(device));
        checkAfterRestart();
    }

    @Test
    void aBodyThatIsRewrittenTooOftenLeavesTheQueue() {
        Device device = begin(1, new QueueOptions(MIB, 60_000, MIB)).get(0);
        scene.streamsArePlain = false;
        IntStream.range(0, YoungArchive.REWRITES_MAX).forEach(n -> device.fold(5));
        assertTrue(isYoung(device));
        device.fold(5);
        assertFalse(isYoung(device));
        checkAfterRestart();
    }

    @Test
    void aDirectStreamComesBackAfterSmallFoldsInARow() {
        Device device = begin(1, 1_000, MIB).get(0);
        List.of(1_001, 5, 1_001).forEach(device::fold);
        for (int n = 0; n < YoungArchive.SMALL_FOLDS; n++) {
            assertFalse(isYoung(device));
            device.fold(5);
        }
        assertTrue(isYoung(device));
        checkAfterRestart();
    }

    // ---- files and room

    @Test
    void aRoundThatOutgrowsTheNumbersOfItsFileBeginsTheNext() throws IOException {
        begin(10, MIB, MIB);
        long fileEnd =
                files.entries().sliceEnd(files.entries().readableThrough()).ms();
        scene.queue.log().assignNumbers((int) (fileEnd - scene.queue.log().end() - 9));
        scene.foldAll(5);
        assertEquals(fileEnd + 10, scene.queue.log().end());
        scene.queue.upkeep().completeIndex();
        assertEquals(2, QueueOnDisk.rollFiles(files.index().path()).size());
        checkAfterRestart();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void fullFilesGoOneByOneIfRoomIsShort(boolean isShort) throws IOException {
        List<Device> devices = begin(4, MIB, 200_000);
        devices.forEach(device -> device.fold(200_000));
        int old = QueueOnDisk.rollFiles(files.entries().path()).size();
        assertTrue(old >= devices.size());
        scene.queue.upkeep().compactSoon();
        Set<Long> cuts = new HashSet<>(Set.of(0L));
        for (int step = 0; step < 40; step++) {
            scene.tend(QueueUpkeep.SHORT_BYTES - (isShort ? 1 : 0));
            if (cuts.add(scene.queue.log().pruned())) {
                scene.check();
            }
        }
        assertEquals(isShort ? old : 1, cuts.size() - 1);
        checkAfterRestart();
    }

    @Test
    void aCompactionWaitsForAFileOfOutdatedBytesUnlessTheDiskIsFull() {
        begin(4, MIB, MIB);
        scene.foldAll(5);
        scene.foldAll(MIB / QueueUpkeep.FILE_PART / 6);
        assertFalse(compacts(0));
        scene.foldAll(MIB / QueueUpkeep.FILE_PART / 6);
        assertFalse(compacts(ROOMY));
        assertTrue(compacts(0));
        scene.foldAll(MIB / 4);
        assertTrue(compacts(ROOMY));
        checkAfterRestart();
    }

    @Test
    void aQueueThatNobodyChoseErasesWithinAnHour() {
        begin(2, new QueueOptions(MIB, true, Sample.DAY_MS, MIB, name -> true))
                .get(0)
                .delete();
        assertFalse(compacts(ROOMY));
        scene.nowMs += 15 * 60_000;
        assertTrue(compacts(ROOMY));
        checkAfterRestart();
    }

    @Test
    void aFullDiskRefusesAFoldButNoDeletionOfItsRound() {
        List<Device> devices = begin(2, MIB, MIB);
        scene.foldAll(5);
        files.usableBytes = DiskReserve.GROWTH_BYTES - 1;
        ArchiveAppender.Force fold = devices.get(0).beginFold(5);
        devices.get(1).delete();
        assertEquals(
                ArchiveException.Kind.DISK_FULL,
                assertThrows(ArchiveException.class, () -> scene.await(fold.done()))
                        .kind());
        files.usableBytes = DiskReserve.CHANGE_BYTES - 1;
        scene.compact();
        checkAfterRestart();
    }

    /** An archive can't begin with a file whose first waypoint is unreadable, so the file before it stays. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aSweepWaitsForAFileThatACompactionCouldNotRemove(boolean isOfIndex) throws IOException {
        begin(2, MIB, MIB);
        scene.foldAll(5);
        QueueUpkeep upkeep = scene.queue.upkeep();
        upkeep.sweep();
        scene.tend(ROOMY);
        upkeep.completeIndex();
        List<Path> all = QueueOnDisk.rollFiles((isOfIndex ? files.index() : files.entries()).path());
        Path old = all.get(0);
        ArchiveFiles.flip(all.get(all.size() - 1), RollFileHeader.FIRST_EXCERPT_AT + 12);

        for (int step = 0; !upkeep.isSwept(); step++) {
            assertTrue(step < 100, "the sweep doesn't end");
            scene.tend(ROOMY);
        }

        assertFalse(Files.exists(old));
    }
}
