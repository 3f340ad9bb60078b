package dev.tidemark.tier.backup;

import static dev.tidemark.tier.SentSegments.sent;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.archive.ArchiveContract;
import dev.tidemark.archive.ArchiveFiles;
import dev.tidemark.archive.Sample;
import dev.tidemark.archive.store.StreamArchive;
import dev.tidemark.catalog.RecordText;
import dev.tidemark.event.id.Position;
import dev.tidemark.tier.MemoryStore;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Repairs of a backup that has the events 0 to 9 and 20 to 39, and whose last run has reported the hole. */
class KnownHoleIT {
    private final MemoryStore store = new MemoryStore();
    private final ArchiveFiles files = new ArchiveFiles();
    private StreamArchive archive;
    private InputStream from20To29;

    @BeforeEach
    void backUpWithAHole(@TempDir Path dir) throws IOException {
        archive = files.open(dir);
        Backup backup = begin();
        ArchiveContract.fold(archive, Sample.run(0, 1, 10));
        assertTrue(backup.add(archive.id(), sent(archive, Position.ZERO), () -> {}) > 0);
        ArchiveContract.fold(archive, Sample.run(10, 11, 20));
        from20To29 = from(20);
        ArchiveContract.fold(archive, Sample.run(30, 31, 10));
        assertTrue(backup.add(archive.id(), from(20), () -> {}) > 0);
        backup.storeList();
        assertEquals(1, backup.holes().size());
    }

    @AfterEach
    void close() {
        files.close();
    }

    private InputStream from(int event) {
        return sent(archive, Sample.at(event - 1, 0));
    }

    private Backup begin() throws IOException {
        Backup backup = Backup.open(store, hole -> {});
        backup.beginList();
        backup.check(archive.id());
        backup.record(archive.id(), RecordText.file(archive.record()));
        return backup;
    }

    @Test
    void theSameEventsInShorterSegmentsAreNotStored() throws IOException {
        Backup backup = begin();
        assertEquals(
                0,
                backup.repair(archive.id(), after -> after.equals(Sample.at(9, 0)) ? from20To29 : from(30), () -> {}));
        assertEquals(List.of(), backup.holes());
    }

    @Test
    void aHoleThatShrinksIsNotReportedAgain() throws IOException {
        Backup backup = begin();
        assertTrue(backup.repair(archive.id(), after -> from(15), () -> {}) > 0);
        assertEquals(List.of(), backup.holes());
    }

    @Test
    void aHoleInPlaceOfAMissingSegmentIsReported() throws IOException {
        store.delete(store.objects.descendingKeySet().stream()
                .filter(name -> name.endsWith(".seg"))
                .findFirst()
                .orElseThrow());
        Backup backup = begin();
        assertTrue(backup.repair(archive.id(), after -> from(30), () -> {}) > 0);
        assertEquals(1, backup.holes().size());
    }
}
