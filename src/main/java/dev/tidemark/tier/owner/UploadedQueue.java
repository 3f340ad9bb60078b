package dev.tidemark.tier.owner;

import dev.tidemark.archive.ArchiveException;
import dev.tidemark.archive.ArchivePage;
import dev.tidemark.archive.CopiedPages;
import dev.tidemark.archive.QueueCopy;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.runtime.Clock;
import dev.tidemark.tier.ObjectStore;
import dev.tidemark.tier.StreamObjects;
import dev.tidemark.tier.segment.Predecessors;
import dev.tidemark.tier.segment.SegmentBlocks;
import dev.tidemark.tier.segment.SegmentCache;
import dev.tidemark.tier.segment.SegmentChain;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Reads the tier's copy of the shared queue, to compare the local queue with it, or to replace damaged local entries.
 * It lists the queue's segments itself, and doesn't use the uploader's list, because a start needs the queue before the
 * server has claimed the tier. Calls block.
 */
public final class UploadedQueue implements QueueCopy {
    /**
     * Time for which a listing is reused. One damaged place in the local queue may concern thousands of streams, and
     * each of them then reads here.
     */
    private static final long LISTED_NS = 1_000_000_000L;

    private static final long CACHE_BYTES = 2 << 20;

    private final ObjectStore store;
    private final StreamId queue;
    private final Clock clock;
    private final SegmentCache cache;

    private record Listing(SegmentChain segments, long atNs) {}

    private volatile @Nullable Listing listing;

    public UploadedQueue(ObjectStore store, StreamId queue, Clock clock) {
        this.store = store;
        this.queue = queue;
        this.clock = clock;
        cache = new SegmentCache(store, CACHE_BYTES);
    }

    @Override
    public Position through() {
        return segments().through();
    }

    @Override
    public ArchivePage read(Position after, Position through, int entriesMax, int bytesMax) {
        SegmentChain segments = segments();
        // The range's end is passed as the copy's end, so that all missing entries of the range become a gap.
        return new CopiedPages(new SegmentBlocks(segments, cache), queue.generation(), 0, through)
                .read(after, through, entriesMax, bytesMax, null);
    }

    private SegmentChain segments() {
        Listing known = listing;
        if (known == null || clock.monotonicNs() - known.atNs > LISTED_NS) {
            known = new Listing(list(), clock.monotonicNs());
            listing = known;
        }
        return known.segments;
    }

    private SegmentChain list() {
        List<SegmentChain.Part> parts = new ArrayList<>();
        Position pruned = Position.ZERO;
        try {
            List<ObjectStore.Stored> listed = store.list(StreamObjects.of(queue).folder());
            for (ObjectStore.Stored object : listed) {
                StreamObjects.Range range = StreamObjects.Range.of(object.name());
                if (range != null) {
                    parts.add(new SegmentChain.Part(object, range));
                }
                pruned = Position.max(pruned, StreamObjects.prunedThrough(object.name()));
            }
            return SegmentChain.of(parts, false, Predecessors.in(listed)).afterPruning(pruned);
        } catch (IOException e) {
            throw new ArchiveException(
                    ArchiveException.Kind.IO,
                    "the copy of the shared queue at tier.url can't be read: " + e.getMessage(),
                    e);
        }
    }
}
