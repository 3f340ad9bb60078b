package dev.tidemark.archive.shared;

import dev.tidemark.archive.format.ArchiveTotals;
import dev.tidemark.archive.store.Splice;
import dev.tidemark.event.id.Generation;
import dev.tidemark.runtime.Points;
import java.lang.ref.SoftReference;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;

/**
 * Stands in for a body that can't be read. The parts that the body has replaced stay in the queue until a compaction ends, and have all its
 * events but those of its own fold. Blocks; any thread.
 */
final class OutdatedParts {
    /** The entries with excerpts, by generation and rising. */
    private record Found(long through, Map<Long, List<Long>> entries) {}

    private final SharedLog log;
    /** One walk over the heads serves all streams of a damaged block. */
    private SoftReference<Found> found = new SoftReference<>(null);

    OutdatedParts(SharedLog log) {
        this.log = log;
    }

    /** The readable parts of a stream below an entry, in the order of their events. Of two with one start, the later counts. */
    List<byte[]> below(long body, Generation generation) {
        if (body <= log.pruned()) {
            // A compaction has overtaken the reader.
            return List.of();
        }
        NavigableMap<Long, byte[]> byStart = new TreeMap<>();
        List<Long> entries = find(body).entries.getOrDefault(generation.number(), List.of());
        for (long entry : entries) {
            byte[] part = entry < body ? log.excerpts(entry) : null;
            ArchiveTotals before = part == null ? null : Splice.before(generation, part);
            if (part != null && before != null) {
                byStart.put(before.lastOrdinal(0), part);
            }
        }
        return List.copyOf(byStart.values());
    }

    private synchronized Found find(long body) {
        Found known = found.get();
        if (known != null && known.through >= body) {
            return known;
        }
        Found all = new Found(log.written(), new HashMap<>());
        log.heads(0, all.through, (entry, head, excerpts) -> {
            Summary.Parts parts = Summary.decode(head.summary()).parts();
            if (parts.body() == entry || parts.newestPiece() == entry) {
                all.entries
                        .computeIfAbsent(head.generation(), first -> new ArrayList<>())
                        .add(entry);
            }
        });
        found = Points.weak(new SoftReference<>(all));
        return all;
    }
}
