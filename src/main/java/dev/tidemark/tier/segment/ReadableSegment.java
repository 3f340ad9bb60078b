package dev.tidemark.tier.segment;

import dev.tidemark.archive.ArchiveCopy;
import dev.tidemark.archive.ArchiveRebuild;
import dev.tidemark.archive.Beginning;
import dev.tidemark.archive.CopiedBlocks.Address;
import dev.tidemark.event.Erasure;
import dev.tidemark.event.id.Generation;
import dev.tidemark.event.id.Position;
import dev.tidemark.tier.StreamObjects;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Packs a tier's readable events after a position as one segment, for a backup. Erased events become blanks. Damaged
 * blocks and segments are left out, and the next block's waypoint then reveals the hole. The result ends where the
 * stored segment of its first event does. Each call returns the next bytes, and an empty array at the end. Blocks; one
 * thread at a time.
 */
public final class ReadableSegment implements Supplier<byte[]> {
    private final SegmentBlocks blocks;
    private final Segment stored;
    private final Erasure erasure;
    private final List<SegmentCodec.Block> written = new ArrayList<>();

    /** The part that precedes the stored blocks; null if there is none, or once it is returned. */
    private ArchiveCopy.@Nullable Part leading;

    private Address next;
    private long length;
    private boolean hasEnded;

    private ReadableSegment(SegmentBlocks blocks, Address first, ArchiveCopy.@Nullable Part leading, Erasure erasure) {
        this.blocks = blocks;
        this.leading = leading;
        this.erasure = erasure;
        stored = Objects.requireNonNull(blocks.segment(first.segment()));
        next = first;
    }

    /**
     * Begins the segment; null if the tier has no readable event after the position.
     *
     * @param beginning the events that are missing before the first stored segment
     */
    public static @Nullable ReadableSegment after(
            Position after, SegmentBlocks blocks, Beginning beginning, Generation generation, Erasure erasure) {
        Address first = blocks.addressAfter(after);
        boolean isLost = beginning.isLost();
        while (first != null && !beginsAPart(blocks.read(first))) {
            first = blocks.next(first);
            isLost = true;
        }
        boolean leads = isLost && after.equals(Position.ZERO);
        return first == null
                ? null
                : new ReadableSegment(blocks, first, leads ? beginning.leadingPart(generation) : null, erasure);
    }

    /** False for a damaged block, and for a checkpoint of producers. */
    private static boolean beginsAPart(byte @Nullable [] block) {
        return block != null && ArchiveRebuild.mayBeginWith(block);
    }

    @Override
    public byte[] get() {
        byte[] piece = hasEnded ? new byte[0] : length == 0 ? SegmentCodec.head(StreamObjects.EPOCH) : piece();
        length += piece.length;
        return piece;
    }

    private byte[] piece() {
        ArchiveCopy.Part lead = leading;
        if (lead != null) {
            leading = null;
            written.add(SegmentCodec.Block.of(lead, length));
            return SegmentCodec.block(lead.excerpts());
        }
        boolean followsDamage = false;
        while (next.block() < stored.blocks()) {
            Address address = next;
            next = new Address(address.segment(), address.block() + 1);
            byte[] block = blocks.read(address);
            // A checkpoint has the key of the event before it, and would claim that event for the new segment.
            followsDamage = followsDamage ? !beginsAPart(block) : block == null;
            if (block != null && !followsDamage) {
                written.add(stored.movedTo(address.block(), length));
                return SegmentCodec.block(ArchiveCopy.blanked(block, erasure));
            }
        }
        hasEnded = true;
        return SegmentCodec.foot(new SegmentCodec.Foot(written, stored.end()));
    }
}
