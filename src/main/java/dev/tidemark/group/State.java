package dev.tidemark.group;

import java.util.Locale;

/** The state of an event that a group has passed, and that isn't acknowledged. All but the dead ones are pending. */
public enum State {
    /** A consumer has received the event, and works on it. */
    HELD,
    /** The event was released, and its delay isn't over. */
    DELAYED,
    /** The next take gets the event. */
    DUE,
    /** The event is a dead letter, which the group no longer delivers. */
    DEAD,
    /**
     * In a group with {@code order_key}: the event has never been delivered, and may have to wait for earlier ones of
     * its key.
     */
    WAITING,
    /**
     * The event waits for the time of {@code due_at} or of a postponement, and then for room in {@code max_pending}.
     */
    SCHEDULED;

    public String text() {
        return name().toLowerCase(Locale.ROOT);
    }
}
