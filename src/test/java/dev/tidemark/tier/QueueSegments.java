package dev.tidemark.tier;

import dev.tidemark.event.id.Generation;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.tier.segment.Predecessors;
import dev.tidemark.tier.segment.Segment;
import dev.tidemark.tier.segment.SegmentChain;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/** Reads the copy of a shared queue in a store, without a server. */
public final class QueueSegments {
    private static final String FOLDER =
            StreamObjects.folderOf(StreamObjects.of(new StreamId(StreamName.SHARED_QUEUE, new Generation(1)))
                    .folder()
                    .replaceFirst("/$", ""));

    private QueueSegments() {}

    /** The excerpts of each segment that the next owner would fetch, in their order; empty without a queue. */
    public static List<byte[]> excerpts(ObjectStore store) throws IOException {
        List<SegmentChain.Part> parts = new ArrayList<>();
        Position pruned = Position.ZERO;
        List<ObjectStore.Stored> listed = store.list(FOLDER);
        for (ObjectStore.Stored object : listed) {
            StreamObjects.Range range = StreamObjects.Range.of(object.name());
            if (range != null) {
                parts.add(new SegmentChain.Part(object, range));
            }
            pruned = Position.max(pruned, StreamObjects.prunedThrough(object.name()));
        }
        List<byte[]> all = new ArrayList<>();
        for (SegmentChain.Part part : SegmentChain.of(parts, true, Predecessors.in(listed))
                .afterPruning(pruned)
                .parts()) {
            ByteArrayOutputStream excerpts = new ByteArrayOutputStream();
            Segment.open(store, part.object()).each(0, excerpts::writeBytes);
            all.add(excerpts.toByteArray());
        }
        return all;
    }
}
