package dev.tidemark.archive.store;

import dev.tidemark.event.id.Gap;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/** The damaged ranges that reads have found in one archive, kept until the fold repairs them. Any thread. */
final class Holes {
    private static final int REMEMBERED_MAX = 16;

    private final List<Gap> holes = new ArrayList<>();
    private boolean hasNew;

    /**
     * Records a range, unless it touches a known one. If there are too many, the oldest is dropped, because the live
     * log can only supply the newest events.
     */
    synchronized void add(Gap damaged) {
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

    /** Returns all ranges in ascending order if one was added since the last call, and otherwise none. */
    synchronized List<Gap> take() {
        List<Gap> taken = hasNew ? List.copyOf(holes) : List.of();
        hasNew = false;
        return taken;
    }

    synchronized void forget() {
        holes.clear();
    }
}
