package dev.tidemark.archive.store;

import dev.tidemark.event.id.Gap;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/** The damaged places that reads have met in one archive, until they are mended. Any thread. */
final class Holes {
    private static final int REMEMBERED_MAX = 16;

    private final List<Gap> holes = new ArrayList<>();
    private boolean hasNew;

    /** Notes a place, unless it touches a known one. If there are too many, the oldest is forgotten: the live log has the newest events. */
    synchronized void met(Gap damaged) {
        if (holes.stream()
                .anyMatch(known ->
                        !known.to().isBefore(damaged.from()) && !known.from().isAfter(damaged.to()))) {
            return;
        }
        holes.add(damaged);
        holes.sort(Comparator.comparing(Gap::from));
        boolean isForgotten = holes.size() > REMEMBERED_MAX && holes.remove(0).equals(damaged);
        hasNew |= !isForgotten;
    }

    synchronized boolean hasNew() {
        return hasNew;
    }

    /** All places in rising order, if one is new since the last call; else none. */
    synchronized List<Gap> take() {
        List<Gap> taken = hasNew ? List.copyOf(holes) : List.of();
        hasNew = false;
        return taken;
    }

    synchronized void forget() {
        holes.clear();
    }
}
