package dev.tidemark.event.id;

import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * Random identity of one incarnation of a stream. Redis keys, archive path and cursors contain it, so that nothing of a deleted stream is taken for the new
 * stream of the same name.
 *
 * <p>The generation also determines how the stream's events are numbered. Numbers below 2^63 belong to managed streams, whose events have an {@link EventId}.
 * Numbers above belong to adopted streams, whose events keep the ids that Redis assigned.
 *
 * @param number not 0; unsigned, so a negative one is above 2^63
 */
public record Generation(long number) {
    /** Length of the text: base62 digits. */
    public static final int LENGTH = Base62.DIGITS;

    public Generation {
        if (number == 0) {
            throw new IllegalArgumentException("a generation isn't zero");
        }
    }

    /** The generation of a new managed stream. */
    public static Generation random(RandomGenerator random) {
        return new Generation(random.nextLong(1, Long.MAX_VALUE));
    }

    /** The generation of a new adopted stream. */
    public static Generation adopted(RandomGenerator random) {
        return new Generation(Long.MIN_VALUE | random.nextLong());
    }

    /** Parses a generation; null if {@code text} isn't one. */
    public static @Nullable Generation parseOrNull(CharSequence text) {
        long number = text.length() == LENGTH ? Base62.parseUnsigned(text, 0, 0) : 0;
        return number == 0 ? null : new Generation(number);
    }

    /** True if the stream is adopted: other programs write it, and event ids are Redis's own. */
    public boolean isAdopted() {
        return number < 0;
    }

    /** The id of the event at a position, as users see it. */
    public String idText(Position position) {
        return !isAdopted() && EventId.fits(position) ? EventId.of(position).toString() : position.entryId();
    }

    /** The position of an event id, as {@link #idText} writes it; null if {@code text} isn't one. */
    public @Nullable Position idOrNull(String text) {
        if (isAdopted()) {
            return Position.parseOrNull(text);
        }
        EventId id = EventId.parseOrNull(text);
        return id == null ? null : id.position();
    }

    /** A description of the stream's event ids, for messages. */
    public String idForm() {
        return isAdopted()
                ? "an id of Redis, such as 1718000000123-4"
                : EventId.PREFIX + " and 11 digits of 0-9A-Za-z, at most AzL8n0Y58m7";
    }

    /** The highest position below an event that a cursor can name. No event lies between the two. */
    public Position lastBelow(Position id) {
        return isAdopted() && id.seq() == 0 && id.ms() > 0
                ? new Position(id.ms() - 1, Long.MAX_VALUE)
                : EventId.lastBelow(id);
    }

    @Override
    public String toString() {
        byte[] digits = new byte[LENGTH];
        Base62.writeUnsigned(number, digits, 0);
        return new String(digits, java.nio.charset.StandardCharsets.US_ASCII);
    }

    /** Appends the text, and returns {@code to}. */
    public StringBuilder appendTo(StringBuilder to) {
        return Base62.append(number, to);
    }
}
