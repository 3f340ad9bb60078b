package dev.tidemark.tier.owner;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import dev.tidemark.archive.Removal;
import dev.tidemark.event.id.Position;
import dev.tidemark.runtime.Clock;
import dev.tidemark.tier.ContentList;
import dev.tidemark.tier.ObjectStore;
import dev.tidemark.tier.StreamObjects;
import dev.tidemark.tier.segment.SegmentChain;
import java.io.IOException;
import java.io.Writer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;

/**
 * Keeps a tier's {@link ContentList}. The list follows the uploads with a delay, and is exact after a clean stop. Calls
 * block; the uploading thread, unless noted.
 */
final class TierList {
    /** Least time between two lists for each stream in them, so that long lists are rare. */
    private static final long STREAM_NS = 20_000_000;

    private final ObjectStore store;
    private final TierIndex index;
    private final TierWriter writer;
    private final TierDeletions deletions;
    private final Path archive;
    private final Clock clock;

    /** The lists that the tier may have. Any thread. */
    private final Set<String> stored = ConcurrentHashMap.newKeySet();

    /** Number of lists that this owner has stored. */
    private long count;

    /** The value of {@link TierWriter#writes} at the last list. */
    private long listedWrites = -1;

    private long dueNs;

    /** @param archive the folder of the local archives */
    TierList(
            ObjectStore store, TierIndex index, TierWriter writer, TierDeletions deletions, Path archive, Clock clock) {
        this.store = store;
        this.index = index;
        this.writer = writer;
        this.deletions = deletions;
        this.archive = archive;
        this.clock = clock;
        dueNs = clock.monotonicNs();
    }

    /**
     * Queues the deletion of a deleted stream's objects, and of the lists that may name the stream. Its tombstone goes
     * last, so no list expects a stream that has left. Any thread.
     */
    void deleteBefore(String tombstone, List<String> objects, Runnable done) {
        List<String> lists = List.copyOf(stored);
        deletions.inOrder(Stream.concat(lists.stream(), objects.stream()).toList(), tombstone, () -> {
            lists.forEach(stored::remove);
            done.run();
        });
    }

    /** Stores a new list if the tier has changed, at most once in {@code everyMs}. */
    void storeIfDue(TierRecords records, long everyMs) throws IOException {
        if (clock.monotonicNs() - dueNs >= 0) {
            int entries = store(records);
            dueNs = clock.monotonicNs() + (entries == 0 ? 0 : Math.max(everyMs * 1_000_000, entries * STREAM_NS));
        }
    }

    /** Stores a new list if the tier has changed, and returns the number of its entries. */
    @CanIgnoreReturnValue
    int store(TierRecords records) throws IOException {
        if (writer.writes() == listedWrites) {
            return 0;
        }
        List<ContentList.Entry> entries = new ArrayList<>();
        records.present().forEach((stream, record) -> {
            // An operator may remove the copy of a stream that this server doesn't have.
            Path folder = archive.resolve(stream.diskFolder());
            if (Files.isDirectory(folder)) {
                SegmentChain segments = index.of(stream).segments();
                String last = segments.isEmpty() ? "" : segments.last().object().name();
                entries.add(new ContentList.Entry(
                        stream.folder(), record, "", last, "", 0, lostEnd(stream, folder, segments), List.of()));
            }
        });
        if (!entries.isEmpty()) {
            put(entries);
        }
        listedWrites = writer.writes();
        return entries.size();
    }

    /**
     * The end of the files that may have moved to the tier under an older marker, if the copy ends earlier; otherwise
     * {@link Position#ZERO}. A list without it would convince the next start that these files have expired.
     */
    private Position lostEnd(StreamObjects stream, Path folder, SegmentChain segments) {
        Position pruned = Removal.unknownThrough(folder);
        return pruned.isAfter(segments.through()) && !index.hasExpired(stream, pruned, segments)
                ? pruned
                : Position.ZERO;
    }

    private void put(List<ContentList.Entry> entries) throws IOException {
        if (count == 0) {
            // The lists of earlier owners don't count any more.
            store.list(ContentList.ROOT).forEach(older -> stored.add(older.name()));
        }
        List<String> older = List.copyOf(stored);
        String name = ContentList.name(writer.epoch(), count++);
        // A write without a response may have succeeded.
        stored.add(name);
        Path file = writer.scratch();
        try {
            try (Writer out = Files.newBufferedWriter(file)) {
                ContentList.write(entries, out);
            }
            writer.put(name, file);
        } finally {
            Files.deleteIfExists(file);
        }
        older.forEach(one -> deletions.inOrder(List.of(), one, () -> stored.remove(one)));
    }
}
