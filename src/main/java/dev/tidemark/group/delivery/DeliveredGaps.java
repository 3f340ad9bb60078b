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
    private static final int TAKES_MAX = 8;

    /**
     * Maximum number of reports for one ticket. The Redis port skips gaps and takes again with the same ticket, which
     * would otherwise never end.
     */
    private static final int TIMES_MAX = 3;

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
        byTicket.put(ticket, new Reported(List.of(), reported.times));
        return reported.gaps;
    }
}
