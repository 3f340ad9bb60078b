package dev.tidemark.tier.owner;

import dev.tidemark.archive.ArchiveCopy;
import dev.tidemark.event.Erasure;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.tier.ObjectStore;
import dev.tidemark.tier.StreamObjects;
import dev.tidemark.tier.segment.BlankedSegment;
import dev.tidemark.tier.segment.Segment;
import dev.tidemark.tier.segment.SegmentCache;
import dev.tidemark.tier.segment.SegmentChain;
import dev.tidemark.tier.segment.SegmentCodec;
import java.io.EOFException;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Removes erased payloads from the tier. Objects are never changed, so a segment must be replaced. Its name has the
 * stamp of the newest erasure for which it has blanks. The caller takes three steps:
 *
 * <ol>
 *   <li>{@link #unswept} finds the segments whose stamps are too old.
 *   <li>{@link #replace} stores a copy of each, with blanks and a new stamp, and makes readers use that copy.
 *   <li>{@link #deleteReplaced} deletes the originals.
 * </ol>
 *
 * <p>Calls block; on the uploading thread.
 */
public final class TierSweep {
    private static final Logger LOG = LoggerFactory.getLogger(TierSweep.class);
    private static final long CACHE_BYTES = 4 << 20;
    private final TierObjects objects;
    private final TierIndex index;

    TierSweep(TierObjects objects, TierIndex index) {
        this.objects = objects;
        this.index = index;
    }

    /** The stream's current segments that may have erased payloads. Any thread; doesn't block. */
    public List<SegmentChain.Part> unswept(StreamId stream, Erasure erasure) {
        return index.of(stream).segments().parts().stream()
                .filter(part -> objects.stamps.mayBeDue(part, erasure))
                .toList();
    }

    /** Replaces a segment by a copy with blanks, if it needs any. The original stays until {@link #deleteReplaced}. */
    public void replace(StreamId stream, SegmentChain.Part old, Erasure erasure) throws IOException {
        if (!index.of(stream).segments().parts().contains(old) || !objects.stamps.isDue(old, erasure)) {
            return;
        }
        SegmentChain.Part copy = storeBlanked(old, erasure);
        TierIndex.Copied before = index.of(stream);
        index.put(
                StreamObjects.of(stream), new TierIndex.Copied(before.segments().replacing(old, copy), before.start()));
    }

    private SegmentChain.Part storeBlanked(SegmentChain.Part old, Erasure erasure) throws IOException {
        StreamObjects.Range range = objects.stamps.blanked(old, erasure);
        return storeCopy(old, range, block -> ArchiveCopy.blanked(block, erasure));
    }

    /** Stores a copy of a segment with changed blocks, and verifies it. */
    SegmentChain.Part storeCopy(SegmentChain.Part old, StreamObjects.Range range, UnaryOperator<byte[]> blanking)
            throws IOException {
        BlankedSegment blanked = new BlankedSegment(new SegmentCache(objects.store(), CACHE_BYTES), old, blanking);
        ObjectStore.Stored stored = store(blanked, streamOf(old).segment(range));
        try {
            blanked.compareWith(Segment.open(objects.store(), stored));
        } catch (SegmentCodec.Damaged | EOFException differs) {
            // Delete the bad copy, because the next owner would prefer it to the original.
            objects.check.now();
            objects.deletions.now(stored.name());
            throw differs;
        }
        // Like any new segment, the copy counts only if this server still owns the tier after storing it.
        objects.check.now();
        return new SegmentChain.Part(stored, range);
    }

    private ObjectStore.Stored store(BlankedSegment segment, String name) throws IOException {
        Path file = objects.writer.scratch();
        try {
            try (OutputStream out = Files.newOutputStream(file)) {
                for (byte[] piece = segment.next(); piece.length > 0; piece = segment.next()) {
                    out.write(piece);
                }
            }
            objects.writer.put(name, file);
            return new ObjectStore.Stored(name, Files.size(file));
        } finally {
            Files.deleteIfExists(file);
        }
    }

    /**
     * Deletes the segments that may have erased payloads, if other segments have their events. Fails if one with erased
     * payloads must stay.
     */
    public void deleteReplaced(StreamId stream, Erasure erasure) throws IOException {
        SegmentChain chain = index.of(stream).segments();
        String left = "";
        for (SegmentChain.Part part : list(stream)) {
            StreamObjects.Range range = part.range();
            // The segment has no erased events, or has blanks for them already.
            if (!objects.stamps.isDue(part, erasure)) {
                continue;
            }
            // Keep a segment that is in use, or that lies beyond the current segments and may yet be needed.
            boolean isBeyond = range.through()
                    .isAfter(Position.max(
                            chain.skipped(), chain.unbroken(range.after()).through()));
            if (chain.parts().contains(part) || (isBeyond && !objects.unusedSegments.isInGap(part))) {
                left = part.object().name();
            } else {
                removeUnused(part, erasure);
            }
        }
        if (!left.isEmpty()) {
            throw new IOException("the tier still has " + left);
        }
    }

    /**
     * Sweeps one of the {@link UnusedSegments}, which may have arrived after its stream's last sweep. False if it has no
     * erased payload.
     */
    boolean sweepUnused(SegmentChain.Part part) throws IOException {
        Erasure erasure = objects.records.erasureOf(streamOf(part));
        boolean isDue = objects.stamps.isDue(part, erasure);
        if (isDue) {
            removeUnused(part, erasure);
        }
        return isDue;
    }

    /** Deletes a segment that no reader uses. If it may be the only one with other events, a copy with blanks stays. */
    private void removeUnused(SegmentChain.Part part, Erasure erasure) throws IOException {
        try {
            if (part.range().through().isAfter(erasure.through()) && !objects.unusedSegments.isNeedless(part)) {
                objects.unusedSegments.add(storeBlanked(part, erasure), true);
            }
        } catch (SegmentCodec.Damaged e) {
            LOG.warn(
                    "{} is damaged, so the erasure deletes all of it: {}",
                    part.object().name(),
                    e.getMessage());
        }
        objects.deletions.now(part.object().name());
    }

    static StreamObjects streamOf(SegmentChain.Part part) {
        return Objects.requireNonNull(StreamObjects.owning(part.object().name()));
    }

    /** All segments of a stream that the tier has now. */
    List<SegmentChain.Part> list(StreamId stream) throws IOException {
        if (!index.isLoaded()) {
            throw new IOException("the tier wasn't reached yet");
        }
        // An earlier owner may have died during an upload, even after this owner's start.
        objects.store().removeUnfinished(StreamObjects.of(stream).folder());
        return objects.store().list(StreamObjects.of(stream).folder()).stream()
                .flatMap(object -> Stream.ofNullable(StreamObjects.Range.of(object.name()))
                        .map(range -> new SegmentChain.Part(object, range)))
                .toList();
    }
}
