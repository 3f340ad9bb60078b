package dev.tidemark.event.id;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * An opaque position token: a reader's position in one generation of a stream. Resuming after it is exclusive.
 *
 * <pre>
 *  text   1 GGGGGGGGGGG PPPPPPPPPPP                    23 ASCII characters, safe in a URL
 *         2 GGGGGGGGGGG PPPPPPPPPPP EEEEEEEEEEE …      and 11 more for each stripe
 *         |      |           |           `-- arrival floor of a stripe: an entry id's number, base62
 *         |      |           `-- event id's number, base62
 *         |      `-- generation, base62
 *         `-- form of the token: 1 = final order, 2 = with arrival floors
 *         3 GGGGGGGGGGG MMMMMMMMMMM SSSSSSSSSSS        in adopted streams: both parts of the Redis id, base62
 * </pre>
 *
 * The start of a stream ({@link Position#ZERO}) is written as number 0.
 *
 * @param generation incarnation of the stream
 * @param position the reader has got everything at or below this; never above the frontier
 * @param floors arrival floor of each stripe, for a reader that gets provisional events: events with an entry id at or below the floor have been delivered too;
 *     empty if order is final
 */
public record Cursor(Generation generation, Position position, List<Position> floors) {
    /** Length of the text in managed streams where order is final, in ASCII bytes. */
    public static final int LENGTH = 1 + 2 * Base62.DIGITS;

    /** Bytes that each floor adds. */
    public static final int FLOOR_LENGTH = Base62.DIGITS;

    private static final char FORM_FINAL = '1';
    private static final char FORM_FLOORS = '2';
    private static final char FORM_ADOPTED = '3';

    public Cursor {
        floors = List.copyOf(floors);
    }

    /** A cursor where order is final. */
    public Cursor(Generation generation, Position position) {
        this(generation, position, List.of());
    }

    /** Parses a cursor; null if {@code text} isn't one. */
    public static @Nullable Cursor parseOrNull(CharSequence text) {
        if (text.length() > 0 && text.charAt(0) == FORM_ADOPTED) {
            return parseAdopted(text);
        }
        int floors = (text.length() - LENGTH) / Base62.DIGITS;
        if (text.length() < LENGTH
                || text.length() != LENGTH + floors * Base62.DIGITS
                || text.charAt(0) != (floors == 0 ? FORM_FINAL : FORM_FLOORS)) {
            return null;
        }
        long generation = Base62.parse(text, 1);
        if (generation <= 0) {
            return null;
        }
        List<Position> positions = new ArrayList<>();
        for (int at = 1 + Base62.DIGITS; at < text.length(); at += Base62.DIGITS) {
            long number = Base62.parse(text, at);
            if (number < 0) {
                return null;
            }
            positions.add(number == 0 ? Position.ZERO : new EventId(number).position());
        }
        return new Cursor(new Generation(generation), positions.get(0), positions.subList(1, positions.size()));
    }

    /**
     * The text of a cursor with its position alone; any other text stays as it is. As the end of a range, floors reach beyond events that
     * the reader hasn't got. That only repeats events in a read, but an erasure would destroy them.
     */
    public static String withoutFloors(String text) {
        Cursor cursor = parseOrNull(text);
        return cursor == null ? text : new Cursor(cursor.generation, cursor.position).toString();
    }

    private static @Nullable Cursor parseAdopted(CharSequence text) {
        long generation = Base62.parseUnsigned(text, 1, 0);
        long ms = Base62.parse(text, 1 + Base62.DIGITS);
        long seq = Base62.parse(text, 1 + 2 * Base62.DIGITS);
        return text.length() != LENGTH + Base62.DIGITS || generation >= 0 || ms < 0 || seq < 0
                ? null
                : new Cursor(new Generation(generation), new Position(ms, seq));
    }

    /** Length of the text where order is final, in ASCII bytes. */
    public static int lengthIn(Generation generation) {
        return generation.isAdopted() ? LENGTH + Base62.DIGITS : LENGTH;
    }

    /** Writes the {@link #lengthIn} bytes of a cursor where order is final. */
    public static void write(Generation generation, long ms, long seq, byte[] target, int at) {
        Base62.writeUnsigned(generation.number(), target, at + 1);
        if (generation.isAdopted()) {
            target[at] = FORM_ADOPTED;
            Base62.write(ms, target, at + 1 + Base62.DIGITS);
            Base62.write(seq, target, at + 1 + 2 * Base62.DIGITS);
        } else {
            target[at] = FORM_FINAL;
            Base62.write(clampedNumber(ms, seq), target, at + 1 + Base62.DIGITS);
        }
    }

    private static long clampedNumber(long ms, long seq) {
        if (ms < EventId.EPOCH_MS) {
            return 0;
        }
        return ms > EventId.LAST_MS ? Long.MAX_VALUE : EventId.number(ms, Math.min(seq, EventId.LOW_MASK));
    }

    /** The text as ASCII bytes. */
    public byte[] bytes() {
        byte[] text = new byte[lengthIn(generation) + floors.size() * Base62.DIGITS];
        write(generation, position.ms(), position.seq(), text, 0);
        if (!floors.isEmpty()) {
            text[0] = FORM_FLOORS;
        }
        int at = LENGTH;
        for (Position floor : floors) {
            Base62.write(clampedNumber(floor.ms(), floor.seq()), text, at);
            at += Base62.DIGITS;
        }
        return text;
    }

    @Override
    public String toString() {
        return new String(bytes(), StandardCharsets.US_ASCII);
    }
}
