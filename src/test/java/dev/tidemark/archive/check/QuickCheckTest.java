package dev.tidemark.archive.check;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.archive.ArchiveContract;
import dev.tidemark.archive.ArchiveFaults;
import dev.tidemark.archive.ArchiveFiles;
import dev.tidemark.archive.Sample;
import dev.tidemark.archive.check.QuickCheck.Result;
import dev.tidemark.archive.format.RollFiles;
import dev.tidemark.archive.queue.ArchiveFolder;
import dev.tidemark.archive.store.StreamArchive;
import dev.tidemark.archive.store.StreamArchiveIT;
import dev.tidemark.event.id.StreamId;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A look reads no head twice without a reason, and finds the same faults in steps as at once. */
class QuickCheckTest {
    private static final int DAYS = 6;
    private static final StreamId STREAM = StreamArchiveIT.RECORD.id();

    @TempDir
    Path dir;

    private final ArchiveFiles files = new ArchiveFiles();
    private final ArchiveFaults troubles = new ArchiveFaults();
    private Result last = Result.NONE;
    private long changes;

    @BeforeEach
    void write() {
        files.days(dir, DAYS, 2);
    }

    @AfterEach
    void close() {
        files.close();
    }

    /** Looks after a change of the folder, and gives the number of heads that were read. */
    private long look(int headsMax) {
        HeadBudget budget = new HeadBudget(headsMax, () -> 0);
        ArchiveFolder folder = new ArchiveFolder(file(0).getParent(), RollFiles.DAILY, STREAM.generation());
        last = new QuickCheck(folder, budget).checkFolder(last, ++changes, () -> null, troubles, STREAM);
        return budget.spent();
    }

    private void lookInSteps() {
        do {
            assertEquals(1, look(1));
        } while (last.isUnfinished());
    }

    private Path file(int day) {
        return ArchiveFiles.file(dir, day);
    }

    private void addDay(int day) {
        StreamArchive archive = files.open(dir);
        archive.open();
        ArchiveContract.fold(archive, Sample.run(day * Sample.DAY_MS, 2 * day + 1, 2));
        archive.close();
    }

    private void assertTroubles(Integer... days) {
        assertEquals(
                List.of(days).stream()
                        .map(day -> file(day).getFileName().toString())
                        .toList(),
                troubles.all().stream().map(ArchiveFaults.Fault::file).sorted().toList());
    }

    @Test
    void onlyTheHeadsOfNewerFilesAreRead() {
        assertEquals(DAYS, look(100));
        assertEquals(0, look(100));
        addDay(DAYS);
        assertEquals(1, look(100));
        assertTroubles();
    }

    @Test
    void aNewFileThatIsGoneBeforeItsFirstLookIsMissed() throws IOException {
        look(100);
        addDay(DAYS);
        addDay(DAYS + 1);
        Files.delete(file(DAYS));
        assertEquals(1, look(100));
        assertTroubles(DAYS);
    }

    @Test
    void anOldFileIsMissedThoughANewOneHasCome() throws IOException {
        look(100);
        addDay(DAYS);
        Files.delete(file(2));
        look(100);
        assertTroubles(2);
    }

    @Test
    void theNewestFileIsMissedWithoutABudget() throws IOException {
        Files.delete(file(DAYS - 1));
        assertEquals(0, look(0));
        assertTrue(last.isUnfinished());
        assertTroubles(DAYS - 1);
    }

    @Test
    void stepsFindEachFaultAndForgetOnlyThoseThatHaveEnded() throws IOException {
        Path away = Files.move(file(1), dir.resolve("missing"));
        Path emptied = Files.move(file(3), dir.resolve("emptied"));
        Files.createFile(file(3));
        lookInSteps();
        assertTroubles(1, 3);

        Files.move(away, file(1));
        assertEquals(2, look(2));
        assertTroubles(3);
        lookInSteps();
        assertTroubles(3);

        Files.delete(file(3));
        Files.move(emptied, file(3));
        lookInSteps();
        assertTroubles();
        assertFalse(last.hasFaults());
    }
}
