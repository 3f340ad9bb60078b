package dev.tidemark.tier.segment;

import dev.tidemark.tier.ObjectReader;
import dev.tidemark.tier.ObjectStore;
import java.io.IOException;
import java.util.Arrays;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Caches the feet and blocks of recently read segments. Neighbouring blocks are fetched with one request, so a
 * sequential reader finds them here. Any thread; calls block, and several may fetch the same part.
 *
 * <p>A <i>block</i> is here a part of a segment with a run of excerpts, and the <i>foot</i> is the table of a segment's
 * blocks.
 */
public final class SegmentCache {
    /** Number of blocks that one request fetches: about 2 MiB of events, a quarter of that packed. */
    private static final int GROUP = 8;

    private static final int SEGMENTS_MAX = 500;

    private final ObjectReader store;
    private final long bytesMax;

    // Guarded by this object; the entry used last is at the end.
    private final Map<String, Segment> segments = new LinkedHashMap<>(16, 0.75f, true);
    private final Map<Group, byte[]> groups = new LinkedHashMap<>(16, 0.75f, true);
    private long bytes;

    private record Group(String segment, int number) {}

    /** @param bytesMax greatest size of the blocks that are kept, packed */
    public SegmentCache(ObjectReader store, long bytesMax) {
        this.store = store;
        this.bytesMax = bytesMax;
    }

    /** @throws SegmentCodec.Damaged if the segment can't be understood */
    public Segment segment(ObjectStore.Stored object) throws IOException {
        Segment known = known(object.name());
        if (known != null) {
            return known;
        }
        Segment segment = Segment.open(store, object).footOnly();
        synchronized (this) {
            segments.put(object.name(), segment);
            if (segments.size() > SEGMENTS_MAX) {
                segments.remove(segments.keySet().iterator().next());
            }
        }
        return segment;
    }

    private synchronized @Nullable Segment known(String name) {
        return segments.get(name);
    }

    /**
     * The excerpts of a block.
     *
     * @throws SegmentCodec.Damaged if the block can't be understood
     */
    public byte[] block(Segment segment, int block) throws IOException {
        int first = block / GROUP * GROUP;
        Group group = new Group(segment.name(), first);
        byte[] packed = packed(group);
        if (packed == null) {
            packed = segment.packed(first, Math.min(first + GROUP, segment.blocks()));
            keep(group, packed);
        }
        int from = (int) (segment.at(block) - segment.at(first));
        int to = (int) (segment.at(block + 1) - segment.at(first));
        return segment.requireOwnStream(SegmentCodec.readBlock(Arrays.copyOfRange(packed, from, to)));
    }

    private synchronized byte @Nullable [] packed(Group group) {
        return groups.get(group);
    }

    private synchronized void keep(Group group, byte[] packed) {
        byte[] before = groups.put(group, packed);
        bytes += packed.length - (before == null ? 0 : before.length);
        Iterator<byte[]> oldest = groups.values().iterator();
        while (bytes > bytesMax && oldest.hasNext()) {
            bytes -= oldest.next().length;
            oldest.remove();
        }
    }
}
