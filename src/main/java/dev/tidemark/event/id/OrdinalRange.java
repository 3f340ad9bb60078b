package dev.tidemark.event.id;

/**
 * A run of ordinals of one stripe.
 *
 * @param first from 1
 * @param last inclusive
 */
public record OrdinalRange(long first, long last) {
    private static final int BLOCK_BITS = 32;

    public OrdinalRange {
        if (first < 1 || last < first) {
            throw new IllegalArgumentException("not a range of ordinals: " + first + "-" + last);
        }
    }

    /**
     * The ordinals up to {@code last} that stand for a number of lost events.
     *
     * @param events 0 if the number is unknown; see {@link #isCounted}
     */
    public static OrdinalRange lostThrough(long last, long events) {
        long blockStart = (last + 1) >>> BLOCK_BITS << BLOCK_BITS;
        return new OrdinalRange(Math.max(1, events == 0 ? blockStart - 1 : last - events + 1), last);
    }

    public long count() {
        return last - first + 1;
    }

    public boolean contains(long ordinal) {
        return first <= ordinal && ordinal <= last;
    }

    /**
     * True if these ordinals, when lost, show the exact number of lost events. If the number is unknown, as can happen in adopted streams, the next event has
     * an ordinal in another block of 2^32. Such a range stands for at least one event.
     */
    public boolean isCounted() {
        return (first - 1) >>> BLOCK_BITS == (last + 1) >>> BLOCK_BITS;
    }

    /** Number of events that these ordinals stand for if they are lost; 1 if the number is unknown. */
    public long lostEvents() {
        return isCounted() ? count() : 1;
    }

    @Override
    public String toString() {
        return first + "-" + last;
    }
}
