package dev.tidemark.archive.shared;

import dev.tidemark.archive.format.ArchiveTotals;
import dev.tidemark.archive.store.Splice;
import dev.tidemark.event.id.Generation;
import dev.tidemark.runtime.YieldPoints;
import java.lang.ref.SoftReference;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;

/**
 * Finds a substitute for a body that can't be read. The parts that the body replaced stay in the queue until a
 * compaction ends. They have all of the body's events, except those of the fold that wrote the body. Blocks; any
 * thread.
 *
 * <p>A stream's <i>parts</i> are the entries of the shared queue that hold its events: a body, and the pieces after it.
 */
final class OutdatedParts {
    /** The numbers of the entries with excerpts, by generation and ascending. */
    private record Found(long through, Map<Long, List<Long>> entries) {}

    private final SharedLog log;
    /** Cached, so that one scan of the headers serves all streams of a damaged block. */
    private SoftReference<Found> found = new SoftReference<>(null);

    OutdatedParts(SharedLog log) {
        this.log = log;
    }

    /**
     * The readable parts of a stream in the entries before {@code body}, in the order of their events. If two parts
     * have the same start, the later one is used.
     */
    List<byte[]> below(long body, Generation generation) {
        if (body <= log.pruned()) {
            // A compaction has removed the body since the reader began.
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
        log.readHeaders(0, all.through, (entry, header, excerpts) -> {
            Summary.Parts parts = Summary.decode(header.summary()).parts();
            if (parts.body() == entry || parts.newestPiece() == entry) {
                all.entries
                        .computeIfAbsent(header.generation(), first -> new ArrayList<>())
                        .add(entry);
            }
        });
        found = YieldPoints.weak(new SoftReference<>(all));
        return all;
    }
}
