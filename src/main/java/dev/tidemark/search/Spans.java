package dev.tidemark.search;

import dev.tidemark.event.id.Position;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;

/** Ranges of positions, in rising order and without overlap. Too many are joined, so they may cover more than was added. Immutable. */
record Spans(List<Span> all) {
    static final Spans NONE = new Spans(List.of());
    static final int MAX = 4_096;

    /** Heap for each range. */
    static final int SPAN_BYTES = 96;

    /** Both ends are inclusive. */
    record Span(Position first, Position last) {}

    /** These ranges, and then some later ones. */
    Spans and(Spans later) {
        if (all.isEmpty() && later.all.isEmpty()) {
            return NONE;
        }
        List<Span> both = new ArrayList<>(all);
        both.addAll(later.all);
        while (both.size() > MAX) {
            List<Span> fewer = new ArrayList<>();
            for (int i = 0; i < both.size(); i += 2) {
                fewer.add(new Span(both.get(i).first, both.get(Math.min(i + 1, both.size() - 1)).last));
            }
            both = fewer;
        }
        return new Spans(both);
    }

    /** True if a range has a position between two others, both inclusive. */
    boolean meet(Position first, Position last) {
        if (all.isEmpty()) {
            return false;
        }
        int found = Collections.binarySearch(all, new Span(first, first), Comparator.comparing(Span::last));
        int next = found < 0 ? -found - 1 : found;
        return next < all.size() && !all.get(next).first.isAfter(last);
    }
}
