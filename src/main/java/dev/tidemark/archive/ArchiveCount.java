package dev.tidemark.archive;

import dev.tidemark.event.id.Position;
import java.util.Map;

/**
 * The verified end of an archive, and the counts up to there.
 *
 * @param watermark W, the id of the newest event that is known to be intact and fsynced; {@link Position#ZERO} if there
 *     is none
 * @param stripes the counts by the stripe's index. A stripe with nothing to count has no entry, so use {@link #of}
 * @param missing number of archived events whose files were lost rather than pruned, as found when the archive was
 *     opened
 */
public record ArchiveCount(Position watermark, Map<Integer, StripeCount> stripes, long missing) {
    public ArchiveCount {
        stripes = Map.copyOf(stripes);
    }

    public StripeCount of(int stripe) {
        return stripes.getOrDefault(stripe, StripeCount.NONE);
    }

    /** Number of events that are recorded as lost, of all stripes. */
    public long lost() {
        return stripes.values().stream().mapToLong(StripeCount::lost).sum();
    }

    public long lastOrdinal(int stripe) {
        return of(stripe).lastOrdinal();
    }
}
