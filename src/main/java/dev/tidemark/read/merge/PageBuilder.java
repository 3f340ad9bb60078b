package dev.tidemark.read.merge;

import dev.tidemark.event.chunk.Slice;
import dev.tidemark.event.id.Gap;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;

/** Collects the events and gaps of one page from several sources, and tracks the room that is left. */
final class PageBuilder {
    private final List<Slice> events = new ArrayList<>();
    private final List<Gap> gaps = new ArrayList<>();
    private int eventsRoom;
    private long bytesRoom;

    /**
     * @param eventsMax the maximum number of events of the page
     * @param bytesMax the page is full after the event that reaches this many bytes of JSON
     */
    PageBuilder(int eventsMax, long bytesMax) {
        eventsRoom = eventsMax;
        bytesRoom = bytesMax;
    }

    boolean isEmpty() {
        return events.isEmpty() && gaps.isEmpty();
    }

    boolean isFull() {
        return eventsRoom <= 0 || bytesRoom <= 0;
    }

    int eventsRoom() {
        return eventsRoom;
    }

    long bytesRoom() {
        return bytesRoom;
    }

    /** Adds a slice. Slices must come in reading order. */
    void add(Slice slice) {
        if (!slice.isEmpty()) {
            events.add(slice);
            eventsRoom -= slice.count();
            bytesRoom -= slice.jsonBytes();
        }
    }

    /**
     * Counts bytes that a filter has left out against the page's room, so that a page with few matches still ends soon.
     */
    void skip(long bytes) {
        bytesRoom -= bytes;
    }

    void addAll(List<Slice> slices) {
        slices.forEach(this::add);
    }

    /** Adds the next part of a descending page, whose slices are in rising order. */
    void addReversed(List<Slice> slices) {
        for (int i = slices.size() - 1; i >= 0; i--) {
            add(slices.get(i));
        }
    }

    /** Adds gaps to the page. They take no room. */
    void announce(List<Gap> more) {
        gaps.addAll(more);
    }

    void announce(Gap gap) {
        gaps.add(gap);
    }

    MergePage rising(MergePage.End end) {
        return new MergePage(events, Gap.joined(gaps), end, end != MergePage.End.UNREACHABLE);
    }

    /** Returns the page of a descending read, whose slices were added newest first. */
    MergePage falling(MergePage.End end, boolean complete) {
        Collections.reverse(events);
        List<Gap> falling = Gap.joined(gaps);
        Collections.reverse(falling);
        return new MergePage(events, falling, end, complete && end != MergePage.End.UNREACHABLE);
    }
}
