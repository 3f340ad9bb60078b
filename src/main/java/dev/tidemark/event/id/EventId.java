package dev.tidemark.event.id;

import org.jspecify.annotations.Nullable;

/**
 * The branded id of an event: {@code EVT} and eleven base62 digits of a 63-bit number.
 *
 * <pre>
 *   62            22 21      12 11        0
 *  +----------------+----------+-----------+
 *  | ms since 2024  |   node   | sequence  |
 *  +----------------+----------+-----------+
 *       41 bits        10 bits    12 bits
 * </pre>
 *
 * The text sorts like the numbers, and the numbers are THE order of a stream. As an entry id in Redis, the number is written
 * {@code <unix ms>-<number & 0x3FFFFF>}; {@link #position()} is that pair.
 *
 * @param number 0 to 2^63 - 1
 */
public record EventId(long number) implements Comparable<EventId> {
    public static final String PREFIX = "EVT";
    /** Length of the text in ASCII bytes. */
    public static final int LENGTH = PREFIX.length() + Base62.DIGITS;
    /** 2024-01-01T00:00:00Z in Unix milliseconds: the first time an id can have. */
    public static final long EPOCH_MS = 1_704_067_200_000L;
    /** The last time an id can have, Unix milliseconds (in the year 2093). */
    public static final long LAST_MS = EPOCH_MS + (1L << 41) - 1;

    public static final int SEQUENCE_BITS = 12;
    public static final int NODE_BITS = 10;
    /** Node and sequence together: the {@code seq} of the entry id. */
    public static final int LOW_BITS = SEQUENCE_BITS + NODE_BITS;

    public static final long LOW_MASK = (1L << LOW_BITS) - 1;

    /** The position of the number 0, which as a cursor stands before all events. So no reader could pass a gap that ends here. */
    public static final Position BEGINNING = new Position(EPOCH_MS, 0);

    public EventId {
        if (number < 0) {
            throw new IllegalArgumentException("an event id's number is not negative: " + number);
        }
    }

    /** True if {@code position} can be written as an event id. */
    public static boolean fits(Position position) {
        return position.ms() >= EPOCH_MS && position.ms() <= LAST_MS && position.seq() <= LOW_MASK;
    }

    /**
     * The id at a position.
     *
     * @throws IllegalArgumentException if the position is outside the range of ids
     */
    public static EventId of(Position position) {
        if (!fits(position)) {
            throw new IllegalArgumentException("no event id can stand at " + position);
        }
        return new EventId(number(position.ms(), position.seq()));
    }

    /** The last position that an event can have before a millisecond. */
    public static Position lastBefore(long ms) {
        return ms <= 0 ? Position.ZERO : new Position(ms - 1, LOW_MASK);
    }

    /** The last position that an event can have below another one: there is none between the two. */
    public static Position lastBelow(Position position) {
        return position.seq() == 0 && position.ms() > 0 ? lastBefore(position.ms()) : position.previous();
    }

    /** The first position that an event can have above another one. A cursor can't hold those between the two. */
    public static Position firstAbove(Position position) {
        return position.seq() < LOW_MASK ? position.next() : new Position(position.ms() + 1, 0);
    }

    static long number(long ms, long seq) {
        return ((ms - EPOCH_MS) << LOW_BITS) | seq;
    }

    /** Parses an id; null if {@code text} isn't one. Checks prefix, length, alphabet and range. */
    public static @Nullable EventId parseOrNull(CharSequence text) {
        if (text.length() != LENGTH || !PREFIX.contentEquals(text.subSequence(0, PREFIX.length()))) {
            return null;
        }
        long number = Base62.parse(text, PREFIX.length());
        return number < 0 ? null : new EventId(number);
    }

    /**
     * Parses the text of an id.
     *
     * @throws Problem {@link Problem.Kind#BAD_REQUEST} naming what an id looks like
     */
    public static EventId parse(CharSequence text) {
        EventId id = parseOrNull(text);
        if (id == null) {
            throw Problem.badRequest("not an event id: '" + Problem.quote(text) + "'; allowed is " + PREFIX
                    + " and 11 digits of 0-9A-Za-z, at most AzL8n0Y58m7");
        }
        return id;
    }

    /** The time in the id, Unix milliseconds. */
    public long ms() {
        return EPOCH_MS + (number >>> LOW_BITS);
    }

    /** Index of the stripe that minted the id. */
    public int node() {
        return (int) ((number >>> SEQUENCE_BITS) & ((1 << NODE_BITS) - 1));
    }

    public Position position() {
        return new Position(ms(), number & LOW_MASK);
    }

    /** Writes the {@link #LENGTH} bytes of the id at a position. */
    public static void write(long ms, long seq, byte[] target, int at) {
        target[at] = 'E';
        target[at + 1] = 'V';
        target[at + 2] = 'T';
        Base62.write(number(ms, seq), target, at + 3);
    }

    @Override
    public int compareTo(EventId other) {
        return Long.compare(number, other.number);
    }

    @Override
    public String toString() {
        return PREFIX + Base62.text(number);
    }

    /** Appends the text, and returns {@code to}. */
    public StringBuilder appendTo(StringBuilder to) {
        return Base62.append(number, to.append(PREFIX));
    }
}
