package dev.tidemark.stream;

import dev.tidemark.event.chunk.Chunk;
import dev.tidemark.event.chunk.Slice;
import dev.tidemark.event.id.Position;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Merges the events of several stripes, event by event, from the oldest or from the newest on. Each stripe's events must be in order. */
public final class SliceMerge {
    /** The order that all sources are in. */
    public enum Order {
        ID,
        ARRIVAL
    }

    private final List<List<Slice>> sources;
    private final Order order;
    private final boolean falling;
    /** The next event of each source: the index of its slice, and the event's index in the chunk. */
    private final int[] slices;

    private final int[] events;
    private int source = -1;

    /** @param falling true to begin with the newest events */
    private SliceMerge(List<List<Slice>> sources, Order order, boolean falling) {
        this.sources = sources;
        this.order = order;
        this.falling = falling;
        slices = new int[sources.size()];
        events = new int[sources.size()];
        for (int s = 0; s < slices.length; s++) {
            slices[s] = falling ? sources.get(s).size() : -1;
            nextSlice(s);
        }
    }

    /** Begins with the oldest event; call {@link #next} first. */
    public static SliceMerge rising(List<List<Slice>> sources, Order order) {
        return new SliceMerge(sources, order, false);
    }

    /**
     * The oldest events of all sources in id order: at most {@code eventsMax}, up to and including the event that reaches {@code bytesMax}
     * of JSON.
     *
     * @param sources each of them within these bounds already
     */
    static List<Slice> oldest(List<List<Slice>> sources, int eventsMax, long bytesMax) {
        return sources.size() == 1 ? sources.get(0) : first(sources, eventsMax, bytesMax);
    }

    /** Like {@link #oldest}, for sources without bounds. */
    public static List<Slice> first(List<List<Slice>> sources, int eventsMax, long bytesMax) {
        return new SliceMerge(sources, Order.ID, false).take(eventsMax, bytesMax);
    }

    /** The newest events of all sources, in rising order; bounds as in {@link #oldest}. */
    static List<Slice> newest(List<List<Slice>> sources, int eventsMax, long bytesMax) {
        return sources.size() == 1 ? sources.get(0) : new SliceMerge(sources, Order.ID, true).take(eventsMax, bytesMax);
    }

    /** Advances to the next event; false if there is none. */
    public boolean next() {
        if (source >= 0) {
            step(source);
        }
        source = -1;
        for (int s = 0; s < slices.length; s++) {
            if (isThere(s) && (source < 0 || compare(s, source) < 0 != falling)) {
                source = s;
            }
        }
        return source >= 0;
    }

    /** Index of the event's source. */
    public int source() {
        return source;
    }

    public Chunk chunk() {
        return slice(source).chunk();
    }

    /** The event's index in {@link #chunk}. */
    public int event() {
        return events[source];
    }

    private boolean isThere(int s) {
        return slices[s] >= 0 && slices[s] < sources.get(s).size();
    }

    private Slice slice(int s) {
        return sources.get(s).get(slices[s]);
    }

    private void step(int s) {
        events[s] += falling ? -1 : 1;
        if (events[s] < slice(s).from() || events[s] >= slice(s).to()) {
            nextSlice(s);
        }
    }

    private void nextSlice(int s) {
        slices[s] += falling ? -1 : 1;
        if (isThere(s)) {
            events[s] = falling ? slice(s).to() - 1 : slice(s).from();
        }
    }

    private int compare(int left, int right) {
        Chunk leftChunk = slice(left).chunk();
        Chunk rightChunk = slice(right).chunk();
        return order == Order.ARRIVAL
                ? leftChunk.entry(events[left]).compareTo(rightChunk.entry(events[right]))
                : Position.compare(
                        leftChunk.ms(events[left]),
                        leftChunk.seq(events[left]),
                        rightChunk.ms(events[right]),
                        rightChunk.seq(events[right]));
    }

    /** Takes events up to the bounds. Neighbours in a chunk share a slice. */
    private List<Slice> take(int eventsMax, long bytesMax) {
        List<Slice> taken = new ArrayList<>();
        @Nullable Chunk chunk = null;
        int from = 0;
        int to = 0;
        int wanted = eventsMax;
        for (long room = bytesMax; wanted > 0 && room > 0 && next(); wanted--) {
            int event = event();
            if (chunk() != chunk || (event != to && event != from - 1)) {
                if (chunk != null) {
                    taken.add(new Slice(chunk, from, to));
                }
                chunk = chunk();
                from = event;
                to = event;
            }
            from = Math.min(from, event);
            to = Math.max(to, event + 1);
            room -= chunk().jsonLength(event);
        }
        if (chunk != null) {
            taken.add(new Slice(chunk, from, to));
        }
        if (falling) {
            Collections.reverse(taken);
        }
        return taken;
    }
}
