package dev.tidemark.cli.history;

import dev.tidemark.client.wire.JsonFields;
import dev.tidemark.event.id.EventId;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The gap of an export that an import has read, and has yet to store. No event can be imported into a stored gap. So
 * the gap waits for the first event after its end, and the events that survived inside it go first. Gaps with no such
 * event between them are joined. Not thread-safe.
 */
public final class ExportedGap {
    /** The number of the gap's first line; 0 if no gap waits. */
    private long line;

    private @Nullable EventId from;
    /** Null if the copy has other ids than the export. */
    private @Nullable EventId to;

    /** The last envelope that was sent. It is parsed only if a gap follows. */
    private byte @Nullable [] lastSent;

    /** The number of the line that named the gap; 0 if no gap waits. */
    public long line() {
        return line;
    }

    /** Takes a line for which {@link ExportNotes#isGap} holds. */
    public void add(long number, byte[] gapLine) {
        byte[] gap = member(gapLine);
        EventId end = id(gap, "to");
        EventId start = end == null ? id(lastSent, "id") : higher(id(gap, "from"), new EventId(0));
        if (line == 0) {
            line = number;
            from = start;
        } else if (start != null && from != null && start.compareTo(from) < 0) {
            from = start;
        }
        to = higher(to, end);
    }

    /** Notes an envelope that the stream has already. An earlier run has stored the gap before such an event. */
    public void skipped(byte[] envelope) {
        EventId id = line == 0 ? null : id(envelope, "id");
        if (id == null || to == null || id.compareTo(to) > 0) {
            clear();
        }
    }

    /** Notes an envelope that is about to be sent. Returns the query of a gap that must be stored before it, or null. */
    public @Nullable Map<String, String> before(byte[] envelope) {
        Map<String, String> due = line == 0 ? null : dueBefore(id(envelope, "id"));
        lastSent = envelope;
        return due;
    }

    private @Nullable Map<String, String> dueBefore(@Nullable EventId next) {
        if (next == null) {
            return Map.of();
        }
        EventId last = id(lastSent, "id");
        // A gap needs at least one free id between two events.
        boolean hasRoom = next.number() - 1 > (last == null ? 0 : last.number());
        if (!hasRoom || (to != null && next.compareTo(to) <= 0)) {
            return null;
        }
        return query(to == null ? new EventId(next.number() - 1) : higher(to, last));
    }

    /** The query of a gap that ends the input; null if there is none. */
    public @Nullable Map<String, String> atEnd() {
        return line == 0 ? null : query(to == null ? null : higher(to, id(lastSent, "id")));
    }

    /** Forgets the gap, because it is stored. */
    public void clear() {
        line = 0;
        from = null;
        to = null;
    }

    private Map<String, String> query(@Nullable EventId end) {
        Map<String, String> query = new TreeMap<>();
        if (from != null) {
            query.put("from", from.toString());
        }
        if (end != null) {
            query.put("to", end.toString());
        }
        return query;
    }

    private static @Nullable EventId higher(@Nullable EventId one, @Nullable EventId other) {
        return one == null || (other != null && other.compareTo(one) > 0) ? other : one;
    }

    private static byte @Nullable [] member(byte[] gapLine) {
        try {
            return JsonFields.of(gapLine).raw("gap");
        } catch (JsonFields.Malformed cutShort) {
            return null;
        }
    }

    /** An id in a JSON object; null if it has none, or one of Redis. */
    private static @Nullable EventId id(byte @Nullable [] json, String name) {
        try {
            return json == null ? null : EventId.parseOrNull(JsonFields.of(json).text(name, ""));
        } catch (JsonFields.Malformed noEnvelope) {
            return null;
        }
    }
}
