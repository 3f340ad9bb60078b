package dev.tidemark.group.journal;

import dev.tidemark.event.id.Position;
import dev.tidemark.group.GroupSettings;
import dev.tidemark.group.Tally;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** A change to a group, as the journal has it. Each tells a result, so a replay needs no events and takes no decisions. */
public sealed interface Change {

    /** Creates the group, or replaces its settings. */
    record Define(GroupSettings settings) implements Change {}

    record Drop() implements Change {}

    /**
     * Sets the position.
     *
     * @param from the position before, by which a replay notices lost records; null for the first one of a group or a snapshot
     * @param ordinal that of the last event at or below the position; -1 if it isn't known
     * @param reset true until a take has told that the adopted key was written anew
     */
    record Place(@Nullable Position from, Position position, long ordinal, boolean reset) implements Change {}

    /** Replaces the gaps that the group is within. */
    record Know(List<KnownGap> gaps) implements Change {}

    record Count(Tally tally) implements Change {}

    /**
     * Makes events pending or dead, whatever they were before.
     *
     * @param keys one for each id in a group with {@code order_key}, else none. Every hold repeats them, because earlier records may be lost
     * @param times the due time of each id, Unix milliseconds; none if the events were never scheduled. Repeated like the keys
     */
    record Hold(Mark mark, List<Position> ids, List<Long> keys, List<Long> times) implements Change {
        public Hold(Mark mark, List<Position> ids, List<Long> keys) {
            this(mark, ids, keys, List.of());
        }

        public Hold {
            if (!keys.isEmpty() && keys.size() != ids.size()) {
                throw new IllegalArgumentException("keys and ids differ in number");
            }
            if (!times.isEmpty() && times.size() != ids.size()) {
                throw new IllegalArgumentException("times and ids differ in number");
            }
        }
    }

    record Forget(List<Position> ids) implements Change {}

    record Join(String consumer) implements Change {}

    /** Removes a consumer that has no pending events. */
    record Leave(String consumer) implements Change {}
}
