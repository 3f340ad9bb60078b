package dev.tidemark.archive.store;

import static dev.tidemark.archive.ArchiveContract.fold;
import static dev.tidemark.archive.ArchiveContract.ids;
import static dev.tidemark.archive.ArchiveContract.readAll;
import static dev.tidemark.archive.Sample.DAY_MS;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.archive.Archive;
import dev.tidemark.archive.ArchiveFiles;
import dev.tidemark.archive.Sample;
import dev.tidemark.archive.check.ArchiveCheck;
import dev.tidemark.archive.data.DataDirectory;
import dev.tidemark.archive.format.RollFileHeader;
import dev.tidemark.event.CheckProgress;
import dev.tidemark.event.Erasure;
import dev.tidemark.event.Event;
import dev.tidemark.event.Finding;
import dev.tidemark.event.Limits;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.settings.FileBounds;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Checks, health and sweeps on a folder whose files were removed, damaged or put back. */
class SpoiledFolderIT {
    private final ArchiveFiles files = new ArchiveFiles();
    private FileBounds bounds = new FileBounds(4 << 20, 1_000_000);
    private long ordinal;

    @TempDir
    Path directory;

    private DataDirectory data;
    private Path root;
    private Path oldest;

    private record Checked(long events, List<Finding> damage) {}

    @BeforeEach
    void open() {
        data = DataDirectory.open(directory.resolve("data"));
        root = data.archive();
        oldest = ArchiveFiles.file(root, 0);
        files.blocks = true;
        files.fileBounds = stream -> bounds;
    }

    @AfterEach
    void close() {
        files.close();
        data.close();
    }

    private static Position id(int day) {
        return Sample.at(day * DAY_MS, 0);
    }

    private static List<Position> idsOf(int... days) {
        return IntStream.of(days).mapToObj(SpoiledFolderIT::id).toList();
    }

    /** Folds one event a day, which names its day. Leaves the archive as a kill would. */
    private StreamArchive foldDays(int from, int to) {
        StreamArchive archive = files.open(root);
        for (int day = from; day < to; day++) {
            byte[] payload = ("secret of day " + day + ".").getBytes(StandardCharsets.UTF_8);
            Event event = Sample.event(id(day), ++ordinal, payload);
            fold(archive, List.of(event));
        }
        return archive;
    }

    private static Checked run(ArchiveCheck check) {
        List<Finding> damage = new ArrayList<>();
        try (check) {
            CheckProgress progress;
            do {
                progress = check.next();
                progress.findings().stream().filter(Finding::isDamage).forEach(damage::add);
            } while (!progress.end());
            return new Checked(progress.events(), damage);
        }
    }

    private Checked checkOffline() {
        return run(ArchiveCheck.of(root, StreamArchiveIT.RECORD));
    }

    /** The warnings of a new server that hasn't read the stream. */
    private String healthAfterStart() {
        try (Archive next = new Archive(root, Limits.DEFAULT)) {
            var unused = next.quickCheck(StreamArchiveIT.RECORD);
            return (next.faults().isEmpty() ? "" : next.faults().all())
                    + next.faults().asideWarning();
        }
    }

    private static String text(Path file) {
        return new String(ArchiveFiles.read(file, 0, 1 << 20), StandardCharsets.ISO_8859_1);
    }

    @ParameterizedTest
    @CsvSource({"remove, 5", "remove, 1", "empty, 5", "empty, 1", "cut, 5", "header, 5", "header, 1"})
    void aCheckAfterAKillMissesNoEarlierDay(String fault, int days) throws IOException {
        var unused = foldDays(0, days);
        assertEquals(new Checked(days, List.of()), checkOffline());

        switch (fault) {
            case "remove" -> Files.delete(oldest);
            case "empty" -> Files.write(oldest, new byte[0]);
            case "cut" -> Files.write(oldest, ArchiveFiles.read(oldest, 0, ArchiveFiles.find(oldest, "day 3.")));
            default -> ArchiveFiles.zero(oldest, 0, ArchiveFiles.PAGE);
        }

        assertFalse(checkOffline().damage().isEmpty());
    }

