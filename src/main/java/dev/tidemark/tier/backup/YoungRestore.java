package dev.tidemark.tier.backup;

import dev.tidemark.archive.ArchiveException;
import dev.tidemark.archive.ArchivePage;
import dev.tidemark.archive.CopiedPages;
import dev.tidemark.archive.shared.RestoredQueue;
import dev.tidemark.catalog.StreamRecord;
import dev.tidemark.event.Limits;
import dev.tidemark.event.id.Position;
import dev.tidemark.tier.ObjectStore;
import dev.tidemark.tier.backup.Restore.BackedUpStream;
import dev.tidemark.tier.backup.Restore.Restored;
import dev.tidemark.tier.segment.SegmentBlocks;
import dev.tidemark.tier.segment.SegmentCache;
import dev.tidemark.tier.segment.SegmentChain;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Restores the small streams of a fleet into a shared queue, where a server would have them too. A folder for each would take many times as
 * long. A stream with anything missing, pruned or erased gets a folder. Calls block; any thread.
 *
 * @param streamsMin number of streams from which a restore begins a queue
 * @param queue creates that queue in the directory of the archives
 * @param allows false for a stream that needs a folder because of its settings
 */
public record YoungRestore(int streamsMin, Function<Path, RestoredQueue> queue, Predicate<StreamRecord> allows) {

    private static final int EVENT_BYTES_MAX = 256 << 10;

    /** Writes a stream into the queue; null if it needs a folder. */
    @Nullable
    Restored write(BackedUpStream stream, ObjectStore store, RestoredQueue into) {
        if (!isPlain(stream)) {
            return null;
        }
        StreamRecord record = stream.record();
        SegmentChain segments = stream.segments();
        SegmentCache cache = new SegmentCache(store, 2L * EVENT_BYTES_MAX);
        SegmentBlocks blocks = new SegmentBlocks(segments, cache);
        ArchivePage page;
        String end;
        try {
            page = new CopiedPages(blocks, record.id().generation(), 0, segments.through())
                    .read(Position.ZERO, Position.MAX, Limits.SLICE_EVENTS_MAX, EVENT_BYTES_MAX, null);
            end = segments.isEmpty()
                    ? ""
                    : cache.segment(segments.last().object()).end();
        } catch (ArchiveException | IOException reportedByTheRebuild) {
            return null;
        }
        boolean isIntact = page.gaps().isEmpty()
                && blocks.damage().isEmpty()
                && segments.isEmpty() == (page.events().count() == 0);
        return isIntact && into.add(record, page.events(), end)
                ? new Restored(record.id(), page.events().count(), segments.through(), 0, List.of())
                : null;
    }

    private boolean isPlain(BackedUpStream stream) {
        StreamRecord record = stream.record();
        return stream.findings().isEmpty()
                && stream.segments().bytes() <= Restore.LARGE_BYTES
                && stream.segments().through().equals(stream.end())
                && record.fixed().arrivesInOrder()
                && record.membership() == null
                && record.erasure().isEmpty()
                && record.losses().isEmpty()
                && !record.staysDirect()
                && !record.id().generation().isAdopted()
                && allows.test(record);
    }
}
