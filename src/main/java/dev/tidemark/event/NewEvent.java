package dev.tidemark.event;

import dev.tidemark.event.id.EventId;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * An event on its way in, before it has an id.
 *
 * @param payload bytes as they came; not copied, so nobody may change them
 * @param type content type, as {@link ContentType#normalize} returns it, followed by any {@link Headers}
 * @param time claimed time in Unix milliseconds, or {@link Event#NO_TIME}
 * @param importId the event's own id if an import keeps that, else null
 * @param line physical line in the request's body, from 1
 * @param rescueLate true to store a late event even if the stream refuses late events
 * @param key null unless the envelope has one
 */
@SuppressWarnings("ArrayRecordComponent") // nobody compares events
public record NewEvent(
        byte[] payload,
        String type,
        long time,
        @Nullable EventId importId,
        int line,
        boolean rescueLate,
        @Nullable EventKey key) {

    public NewEvent(byte[] payload, String type, long time, @Nullable EventId importId, int line, boolean rescueLate) {
        this(payload, type, time, importId, line, rescueLate, null);
    }

    public NewEvent(byte[] payload, String type, long time, @Nullable EventId importId) {
        this(payload, type, time, importId, 1, false);
    }

    /** Bytes of payload and {@link Headers}, which count for limits and budgets. */
    public int bytes() {
        return payload.length + Headers.bytes(type);
    }

    public static long bytes(List<NewEvent> events) {
        long bytes = 0;
        for (int i = 0; i < events.size(); i++) {
            bytes += events.get(i).bytes();
        }
        return bytes;
    }

    public NewEvent rescuedIfLate() {
        return new NewEvent(payload, type, time, importId, line, true, key);
    }

    public NewEvent withKey(EventKey given) {
        return new NewEvent(payload, type, time, importId, line, rescueLate, given);
    }

    /** The first event that has a key; null if none has. */
    public static @Nullable NewEvent firstKeyed(List<NewEvent> events) {
        for (int i = 0; i < events.size(); i++) {
            if (events.get(i).key != null) {
                return events.get(i);
            }
        }
        return null;
    }

    /** An event with a JSON payload and nothing else. */
    public static NewEvent json(byte[] payload) {
        return new NewEvent(payload, ContentType.JSON, Event.NO_TIME, null);
    }
}
