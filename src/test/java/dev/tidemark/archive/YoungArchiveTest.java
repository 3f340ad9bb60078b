package dev.tidemark.archive;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import dev.tidemark.archive.shared.SharedQueue;
import dev.tidemark.catalog.StreamRecord;
import dev.tidemark.event.id.Gap;
import dev.tidemark.event.id.Generation;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.event.settings.Setting;
import dev.tidemark.event.settings.StreamSettings;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** The contract of archives, for a stream in the shared queue. */
class YoungArchiveTest extends ArchiveContract {
    private static final Generation QUEUE = new Generation(1);
    private static final StreamId STREAM = new StreamId(new StreamName("young"), Sample.GENERATION);

    private MemoryArchive entries;
    private MemoryArchive index;
    private SharedQueue queue;

    private SharedQueue open() {
        return MemoryFolders.queueWithoutMoves(QUEUE, entries, index);
    }

    @Override
    protected ArchiveAppender create() {
        entries = new MemoryArchive(QUEUE, StreamSettings.Roll.HOURLY);
        index = new MemoryArchive(QUEUE, StreamSettings.Roll.HOURLY);
        queue = open();
        queue.changes()
                .create(new StreamRecord(STREAM, Map.of(Setting.STRIPES, 1L), Sample.DAY, false))
                .join();
        return queue.archive(STREAM);
    }

    @Override
    protected ArchiveAppender reopen(ArchiveAppender archive) {
        return open().archive(STREAM);
    }

    /** The force is the publication here. */
    @Test
    @Override
    void nothingIsVisibleBeforeItIsPublished() {
        ArchiveAppender archive = create();
        fold(archive, Sample.run(0, 1, 5));
        archive.append(Sample.slices(Sample.run(5, 6, 5)));
        assertSame(Sample.run(0, 1, 5), readAll(archive).events());
        entries.failForces(1, ArchiveException.Kind.IO);
        assertThrows(ArchiveException.class, archive::force);
        assertSame(Sample.run(0, 1, 5), readAll(archive).events());
        fold(archive, Sample.run(5, 6, 5));
        assertSame(Sample.run(0, 1, 10), readAll(archive).events());
    }

    @Test
    @Override
    void theWatermarkNeverGoesBackAndNeverPassesWhatIsForced() {
        ArchiveAppender archive = create();
        fold(archive, Sample.run(0, 1, 5));
        archive.append(Sample.slices(Sample.run(5, 6, 5)));
        assertThrows(IllegalArgumentException.class, () -> archive.publish(Sample.at(9, 0)));
        assertThrows(IllegalArgumentException.class, () -> archive.publish(Sample.at(3, 0)));
        entries.damage(Position.ZERO, Position.MAX);
        ArchiveAppender other = queue.archive(STREAM);
        assertEquals(
                List.of(new Gap(Position.ZERO, Sample.at(4, 0), Gap.Reason.DAMAGED)),
                readAll(other).gaps());
        assertEquals(
                List.of(Sample.at(4, 0), Position.ZERO, 5L),
                List.of(archive.watermark(), archive.readableThrough(), archive.verifiedOrdinal(0)));
        assertThrows(ArchiveException.class, archive::force);
    }

    /** Nothing is written before the force. */
    @Test
    @Override
    void theEndIsFoundAgainAfterAnUncleanStop() {
        ArchiveAppender archive = create();
        fold(archive, Sample.run(0, 1, 100));
        archive.append(Sample.slices(Sample.run(100, 101, 7)));
        ArchiveAppender next = reopen(archive);
        assertEquals(
                List.of(Sample.at(99, 0), Sample.at(0, 0), 100L),
                List.of(next.watermark(), next.earliest(), next.events()));
        fold(next, Sample.run(100, 101, 7));
        assertSame(Sample.run(0, 1, 107), readAll(next).events());
    }

    /** The stream moves when its oldest file would go. */
    @Test
    @Override
    void theOldestFilesArePrunedAndNeverTheNewest() {
        ArchiveAppender archive = create();
        fold(archive, Sample.run(0, 1, 5));
        assertEquals(Position.MAX, archive.prune(Position.MAX, 0, 0, Position.MAX));
        fold(archive, Sample.run(Sample.DAY_MS, 6, 5));
        Position nextDay = Sample.at(Sample.DAY_MS, 0);
        assertEquals(nextDay.previous(), archive.prune(nextDay.previous(), Long.MAX_VALUE, 0, Position.MAX));
        assertEquals(
                "the stream moves",
                assertThrows(AssertionError.class, () -> archive.prune(nextDay, Long.MAX_VALUE, 0, Position.MAX))
                        .getMessage());
    }
}
