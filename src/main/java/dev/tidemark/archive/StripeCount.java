package dev.tidemark.archive;

import dev.tidemark.event.id.OrdinalRange;

/**
 * The ordinals of one stripe that an archive accounts for. They are counted one by one as they are archived, so that
 * their number can be compared with the highest of them. Pruned files still count.
 *
 * @param lastOrdinal the highest one; 0 if there is none
 * @param uncounted ordinals that were archived in an older format, which stored only the highest ordinal
 * @param events archived events
 * @param lost events announced as lost; a loss of unknown number counts as one
 * @param voided ordinals that never had an event: those of refused appends, and the rest of a loss of unknown number
 */
public record StripeCount(long lastOrdinal, long uncounted, long events, long lost, long voided) {
    public static final StripeCount NONE = new StripeCount(0, 0, 0, 0, 0);

    /** Number of ordinals accounted for. */
    public long total() {
        return uncounted + events + lost + voided;
    }

    /** The {@link #total}, but at most the highest ordinal. Two owners of a shard may have given an ordinal twice. */
    public long distinct() {
        return Math.min(total(), lastOrdinal);
    }

    /** The count for an archive of an older format without counts. All its ordinals are assumed to be present. */
    public static StripeCount uncounted(long lastOrdinal) {
        return new StripeCount(lastOrdinal, lastOrdinal, 0, 0, 0);
    }

    /** This count with {@code more} events added, the last of which has {@code ordinal}. */
    public StripeCount events(long more, long ordinal) {
        return new StripeCount(Math.max(lastOrdinal, ordinal), uncounted, events + more, lost, voided);
    }

    /** This count with void or lost ordinals added. */
    public StripeCount missing(OrdinalRange ordinals, boolean areLost) {
        long lostNow = areLost ? ordinals.lostEvents() : 0;
        return new StripeCount(
                Math.max(lastOrdinal, ordinals.last()),
                uncounted,
                events,
                lost + lostNow,
                voided + ordinals.count() - lostNow);
    }
}
