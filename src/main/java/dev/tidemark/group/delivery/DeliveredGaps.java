package dev.tidemark.group.delivery;

import dev.tidemark.event.id.Gap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Remembers the gaps in the responses to a group's recent takes. If such a take is withdrawn or repeated, no client has
 * seen its gaps, so they are reported again. One event loop.
 */
final class DeliveredGaps {
    /** Number of takes that are remembered. The oldest is forgotten first. */
    private static final int TAKES_MAX = 8;

    /**
     * Maximum number of responses with gaps for one ticket, after which a withdrawal brings no gaps back. With {@code
     * resp.on_gap: continue}, the Redis port skips gaps, and then takes again with the same ticket. That looks like a repeated take, so without this
     * limit the port would get the same gap for ever.
     */
    private static final int TIMES_MAX = 3;

    /** The gaps in the last response for a ticket, and the number of responses with gaps that the ticket has had. */
    private record Reported(List<Gap> gaps, int times) {}

    private final Map<Long, Reported> byTicket = new LinkedHashMap<>();

    void add(long ticket, List<Gap> gaps) {
        if (!gaps.isEmpty()) {
            byTicket.merge(ticket, new Reported(gaps, 1), (before, now) -> new Reported(gaps, before.times + 1));
        }
        if (byTicket.size() > TAKES_MAX) {
            byTicket.remove(byTicket.keySet().iterator().next());
        }
    }

    boolean has(long ticket) {
        return byTicket.containsKey(ticket);
    }

    /** Removes and returns the gaps of a withdrawn take that must be reported again. */
    List<Gap> withdraw(long ticket) {
        Reported reported = byTicket.get(ticket);
        if (reported == null || reported.times >= TIMES_MAX) {
            return List.of();
        }
        // Keep the entry without its gaps, so that the count of responses goes on.
        byTicket.put(ticket, new Reported(List.of(), reported.times));
        return reported.gaps;
    }
}
