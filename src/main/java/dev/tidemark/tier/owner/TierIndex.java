package dev.tidemark.tier.owner;

import dev.tidemark.archive.ArchiveReader;
import dev.tidemark.archive.Beginning;
import dev.tidemark.archive.CopiedPages;
import dev.tidemark.archive.Removal;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.tier.StreamObjects;
import dev.tidemark.tier.segment.SegmentChain;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * The segments of every stream in the tier, as readers see them. {@link TierUpload} writes; any thread reads, without
 * I/O.
 *
 * <p>A stream's <i>safe mark</i> is the position up to which it is uploaded and confirmed.
 */
final class TierIndex {
    /**
     * The copy of one stream.
     *
     * @param start the position and the number of events before the first segment. Null until the uploader has read
     *     that from the segment, which it does only if old local files are removed
     */
    record Copied(SegmentChain segments, CopiedPages.@Nullable Start start) {
        static final Copied NOTHING = new Copied(SegmentChain.EMPTY, null);

        Position through() {
            return segments.through();
        }
    }

    private final Map<StreamObjects, Copied> streams = new ConcurrentHashMap<>();
    /** The safe mark of each stream. */
    private final Map<StreamId, Position> safe = new ConcurrentHashMap<>();

    private volatile boolean loaded;

    /** True if no server has used the tier before. The operator has then given up the files in any earlier tier. */
    private volatile boolean isNew;

    private volatile OlderMarkers olderMarkers = OlderMarkers.NOTHING_MOVED;

    /** False until the tier was listed for the first time. Its content is unknown before that. */
    boolean isLoaded() {
        return loaded;
    }

    void loaded(Map<StreamObjects, Copied> found, boolean isNewTier, OlderMarkers markers) {
        isNew = isNewTier;
        olderMarkers = markers;
        streams.putAll(found);
        loaded = true;
    }

    /** The position up to which retention is known to have removed the local files. */
    Position expiredThrough(StreamObjects stream, ArchiveReader local, SegmentChain segments) {
        // Read the range first: an expiry that follows covers it too.
        Position pruned = Beginning.of(local.removed()).recorded();
        Removal removal = local.removal();
        return removal == Removal.EXPIRED || (removal == Removal.UNKNOWN && hasExpired(stream, pruned, segments))
                ? pruned
                : Position.ZERO;
    }

    /** True if the files of a marker that is {@link Removal#UNKNOWN} are known to have expired. */
    boolean hasExpired(StreamObjects stream, Position pruned, SegmentChain segments) {
        return olderMarkers.hasExpired(stream, pruned, segments);
    }

    /**
     * True if retention has removed local events that the tier lacks. Lost files don't count: the tier may have the
     * only copy of their events. Nor do files that may have moved to the tier.
     */
    boolean hasExpiredBeyond(StreamObjects stream, ArchiveReader local, SegmentChain segments) {
        return expiredThrough(stream, local, segments).isAfter(segments.through());
    }

    /** True if an archive has pruned files that may have moved to the tier. */
    boolean mayHaveMoved(StreamObjects stream, ArchiveReader local, SegmentChain segments) {
        return Beginning.of(local.removed()).recorded().isAfter(expiredThrough(stream, local, segments));
    }

    /**
     * The events that are gone from a local archive, judged as if the tier had none of them. Files that have moved to
     * the tier count as expired only as far as the tier's pruning marker reaches.
     */
    Beginning goneFrom(StreamObjects stream, ArchiveReader local, SegmentChain segments) {
        Beginning onDisk = Beginning.of(local.removed());
        return mayHaveMoved(stream, local, segments) && !isNew
                ? new Beginning(segments.skipped(), onDisk.missing())
                : onDisk;
    }

    Copied of(StreamId stream) {
        return of(StreamObjects.of(stream));
    }

    Copied of(StreamObjects stream) {
        return streams.getOrDefault(stream, Copied.NOTHING);
    }

    Position safeMark(StreamId stream) {
        return safe.getOrDefault(stream, Position.ZERO);
    }

    /** Sets a stream's safe mark; true if it has moved. */
    boolean setSafeMark(StreamId stream, Position through) {
        return !through.equals(safe.put(stream, through));
    }

    void put(StreamObjects stream, Copied copied) {
        streams.put(stream, copied);
    }

    void forget(StreamId stream) {
        safe.remove(stream);
        streams.remove(StreamObjects.of(stream));
    }
}
