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

    /** True if the data directory had events only in its tier when the tier was listed. */
    private volatile boolean isNeeded;

    /** False until the tier was listed for the first time. Its content is unknown before that. */
    boolean isLoaded() {
        return loaded;
    }

    void loaded(Map<StreamObjects, Copied> found, boolean isNewTier, boolean isTierNeeded) {
        isNew = isNewTier;
        isNeeded = isTierNeeded;
        streams.putAll(found);
        loaded = true;
    }

    /**
     * True if an archive's pruned files may have moved to the tier. If their marker doesn't say, they may have, unless
     * the tier has nothing of the stream, and the directory has never needed it.
     */
    boolean mayHaveMoved(ArchiveReader local, SegmentChain segments) {
        Removal removal = local.removal();
        return removal == Removal.MOVED || (removal == Removal.UNKNOWN && (isNeeded || !segments.isEmpty()));
    }

    /**
     * The events that are gone from a local archive, judged as if the tier had none of them. Files that have moved to
     * the tier count as expired only as far as the tier's pruning marker reaches.
     */
    Beginning goneFrom(ArchiveReader local, SegmentChain segments) {
        Beginning onDisk = Beginning.of(local.removed());
        return mayHaveMoved(local, segments) && !isNew ? new Beginning(segments.skipped(), onDisk.missing()) : onDisk;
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
