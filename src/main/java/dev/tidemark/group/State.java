package dev.tidemark.group;

import java.util.Locale;

/** The state of an event that a group has passed, and that isn't acknowledged. All but the dead ones are pending. */
public enum State {
    /** A consumer works on it. */
    HELD,
    /** It was released, and its delay isn't over. */
    DELAYED,
    /** The next take gets it. */
    DUE,
    DEAD,
    /** In a group with {@code order_key}: it has never been delivered. */
    WAITING,
    /** It waits for the time of {@code due_at} or of a postponement, and then for a place in {@code max_pending}. */
    SCHEDULED;

    public String text() {
        return name().toLowerCase(Locale.ROOT);
    }
}
