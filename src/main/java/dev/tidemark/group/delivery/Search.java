package dev.tidemark.group.delivery;

import dev.tidemark.event.id.Gap;
import dev.tidemark.group.Take;
import java.util.List;

/**
 * Finds deliverable events in a group with {@code order_key} or {@code due_at}. It moves the group's position past
 * events that must wait for their key or time, and makes them pending, until a take has enough due ones.
 */
interface Search {
    /**
     * Passes events that the read-ahead has buffered. Returns true if the take could use another page.
     *
     * @param gaps receives the gaps that are passed. A take with {@code max} 0 passes none
     */
    boolean advance(ReadAhead readAhead, Take take, List<Gap> gaps);
}
