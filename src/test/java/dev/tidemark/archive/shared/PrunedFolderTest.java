package dev.tidemark.archive.shared;

import static dev.tidemark.archive.ArchiveContract.fold;
import static dev.tidemark.archive.shared.QueueOnDisk.ID;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.archive.Sample;
import dev.tidemark.event.Event;
import dev.tidemark.event.EventExtras;
import dev.tidemark.event.Producer;
import dev.tidemark.event.StoredRequest;
import dev.tidemark.event.id.Position;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The oldest file leaves the folder of a young stream, whose newest events are in the shared queue. */
class PrunedFolderTest {
    private static final int MOVED = 5;

    @TempDir
    Path dir;

    /** Folds so many events that they move into the folder. Only the first one has the extras. */
    private static void move(QueueOnDisk disk, int day, EventExtras extras) {
        for (int i = 0; i < MOVED; i++) {
            Position id = Sample.at(day * Sample.DAY_MS + i, 0);
            int ordinal = day * MOVED + i + 1;
            byte[] payload = new byte[400];
            new Random(ordinal).nextBytes(payload);
            fold(
                    disk.archive,
                    List.of(new Event(
                            id,
                            id,
                            ordinal,
                            Event.NO_TIME,
                            false,
                            "application/octet-stream",
                            i == 0 ? extras : null,
                            payload)));
        }
        disk.tend();
        disk.queue.moves().tend(ID);
        assertEquals(disk.archive.watermark(), disk.queue.catalog().base(ID));
    }

    @Test
    void theProducersOfTheFileStayKnown() throws IOException {
        try (QueueOnDisk disk = new QueueOnDisk(dir, 1_000)) {
            move(disk, 0, new EventExtras(new Producer("p", 0, 0), List.of()));
            move(disk, 1, null);
            fold(disk.archive, Sample.run(Sample.DAY_MS + MOVED, 2 * MOVED + 1, 1));
            assertTrue(disk.queue.catalog().has(ID));
            Map<Integer, List<StoredRequest>> requests = disk.archive.producers();
            assertEquals(1, requests.get(0).size());

            var unused = disk.archive.prune(Sample.at(Sample.DAY_MS, 0), Long.MAX_VALUE, 0, Position.MAX);
            assertFalse(disk.archive.removed().isEmpty());
            assertEquals(requests, disk.archive.producers());
            disk.reopen(() -> {});
            assertEquals(requests, disk.archive.producers());
        }
    }
}
