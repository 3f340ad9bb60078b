package dev.tidemark.archive.store;

import static dev.tidemark.archive.ArchiveContract.fold;
import static dev.tidemark.archive.ArchiveContract.ids;
import static dev.tidemark.archive.ArchiveContract.readAll;
import static dev.tidemark.archive.Sample.DAY_MS;
import static dev.tidemark.archive.Sample.slices;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.archive.ArchiveFiles;
import dev.tidemark.archive.ArchivePage;
import dev.tidemark.archive.LongFile;
import dev.tidemark.archive.Sample;
import dev.tidemark.archive.Trees;
import dev.tidemark.archive.check.ArchiveCheck;
import dev.tidemark.archive.data.DataDirectory;
import dev.tidemark.archive.data.Disk;
import dev.tidemark.archive.format.RollFileHeader;
import dev.tidemark.event.CheckProgress;
import dev.tidemark.event.Erasure;
import dev.tidemark.event.Event;
import dev.tidemark.event.Finding;
import dev.tidemark.event.id.OrdinalRange;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.settings.FileBounds;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Roll files of several days. */
class LongFilesIT {
    private final ArchiveFiles files = new ArchiveFiles();
    private final List<Event> events = new ArrayList<>();
    private FileBounds bounds = new FileBounds(4 << 20, 1_000_000);
    private DataDirectory data;
    private Path root;
    private StreamArchive archive;

    @BeforeEach
    void open(@TempDir Path directory) {
        data = DataDirectory.open(directory);
        root = data.archive();
        files.blocks = true;
        files.fileBounds = stream -> bounds;
        archive = files.open(root);
    }

    @AfterEach
    void close() throws IOException {
        files.close();
        data.close();
    }

    /** Folds five events of 200 random bytes on each day. */
    private void days(int from, int to) {
        for (int day = from; day < to; day++) {
            fold(archive, next(day, 5));
        }
    }

