package dev.tidemark.tier.owner;

import dev.tidemark.event.Erasure;
import dev.tidemark.event.id.Position;
import dev.tidemark.tier.ObjectStore;
import dev.tidemark.tier.StreamObjects;
import dev.tidemark.tier.StreamObjects.Range;
import dev.tidemark.tier.segment.Segment;
import dev.tidemark.tier.segment.SegmentChain.Part;
import dev.tidemark.tier.segment.SegmentCodec;
import java.io.IOException;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;

/**
 * Decides which segments are due for a sweep: those with an erased event whose stamp is newer than the one in their name.
 *
 * <p>An owner's segment has just the range in its name. A segment that was restored from a backup may have earlier
 * events too: a server sends segments of its tier whole, and the backup names only the range that it lacked. So the
 * start of such a segment is read from its foot, once, if an earlier event is erased.
 */
final class SegmentStamps {
    private final Supplier<ObjectStore> store;

    /** The starts of restored segments, by their names without stamps. Written by the uploading thread. */
    private final Map<String, Position> starts = new ConcurrentHashMap<>();

    /** The restored segments whose starts can't be read. */
    private final Set<Part> unreadable = ConcurrentHashMap.newKeySet();

    SegmentStamps(Supplier<ObjectStore> store) {
        this.store = store;
    }

    /** False if the segment is known to have no erased payload. Any thread; doesn't block. */
    boolean mayBeDue(Part part, Erasure erasure) {
        return blanked(part, erasure).stamp() > part.range().stamp();
    }

    /** True if the segment needs a sweep. Blocks. */
    boolean isDue(Part part, Erasure erasure) throws IOException {
        if (isRestored(part) && mayBeDue(part, erasure) && !starts.containsKey(key(part))) {
            starts.put(key(part), readStart(part));
        }
        return mayBeDue(part, erasure);
    }

    /** The range in the name of the segment's copy with blanks. */
    Range blanked(Part part, Erasure erasure) {
        Range range = part.range();
        Position start = isRestored(part) ? starts.getOrDefault(key(part), Position.ZERO) : range.after();
        long stamp = Math.max(range.stamp(), erasure.stampIn(start, range.through()));
        return new Range(range.after(), range.through(), range.epoch(), stamp);
    }

    private Position readStart(Part part) throws IOException {
        Position named = part.range().after();
        try {
            return Position.min(named, Segment.open(store.get(), part.object()).start());
        } catch (SegmentCodec.Damaged e) {
            // Such a segment can't be rewritten, and would otherwise fail the sweeps of all earlier events.
            unreadable.add(part);
            return named;
        }
    }

    /** The segments that may have erased payloads from before the range in their names. Any thread. */
    Set<Part> unreadable() {
        return unreadable;
    }

    private static boolean isRestored(Part part) {
        return part.range().epoch() == StreamObjects.EPOCH;
    }

    private static String key(Part part) {
        Range range = part.range();
        return TierSweep.streamOf(part).segment(new Range(range.after(), range.through(), range.epoch()));
    }
}
