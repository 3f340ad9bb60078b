package dev.tidemark.group;

import dev.tidemark.event.id.Generation;
import dev.tidemark.event.id.Position;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The response to a {@link PendingQuery}.
 *
 * @param more true if the limit has left events out
 */
public record PendingPage(Generation generation, List<Event> events, boolean more) {

    /**
     * One pending or dead event.
     *
     * @param consumer the consumer that received the event last
     * @param givenMs time of that delivery, Unix milliseconds
     * @param idleMs time since that delivery; 0 for an event that is waiting, or that hasn't been delivered since it
     *     was scheduled
     * @param dueInMs time until the event is due; 0 if it is, and -1 if it never will be
     * @param reason why the event is dead: the consumer's text, {@code rejected} or {@code max_deliveries}; otherwise
     *     empty
     * @param failure the last reason that came with a release; empty if there was none
     * @param key the beginning of the event's {@code order_key}; null if it has none, or if the key wasn't read
     */
    public record Event(
            Position id,
            State state,
            String consumer,
            long deliveries,
            long givenMs,
            long idleMs,
            long dueInMs,
            String reason,
            String failure,
            @Nullable String key) {
        public Event withKey(@Nullable String text) {
            return new Event(id, state, consumer, deliveries, givenMs, idleMs, dueInMs, reason, failure, text);
        }
    }
}
