package dev.tidemark.archive.data;

import dev.tidemark.event.id.Generation;
import dev.tidemark.event.id.Position;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.NavigableSet;
import java.util.TreeSet;

/**
 * Finds the streams that have left a stopped server's archive without a deletion. A start learns of them from Redis,
 * which an offline check can't ask. But each stream that isn't idle has a slot in the {@link AcknowledgedFile}.
 */
public final class VanishedStreams {
    /** A stripe's key lies less than this above its stream's generation. Generations are random, and far apart. */
    private static final long STRIPES_SPAN = 1 << 16;

    private VanishedStreams() {}

    /**
     * The newest acknowledged event of each such stream. Blocking I/O.
     *
     * @param data the data directory
     * @param present the streams of all folders and of the shared queue
     */
    public static Map<Generation, Position> in(Path data, Collection<Generation> present) throws IOException {
        NavigableSet<Long> known = new TreeSet<>();
        present.forEach(stream -> known.add(stream.number()));
        Map<Generation, Position> vanished = new LinkedHashMap<>();
        AcknowledgedFile.read(data.resolve("acknowledged")).forEach((key, entry) -> {
            Long stream = known.floor(key);
            if (stream == null || Long.compareUnsigned(key - stream, STRIPES_SPAN) >= 0) {
                known.add(key);
                vanished.put(new Generation(key), entry);
            } else {
                vanished.computeIfPresent(new Generation(stream), (same, newest) -> Position.max(newest, entry));
            }
        });
        vanished.values().removeIf(Position.ZERO::equals);
        vanished.keySet()
                .removeAll(
                        new DeletedFile(data.resolve("deleted"), Disk.REAL, DeletedFile.KEPT).among(vanished.keySet()));
        return vanished;
    }
}