    private List<Event> next(int day, int count) {
        List<Event> some = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            byte[] payload = new byte[200];
            new Random(events.size() + i).nextBytes(payload);
            some.add(Sample.event(Sample.at(day * DAY_MS + i, 0), events.size() + i + 1, payload));
        }
        events.addAll(some);
        return some;
    }

    private List<String> rollFiles() {
        return ArchiveFiles.rollFiles(root, StreamArchiveIT.RECORD);
    }

    private List<String> namesOf(int... days) {
        return Arrays.stream(days)
                .mapToObj(day -> ArchiveFiles.file(root, day).getFileName().toString())
                .toList();
    }

    private void assertWhole() {
        archive.close();
        archive = files.open(root);
        ArchivePage all = readAll(archive);
        assertEquals(events.stream().map(Event::id).toList(), ids(all));
        assertEquals(List.of(), all.gaps());
        try (ArchiveCheck check = archive.check()) {
            CheckProgress progress;
            do {
                progress = check.next();
                assertEquals(
                        List.of(),
                        progress.findings().stream().filter(Finding::isDamage).toList());
            } while (!progress.end());
        }
    }

    @Test
    void aFileIsLongOnceItTakesASecondDay() {
        days(0, 1);
        assertNull(archive.oldestLongFile());
        days(1, 100);
        assertEquals(namesOf(0), rollFiles());
        assertEquals(new LongFile(Sample.DAY, Sample.at(99 * DAY_MS + 4, 0)), archive.oldestLongFile());
        assertWhole();
    }

    @Test
    void readsLeaveASoundFileAsItIs() {
        days(0, 100);
        byte[] before = ArchiveFiles.read(ArchiveFiles.file(root, 0), 0, 1 << 20);
        assertWhole();
        assertArrayEquals(before, ArchiveFiles.read(ArchiveFiles.file(root, 0), 0, 1 << 20));
    }

    @Test
    void readsLeaveAFullFileAsItIsAlsoAfterASweep() throws IOException {
        for (int day = 0; rollFiles().size() < 2; day++) {
            fold(archive, next(day, 1_500));
        }
        Path file = ArchiveFiles.file(root, 0);
        for (int erased : new int[] {7, 8}) {
            byte[] before = ArchiveFiles.read(file, 0, 5 << 20);
            assertWhole();
            assertArrayEquals(before, ArchiveFiles.read(file, 0, 5 << 20));
            LongFileDamageIT.sweep(archive, Erasure.NONE.with(events.get(erased).id(), Sample.DAY));
        }
    }

    /** One fold brings two days. The power goes before its force, and takes one page of those that weren't forced. */
    @Test
    void aPowerLossTearsOnlyTheNewestDay(@TempDir Path image) {
        Path file = ArchiveFiles.file(root, 0);
        AtomicReference<byte[]> forced = new AtomicReference<>();
        archive = files.open(root, new Disk() {
            @Override
            public void force(Path same) {
                forced.set(ArchiveFiles.read(file, 0, 1 << 20));
            }
        });
        days(0, 1);
        archive.append(slices(next(1, 100)));
        archive.append(slices(next(2, 100)));
        int changed = RollFileHeader.FIRST_EXCERPT_AT;
        byte[] written = ArchiveFiles.read(file, 0, 1 << 20);
        changed += Arrays.mismatch(forced.get(), changed, written.length, written, changed, written.length);
        Trees.copy(root, image.resolve("archive"));
        ArchiveFiles.zero(
                ArchiveFiles.file(image.resolve("archive"), 0),
                (changed / ArchiveFiles.PAGE + 1L) * ArchiveFiles.PAGE,
                ArchiveFiles.PAGE);

        ArchivePage all = readAll(files.open(image.resolve("archive")));
        assertEquals(List.of(), all.gaps());
        assertEquals(events.subList(0, 105).stream().map(Event::id).toList(), ids(all));
    }

    @Test
    void aFileEndsAtItsSizeAndWithItsSpan() {
        bounds = new FileBounds(5_000, 1_000_000);
        days(0, 7);
        assertEquals(namesOf(0, 3, 6), rollFiles());
        // Day 9 begins a span.
        bounds = new FileBounds(4 << 20, 10);
        days(7, 21);
        assertEquals(namesOf(0, 3, 6, 9, 19), rollFiles());
        bounds = FileBounds.DAILY;
        days(21, 23);
        assertEquals(namesOf(0, 3, 6, 9, 19, 21, 22), rollFiles());
        assertWhole();
    }

    @Test
    void aFileWithoutTheIndexForBlocksTakesNoFurtherDay() {
        bounds = FileBounds.DAILY;
        files.blocks = false;
        days(0, 2);
        bounds = new FileBounds(4 << 20, 1_000_000);
        days(2, 10);
        assertEquals(namesOf(0, 1, 2), rollFiles());
        assertWhole();
    }

    @Test
    void aLossBeginsNoFile() {
        days(0, 5);
        archive.appendMissing(0, new OrdinalRange(26, 26), true, archive.watermark(), Sample.at(9 * DAY_MS, 0));
        archive.force();
        archive.publish(archive.watermark());
        assertEquals(namesOf(0), rollFiles());
        assertEquals(1, archive.count().lost());
    }

    @Test
    void aLateLimitOfSizeTakesALongFileOnlyOnceTheOthersHaveNineTenthsOfIt() {
        days(0, 300);
        bounds = new FileBounds(20_000, 1_000_000);
        int day = 300;
        while (archive.earliest().equals(Sample.at(0, 0))) {
            days(day, ++day);
            var unused = archive.prune(Position.ZERO, 200_000, 0, Position.MAX);
            assertTrue(archive.bytes() >= 180_000 && day < 400, archive.bytes() + " bytes on day " + day);
        }
        assertEquals(Sample.at(300 * DAY_MS, 0), archive.earliest());
        assertTrue(archive.bytes() <= 200_000);
    }

    @Test
    void theSizeIsThatOnTheDisk() throws Exception {
        bounds = FileBounds.DAILY;
        days(0, 20);
        bounds = new FileBounds(4 << 20, 1_000_000);
        days(20, 120);
        assertSizeIsTrue();
        var unused = archive.prune(Sample.at(10 * DAY_MS, 0), Long.MAX_VALUE, 0, Position.MAX);
        assertSizeIsTrue();
        LongFileDamageIT.sweep(archive, Erasure.NONE.with(events.get(200).id(), Sample.DAY));
        assertSizeIsTrue();
    }

    @Test
    void aLongFileThatASweepHasShrunkCountsWithItsPresentSize() throws Exception {
        days(0, 300);
        bounds = new FileBounds(20_000, 1_000_000);
        days(300, 330);
        LongFileDamageIT.sweep(
                archive,
                Erasure.NONE.raised(
                        events.get(1_399).id(), 1_400, events.get(1_400).id(), Sample.DAY));
        assertSizeIsTrue();
        long bytes = archive.bytes();
        var unused = archive.prune(Position.ZERO, bytes, 0, Position.MAX);
        assertEquals(bytes, archive.bytes());
    }

    private void assertSizeIsTrue() throws Exception {
        long reported = archive.bytes();
        archive.close();
        Process du = new ProcessBuilder("du", "-sk", archive.path().getParent().toString()).start();
        long used =
                Long.parseLong(new String(du.getInputStream().readAllBytes(), StandardCharsets.UTF_8).split("\\s")[0])
                        << 10;
        // The tests' own file system may give directories no blocks.
        assertEquals(used, reported, 12_000 + 2_048.0 * rollFiles().size());
        archive = files.open(root);
        archive.open();
        assertEquals(reported, archive.bytes(), 4);
    }
}
