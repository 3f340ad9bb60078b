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
     * The result for one stripe. Each ordinal up to the last acknowledged one should be in exactly one of five counts.
     * So without mismatches, {@code appended} = {@code archived + live + lost + voided + pending}.
     *
     * @param appended the last ordinal that the keeper acknowledged, which is also the number of ordinals to account
     *     for
     * @param archived number of events that were ever archived, including those whose files are pruned by now
     * @param live number of events that aren't archived yet: the entries above the watermark W in Redis, and the events
     *     that only memory still has
     * @param lost number of events that the archive has recorded as lost. For an adopted stream, it includes the
     *     entries above W that vanished from Redis unread
     * @param voided number of ordinals without an event, because their appends were refused. Up to W, the archive has
     *     counted them. Above W, the keeper remembers them, or a later entry in Redis lists them
     * @param pending number of ordinals in a known loss that the archive hasn't recorded yet. They count as
     *     {@code lost} once it has. The word has nothing to do with a group's pending events
     * @param mismatches number of ordinals that are not accounted for, or are counted more than once
     */
    public record Stripe(
            long appended, long archived, long live, long lost, long voided, long pending, long mismatches) {}

    /** Number of mismatches; must be 0. */
    public long mismatches() {
        return archiveMissing + stripes.stream().mapToLong(Stripe::mismatches).sum();
    }
}
