package dev.tidemark.archive.queue;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;

import dev.tidemark.archive.ArchiveException;
import dev.tidemark.archive.ArchiveFiles;
import dev.tidemark.archive.format.RollFiles;
import dev.tidemark.archive.queue.ExcerptReader.Found;
import dev.tidemark.archive.store.StreamArchive;
import dev.tidemark.archive.store.StreamArchiveIT;
import dev.tidemark.support.LogLines;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.locks.LockSupport;
import net.openhft.chronicle.core.io.BackgroundResourceReleaser;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A reader never brings back a roll file that was removed. */
class RemovalLockIT {
    @TempDir
    Path dir;

    private final ArchiveFiles files = new ArchiveFiles();
    private ArchiveFolder folder;
    private int middle;

    @BeforeEach
    void writeThreeFiles() {
        files.days(dir, 3, 1);
        folder = new ArchiveFolder(
                ArchiveFiles.file(dir, 0).getParent(),
                RollFiles.of(StreamArchiveIT.RECORD.fixed().roll()),
                StreamArchiveIT.RECORD.id().generation());
        middle = folder.cycles()[1];
    }

    @AfterEach
    void close() {
        files.close();
    }

    @Test
    void fileThatIsDeletedWhileAReaderOpensItStaysAway() throws IOException {
        Path kept = Files.createLink(dir.resolve("kept"), folder.file(middle));
        OpenQueue queue = OpenQueue.open(folder, middle + 1, 1 << 20);
        try {
            for (int round = 0; round < 300; round++) {
                assertEquals(Found.EXCERPT, openAndRead(queue));
                CompletableFuture<Found> read = CompletableFuture.supplyAsync(() -> openAndRead(queue));
                LockSupport.parkNanos(round % 100 * 10_000L);
                folder.delete(middle);
                read.join();
                assertFalse(Files.exists(folder.file(middle)), "round " + round);
                Files.createLink(folder.file(middle), kept);
            }
        } finally {
            queue.release();
        }
    }

    private Found openAndRead(OpenQueue queue) {
        RollFileReader reader = queue.borrow();
        Found found = reader.readAny(middle, 0);
        reader.close();
        BackgroundResourceReleaser.releasePendingResources();
        return found;
    }

    @Test
    void readUnderWayOpensNoFileOfADeletedStream() {
        StreamArchive archive = files.open(dir);
        ArchiveException refused = assertThrows(
                ArchiveException.class,
                () -> archive.read(() -> Found.NOTHING, lease -> {
                    archive.closeForGood();
                    return lease.reader().read(middle, 0);
                }));
        assertEquals(ArchiveException.Kind.CLOSED, refused.kind());
    }

    @Test
    void readerOfFilesThatAreDeletedLogsNoError() throws IOException {
        OpenQueue queue = OpenQueue.open(folder, middle + 1, 1 << 20);
        try (LogLines log = new LogLines()) {
            RollFileReader reader = queue.borrow();
            assertEquals(Found.EXCERPT, reader.readAny(middle - 1, 0));
            folder.delete(middle - 1);
            folder.delete(middle);
            for (int number = 1; number < 4; number++) {
                reader.readAny(middle - 1, number);
            }
            assertEquals(Found.EXCERPT, reader.readAny(middle + 1, 0));
            reader.close();
            assertEquals(List.of(), log.with("deleted"));
        } finally {
            queue.release();
        }
    }
}
