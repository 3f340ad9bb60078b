package dev.tidemark.read;

import dev.tidemark.event.id.Generation;
import java.util.List;

/**
 * The result of an audit, which checks that every event ever appended to one generation of a stream is accounted for.
 *
 * @param generation the audited generation
 * @param checkedMs time of the audit, Unix milliseconds
 * @param stripes the results of all stripes, in their order
 * @param archiveMissing number of events whose archive files were removed by another program
 */
public record StreamAudit(Generation generation, long checkedMs, List<Stripe> stripes, long archiveMissing) {
    public StreamAudit {
        stripes = List.copyOf(stripes);
    }

    /**
     * The result for one stripe. Without mismatches, {@code appended} = {@code archived + live + lost + voided +
     * pending}.
     *
     * @param appended the last ordinal that the keeper acknowledged
     * @param archived events counted by the archive, pruned ones included
     * @param live events above the watermark W, counted in Redis, and those that only memory still has
     * @param lost events that the archive has recorded as lost, and entries that an adopted stream missed since W
     * @param voided ordinals of refused appends, counted by the archive up to W, and by keeper and entries above W
     * @param pending ordinals of a known loss that the archive hasn't recorded yet
     * @param mismatches ordinals that are not accounted for, or are counted more than once
     */
    public record Stripe(
            long appended, long archived, long live, long lost, long voided, long pending, long mismatches) {}

    /** Number of mismatches; must be 0. */
    public long mismatches() {
        return archiveMissing + stripes.stream().mapToLong(Stripe::mismatches).sum();
    }
}