    @Test
    void aCheckAfterAKillMissesNoDailyFile() throws IOException {
        bounds = FileBounds.DAILY;
        foldDays(0, 2).close();
        var unused = foldDays(2, 4);
        Files.delete(ArchiveFiles.file(root, 3));

        assertEquals(Finding.Kind.MISSING, checkOffline().damage().get(0).kind());
    }

    @ParameterizedTest
    @CsvSource({"true, true", "true, false", "false, true", "false, false"})
    void aCheckCountsTheEventsOfAFileThatTheServerRepairs(boolean inHeader, boolean isStopped) {
        StreamArchive archive = foldDays(0, 5);
        if (isStopped) {
            archive.close();
        }
        ArchiveFiles.zero(oldest, inHeader ? 0 : RollFileHeader.FIRST_EXCERPT_AT, inHeader ? ArchiveFiles.PAGE : 4);
        byte[] before = ArchiveFiles.read(oldest, 0, 1 << 20);

        Checked checked = checkOffline();

        assertEquals(5, checked.events());
        assertEquals(1, checked.damage().size(), checked::toString);
        assertTrue(checked.damage().get(0).what().contains("the server repairs"), checked::toString);
        assertArrayEquals(before, ArchiveFiles.read(oldest, 0, 1 << 20));
    }

    @Test
    void healthNamesInnerDamageUntilACheckFindsNone() {
        foldDays(0, 5).close();
        int at = ArchiveFiles.find(oldest, "day 1.");
        ArchiveFiles.flip(oldest, at);
        StreamArchive archive = files.open(root);
        assertEquals(1, readAll(archive).gaps().size());
        archive.close();
        assertTrue(healthAfterStart().contains(oldest.getFileName() + ": excerpt"), this::healthAfterStart);

        ArchiveFiles.flip(oldest, at);
        assertEquals(List.of(), run(files.open(root).check()).damage());
        assertEquals("", healthAfterStart());
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aFileThatIsPutBackTooLateIsPutAside(boolean isDaily) throws IOException {
        bounds = isDaily ? FileBounds.DAILY : bounds;
        foldDays(0, isDaily ? 1 : 5).close();
        Path away = Files.move(oldest, directory.resolve("away"));
        foldDays(9, 10).close();
        Files.move(away, oldest);
        assertTrue(healthAfterStart().contains(oldest.getFileName().toString()), this::healthAfterStart);

        StreamArchive archive = files.open(root);

        assertEquals(idsOf(9), ids(archive.readReverse(Position.MAX, Position.ZERO, 99, 1 << 20)));
        assertFalse(
                archive.readReverse(Position.MAX, Position.ZERO, 99, 1 << 20).more());
        assertEquals(idsOf(9), ids(readAll(archive)));
        assertTrue(healthAfterStart().contains(oldest + ".damaged"), this::healthAfterStart);
    }

    @ParameterizedTest
    @CsvSource({"none, true", "header, true", "erased, true", "other, true", "none, false", "header, false"})
    void aSweepBlanksAFileThatWasPutAside(String damaged, boolean hasOtherFile) throws IOException {
        foldDays(0, 5).close();
        Path aside = Path.of(oldest + ".damaged");
        Files.copy(oldest, aside);
        if (!hasOtherFile) {
            Files.delete(oldest);
        }
        switch (damaged) {
            case "header" -> ArchiveFiles.zero(aside, 0, ArchiveFiles.PAGE);
            case "erased" -> ArchiveFiles.flip(aside, ArchiveFiles.find(aside, "secret of day 2."));
            case "other" -> ArchiveFiles.flip(aside, ArchiveFiles.find(aside, "secret of day 1."));
            default -> assertTrue(text(aside).contains("day 2."));
        }

        LongFileDamageIT.sweep(files.open(root), Erasure.NONE.with(id(2), Sample.DAY));

        assertFalse(text(aside).contains("day 2."));
        // The file may be the only copy of the other events, so a spare server must still read it.
        Path spare = directory.resolve("spare");
        StreamArchive archive = files.open(spare);
        Files.copy(aside, ArchiveFiles.file(spare, 0));
        assertTrue(ids(readAll(archive)).containsAll(idsOf(0, 3, 4)));
        assertEquals(
                damaged.equals("erased") || damaged.equals("other") ? 1 : 0,
                readAll(archive).gaps().size());
    }
}
