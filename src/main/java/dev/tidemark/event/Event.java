package dev.tidemark.event;

import dev.tidemark.event.chunk.Chunk;
import dev.tidemark.event.id.OrdinalRange;
import dev.tidemark.event.id.Position;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * One event of one stripe, with everything that is stored about it. Code that handles many events uses {@link Chunk}.
 *
 * @param id position of the event id
 * @param entry position of the entry id; at or above {@code id}
 * @param ordinal number of the event in its stripe, from 1
 * @param time claimed time in Unix milliseconds, or {@link #NO_TIME}
 * @param late true if the claimed time was at or below the frontier
 * @param type content type, as {@link ContentType#normalize} returns it, followed by any {@link Headers}
 * @param extras producer fields and voided ordinals, if there are any
 * @param payload the bytes as they came in; not copied, so nobody may change them
 */
@SuppressWarnings("ArrayRecordComponent") // nobody compares events
public record Event(
        Position id,
        Position entry,
        long ordinal,
        long time,
        boolean late,
        String type,
        @Nullable EventExtras extras,
        byte[] payload) {
    /** Stands for "no claimed time". */
    public static final long NO_TIME = Long.MIN_VALUE;

    /** Bytes of payload and {@link Headers}, which count for limits and budgets. */
    public int bytes() {
        return payload.length + Headers.bytes(type);
    }

    public boolean hasTime() {
        return time != NO_TIME;
    }

    /** Ordinals of refused appends that this event carries; see {@link EventExtras}. */
    public List<OrdinalRange> voided() {
        return extras == null ? List.of() : extras.voided();
    }

    /** See {@link EventExtras}. */
    public @Nullable String sequence() {
        return extras == null ? null : extras.sequence();
    }

    @Override
    public String toString() {
        return "event " + id + " #" + ordinal + ", " + payload.length + " bytes of " + Headers.strip(type);
    }
}
