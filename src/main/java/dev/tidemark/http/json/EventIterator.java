package dev.tidemark.http.json;

import dev.tidemark.event.chunk.Chunk;
import dev.tidemark.event.chunk.Slice;
import dev.tidemark.event.id.Position;
import java.util.List;

/** Iterates over the events of several slices, one by one, in either direction. Can stop at any event and continue later. */
public final class EventIterator {
    private final List<Slice> slices;
    private final int step;
    private int slice;
    private int index;

    public EventIterator(List<Slice> slices, boolean descending) {
        this.slices = slices;
        step = descending ? -1 : 1;
        slice = descending ? slices.size() : -1;
        nextSlice();
    }

    private void nextSlice() {
        do {
            slice += step;
        } while (!atEnd() && slices.get(slice).isEmpty());
        if (!atEnd()) {
            Slice now = slices.get(slice);
            index = step < 0 ? now.to() - 1 : now.from();
        }
    }

    /** True if there is no further event. */
    public boolean atEnd() {
        return slice < 0 || slice >= slices.size();
    }

    public Chunk chunk() {
        return slices.get(slice).chunk();
    }

    /** Index of the event in {@link #chunk}. */
    public int index() {
        return index;
    }

    Position position() {
        return chunk().position(index);
    }

    public void advance() {
        Slice now = slices.get(slice);
        index += step;
        if (index < now.from() || index >= now.to()) {
            nextSlice();
        }
    }
}
