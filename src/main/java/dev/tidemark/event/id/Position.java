package dev.tidemark.event.id;

import org.jspecify.annotations.Nullable;

/**
 * A position in a stream: Unix milliseconds and a sequence within them, ordered by both.
 *
 * <p>For an event that Tidemark minted, the position says the same as its {@link EventId}: {@code ms} is the id's time and {@code seq} the lower 22 bits (node
 * and sequence) of its number.
 *
 * <p>The numbers of a Redis entry id have 64 bits, these ones 63. Writers who need an end use Redis's greatest number, so its last 65,536 numbers stand here
 * for 2^63 more than they are. The numbers between {@link #PLAIN_MAX} and these can't be held.
 *
 * @param ms Unix milliseconds, not negative
 * @param seq sequence within the millisecond, not negative
 */
public record Position(long ms, long seq) implements Comparable<Position> {
    /** The greatest number that stands for itself. */
    public static final long PLAIN_MAX = Long.MAX_VALUE - (1 << 16);

    /** The position below every event. */
    public static final Position ZERO = new Position(0, 0);
    /** The position at or above every event. */
    public static final Position MAX = new Position(Long.MAX_VALUE, Long.MAX_VALUE);

    public Position {
        if (ms < 0 || seq < 0) {
            throw new IllegalArgumentException("a position has no negative parts: " + ms + "-" + seq);
        }
    }

    /** The highest position of the millisecond before {@code ms}: everything at or after {@code ms} is above it. */
    public static Position before(long ms) {
        return ms <= 0 ? ZERO : new Position(ms - 1, Long.MAX_VALUE);
    }

    /**
     * Parses a Redis entry id, {@code ms-seq}. A number that a position can't hold becomes {@link #PLAIN_MAX}.
     *
     * @throws IllegalArgumentException if {@code entryId} isn't one
     */
    public static Position ofEntryId(String entryId) {
        int dash = entryId.indexOf('-');
        if (dash < 1) {
            throw new IllegalArgumentException("not an entry id (ms-seq): " + entryId);
        }
        return new Position(
                held(Long.parseUnsignedLong(entryId, 0, dash, 10)),
                held(Long.parseUnsignedLong(entryId, dash + 1, entryId.length(), 10)));
    }

    /** Parses an entry id as users write it: decimal digits, with or without a sequence; null if {@code text} isn't one. */
    public static @Nullable Position parseOrNull(String text) {
        int dash = text.indexOf('-');
        try {
            boolean digits = text.chars().allMatch(c -> c == '-' || (c >= '0' && c <= '9'));
            return digits ? ofEntryId(dash < 0 ? text + "-0" : text) : null;
        } catch (IllegalArgumentException noNumber) {
            return null;
        }
    }

    /**
     * The number that stands for one of Redis's in a position.
     *
     * @param redis unsigned
     */
    public static long held(long redis) {
        if (redis >= 0) {
            return Math.min(redis, PLAIN_MAX);
        }
        return Math.max(redis & Long.MAX_VALUE, PLAIN_MAX);
    }

    private static String text(long held) {
        return Long.toUnsignedString(held > PLAIN_MAX ? held | Long.MIN_VALUE : held);
    }

    public static int compare(long leftMs, long leftSeq, long rightMs, long rightSeq) {
        int byMs = Long.compare(leftMs, rightMs);
        return byMs != 0 ? byMs : Long.compare(leftSeq, rightSeq);
    }

    @Override
    public int compareTo(Position other) {
        return compare(ms, seq, other.ms, other.seq);
    }

    public boolean isAfter(Position other) {
        return compareTo(other) > 0;
    }

    public boolean isBefore(Position other) {
        return compareTo(other) < 0;
    }

    /** True if the first part has the 13 digits of a time in Unix milliseconds. Writers of adopted streams may use other numbers. */
    public boolean hasTime() {
        return ms >= 1_000_000_000_000L && ms <= 9_999_999_999_999L;
    }

    /** The smallest position above this one; {@link #MAX} has none and stays. */
    public Position next() {
        if (seq < Long.MAX_VALUE) {
            return new Position(ms, seq + 1);
        }
        return ms < Long.MAX_VALUE ? new Position(ms + 1, 0) : this;
    }

    /** The greatest position below this one; {@link #ZERO} has none and stays. */
    public Position previous() {
        if (seq > 0) {
            return new Position(ms, seq - 1);
        }
        return before(ms);
    }

    public static Position max(Position left, Position right) {
        return left.compareTo(right) >= 0 ? left : right;
    }

    public static Position min(Position left, Position right) {
        return left.compareTo(right) <= 0 ? left : right;
    }

    /** The entry id as Redis writes it: {@code ms-seq}. */
    public String entryId() {
        return text(ms) + "-" + text(seq);
    }

    @Override
    public String toString() {
        return entryId();
    }
}
