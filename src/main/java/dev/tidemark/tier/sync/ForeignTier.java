package dev.tidemark.tier.sync;

import dev.tidemark.archive.ArchiveException;
import dev.tidemark.archive.CopiedPages;
import dev.tidemark.archive.data.DataDirectory;
import dev.tidemark.archive.data.Disk;
import dev.tidemark.archive.shared.QueueInTier;
import dev.tidemark.catalog.RecordText;
import dev.tidemark.catalog.StreamRecord;
import dev.tidemark.event.id.Generation;
import dev.tidemark.tier.ObjectStore;
import dev.tidemark.tier.StreamObjects;
import dev.tidemark.tier.TierListing;
import dev.tidemark.tier.TierOwner;
import dev.tidemark.tier.segment.Predecessors;
import dev.tidemark.tier.segment.SegmentBlocks;
import dev.tidemark.tier.segment.SegmentCache;
import dev.tidemark.tier.segment.SegmentChain;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Finds out if a single server's tier has only streams that its data directory never had. That happens if a new machine
 * has started once without {@code tier.url}. The server would hide those streams, and writers would create their names
 * anew. Blocking I/O.
 */
final class ForeignTier {
    private static final long CACHE_BYTES = 2 << 20;

    private ForeignTier() {}

    /** The reason why the directory must not take the tier; empty if it may. */
    static String whyRefused(ObjectStore store, DataDirectory data) throws IOException {
        if (TierOwner.wasLastOwnedBy(store, data.id())) {
            return "";
        }
        // The listing is in name order, so the last record of a stream is its newest.
        Map<String, ObjectStore.Stored> records = new TreeMap<>();
        Set<String> here = generations(data.archive());
        Map<StreamObjects, List<SegmentChain.Part>> queues = new LinkedHashMap<>();
        List<ObjectStore.Stored> listed = TierListing.of(store).objects();
        for (ObjectStore.Stored object : listed) {
            StreamObjects stream = StreamObjects.owning(object.name());
            StreamObjects.Range range = StreamObjects.Range.of(object.name());
            if (stream != null && here.contains(String.valueOf(stream.generation()))) {
                return "";
            } else if (stream != null && StreamObjects.isRecord(object.name())) {
                records.put(stream.folder(), object);
            } else if (stream != null && range != null && StreamObjects.isOfQueue(object.name())) {
                queues.computeIfAbsent(stream, queue -> new ArrayList<>()).add(new SegmentChain.Part(object, range));
            }
        }
        // A restored backup has folders for the streams that lie in the tier's shared queue.
        for (Map.Entry<StreamObjects, List<SegmentChain.Part>> queue : queues.entrySet()) {
            SegmentChain segments = SegmentChain.of(queue.getValue(), false, Predecessors.in(listed));
            if (hasAny(store, queue.getKey().generation(), segments, here)) {
                return "";
            }
        }
        for (ObjectStore.Stored record : records.values()) {
            if (isOfStream(StreamObjects.text(store, record))) {
                return "the tier has another server's streams, and this data directory has none of them."
                        + " Start on an empty data directory to go on from the tier, or give this one a tier.url of its own";
            }
        }
        return "";
    }

    private static boolean hasAny(
            ObjectStore store, @Nullable Generation queue, SegmentChain segments, Set<String> generations)
            throws IOException {
        if (queue == null || generations.isEmpty()) {
            return false;
        }
        SegmentBlocks blocks = new SegmentBlocks(segments, new SegmentCache(store, CACHE_BYTES));
        try {
            return QueueInTier.copyHasStream(
                    new CopiedPages(blocks, queue, 0, segments.through()),
                    segments.through(),
                    stream -> generations.contains(stream.toString()));
        } catch (ArchiveException e) {
            throw new IOException(e.getMessage(), e);
        }
    }

    /** False for a tombstone, and for a damaged record, from which no directory would get a stream either. */
    private static boolean isOfStream(String text) {
        try {
            StreamRecord record = RecordText.parse(text);
            return !record.deleted();
        } catch (IOException damaged) {
            return false;
        }
    }

    private static Set<String> generations(Path archive) throws IOException {
        Set<String> generations = new HashSet<>();
        for (Path name : Disk.entries(archive)) {
            Disk.entries(name).forEach(folder -> generations.add(String.valueOf(folder.getFileName())));
        }
        return generations;
    }
}
