package dev.tidemark.group.journal;

import dev.tidemark.event.id.Position;
import dev.tidemark.group.GroupSettings;
import dev.tidemark.group.Tally;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A change to a group, as the journal stores it. Each change holds a result, so a replay needs no events and makes no
 * decisions.
 */
public sealed interface Change {

    /** Creates the group, or replaces its settings. */
    record Define(GroupSettings settings) implements Change {}

    /** Deletes the group. */
    record Drop() implements Change {}

    /**
     * Sets the group's position.
     *
     * @param from the previous position, by which a replay notices lost records; null for the first position of a group
     *     or a snapshot
     * @param ordinal the ordinal of the last event at or below the position; -1 if it isn't known
     * @param reset true until a take has reported that the adopted key was recreated
     */
    record SetPosition(@Nullable Position from, Position position, long ordinal, boolean reset) implements Change {}

    /** Replaces the list of gaps that the group's position lies inside. */
    record SetKnownGaps(List<KnownGap> gaps) implements Change {}

    /** Replaces the group's tally. */
    record Count(Tally tally) implements Change {}

    /**
     * Makes events pending or dead, whatever they were before.
     *
     * @param keys one for each id in a group with {@code order_key}; otherwise none. Every such change repeats them,
     *     because earlier records may be lost
     * @param times the due time of each id, Unix milliseconds; none if the events were never scheduled. Repeated like
     *     the keys
     */
    record SetState(DeliveryState state, List<Position> ids, List<Long> keys, List<Long> times) implements Change {
        public SetState(DeliveryState state, List<Position> ids, List<Long> keys) {
            this(state, ids, keys, List.of());
        }

        public SetState {
            if (!keys.isEmpty() && keys.size() != ids.size()) {
                throw new IllegalArgumentException("keys and ids differ in number");
            }
            if (!times.isEmpty() && times.size() != ids.size()) {
                throw new IllegalArgumentException("times and ids differ in number");
            }
        }
    }

    /** Removes pending or dead events, as after an acknowledgement. */
    record Forget(List<Position> ids) implements Change {}

    /** Adds a consumer. */
    record Join(String consumer) implements Change {}

    /** Removes a consumer that has no pending events. */
    record Leave(String consumer) implements Change {}
}
