package dev.tidemark.tier.segment;

import dev.tidemark.archive.ArchiveException;
import dev.tidemark.archive.CopiedBlocks;
import dev.tidemark.event.id.Position;
import dev.tidemark.tier.ObjectStore;
import java.io.IOException;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The blocks of all segments of a stream. A segment whose foot is damaged counts as one damaged block. Calls block; one
 * thread.
 *
 * <p>A <i>block</i> is here a part of a segment with a run of excerpts, and the <i>foot</i> is the table of a segment's
 * blocks.
 */
public final class SegmentBlocks implements CopiedBlocks {
    private final SegmentChain segments;
    private final SegmentCache cache;
    private final Map<SegmentChain.Part, String> damage = new LinkedHashMap<>();

    public SegmentBlocks(SegmentChain segments, SegmentCache cache) {
        this.segments = segments;
        this.cache = cache;
    }

    /** The segments in which reads have met damage so far, each with the first cause. */
    public Map<SegmentChain.Part, String> damage() {
        return Collections.unmodifiableMap(damage);
    }

    /** The segment of that number; null if it is damaged. */
    @Nullable
    Segment segment(int number) {
        ObjectStore.Stored object = segments.parts().get(number).object();
        try {
            return cache.segment(object);
        } catch (SegmentCodec.Damaged e) {
            damage.putIfAbsent(segments.parts().get(number), e.getMessage());
            return null;
        } catch (IOException e) {
            throw unreachable(e);
        }
    }

    /** The error for a read that fails because the tier is unreachable. */
    public static ArchiveException unreachable(IOException e) {
        return new ArchiveException(
                ArchiveException.Kind.IO, "older events are in the tier, which can't be read: " + e.getMessage(), e);
    }

    private int blocks(int segment) {
        Segment opened = segment(segment);
        return opened == null ? 1 : Math.max(1, opened.blocks());
    }

    @Override
    public @Nullable Address addressAfter(Position position) {
        // Binary search for the first segment that ends after the position, and then for the block in it.
        int low = 0;
        int high = segments.parts().size();
        while (low < high) {
            int middle = (low + high) >>> 1;
            if (segments.parts().get(middle).range().through().isAfter(position)) {
                high = middle;
            } else {
                low = middle + 1;
            }
        }
        if (low == segments.parts().size()) {
            return null;
        }
        Segment segment = segment(low);
        int block = 0;
        while (segment != null
                && block + 1 < segment.blocks()
                && !segment.last(block).isAfter(position)) {
            block++;
        }
        return new Address(low, block);
    }

    @Override
    public @Nullable Address next(Address address) {
        if (address.block() + 1 < blocks(address.segment())) {
            return new Address(address.segment(), address.block() + 1);
        }
        return address.segment() + 1 < segments.parts().size() ? new Address(address.segment() + 1, 0) : null;
    }

    @Override
    public @Nullable Address previous(Address address) {
        if (address.block() > 0) {
            return new Address(address.segment(), address.block() - 1);
        }
        return address.segment() > 0 ? new Address(address.segment() - 1, blocks(address.segment() - 1) - 1) : null;
    }

    @Override
    public byte @Nullable [] read(Address address) {
        Segment segment = segment(address.segment());
        try {
            return segment == null ? null : cache.block(segment, address.block());
        } catch (SegmentCodec.Damaged e) {
            damage.putIfAbsent(segments.parts().get(address.segment()), e.getMessage());
            return null;
        } catch (IOException e) {
            throw unreachable(e);
        }
    }
}
