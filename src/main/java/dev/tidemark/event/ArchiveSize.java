package dev.tidemark.event;

import dev.tidemark.event.id.Position;
import java.util.ArrayList;
import java.util.List;

/**
 * The size of an archive's files, or of its segments in the tier.
 *
 * @param bytes of all of them
 * @param oldest the first ones that retention would remove, in rising order; never the newest one
 */
public record ArchiveSize(long bytes, List<Piece> oldest) {
    public ArchiveSize {
        oldest = List.copyOf(oldest);
    }

    /**
     * A file or a segment.
     *
     * @param through id of its last event
     */
    public record Piece(Position through, long bytes) {}

    /** Names as many of the removable pieces as it takes to free {@code wantedBytes}. */
    public static ArchiveSize of(long bytes, List<Piece> removable, long wantedBytes) {
        List<Piece> oldest = new ArrayList<>();
        for (long sum = 0; sum < wantedBytes && oldest.size() < removable.size(); ) {
            Piece next = removable.get(oldest.size());
            oldest.add(next);
            sum += next.bytes();
        }
        return new ArchiveSize(bytes, oldest);
    }
}
