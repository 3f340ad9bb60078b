package dev.tidemark.group.delivery;

import dev.tidemark.event.id.Gap;
import dev.tidemark.group.Take;
import java.util.List;

/** Moves a group's position past events that must wait, until a take has enough due ones. */
interface Search {
    /**
     * Passes events that the feed has read. Returns true if the take could use another page.
     *
     * @param gaps receives the gaps that are passed. A take with {@code max} 0 passes none
     */
    boolean advance(ReadAhead readAhead, Take take, List<Gap> gaps);
}
