package dev.tidemark.group.delivery;

import dev.tidemark.event.id.Gap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** The gaps of a group's last takes that had any. No client has seen those of a take that is withdrawn or repeated. One event loop. */
final class ToldGaps {
    private static final int TAKES_MAX = 8;

    /** The Redis port passes over gaps, and takes again with the same ticket. That must come to an end. */
    private static final int TIMES_MAX = 3;

    private record Told(List<Gap> gaps, int times) {}

    private final Map<Long, Told> byTicket = new LinkedHashMap<>();

    void add(long ticket, List<Gap> gaps) {
        if (!gaps.isEmpty()) {
            byTicket.merge(ticket, new Told(gaps, 1), (before, now) -> new Told(gaps, before.times + 1));
        }
        if (byTicket.size() > TAKES_MAX) {
            byTicket.remove(byTicket.keySet().iterator().next());
        }
    }

    boolean has(long ticket) {
        return byTicket.containsKey(ticket);
    }

    /** Removes the gaps that must be told again. */
    List<Gap> withdraw(long ticket) {
        Told told = byTicket.get(ticket);
        if (told == null || told.times >= TIMES_MAX) {
            return List.of();
        }
        byTicket.put(ticket, new Told(List.of(), told.times));
        return told.gaps;
    }
}
