package dev.tidemark.spread.merge;

import dev.tidemark.event.chunk.Chunk;
import dev.tidemark.event.chunk.Pinned;
import dev.tidemark.event.chunk.Slice;
import dev.tidemark.event.id.Position;
import java.util.List;

/** Iterates over the events of some slices, forwards or backwards. No slice may be empty. */
public final class EventRun {
    private List<Slice> slices;
    private final int step;
    private int slice;
    private int index;

    private EventRun(List<Slice> slices, int step) {
        this.slices = slices;
        this.step = step;
        enter(step > 0 ? 0 : slices.size() - 1);
    }

    public static EventRun rising(List<Slice> slices) {
        return new EventRun(slices, 1);
    }

    static EventRun falling(List<Slice> slices) {
        return new EventRun(slices, -1);
    }

    private void enter(int next) {
        slice = next;
        if (!isEmpty()) {
            index = step > 0 ? slices.get(slice).from() : slices.get(slice).to() - 1;
        } else {
            slices = List.of();
        }
    }

    /** True if no event is left. */
    public boolean isEmpty() {
        return slice < 0 || slice >= slices.size();
    }

    public void advance() {
        index += step;
        if (index < slices.get(slice).from() || index >= slices.get(slice).to()) {
            enter(slice + step);
        }
    }

    public Chunk chunk() {
        return slices.get(slice).chunk();
    }

    public int index() {
        return index;
    }

    public Position id() {
        return chunk().position(index);
    }

    /** The current event, as a slice of its own. */
    Slice alone() {
        return new Slice(chunk(), index, index + 1);
    }

    /** Bytes of heap that the run's slices pin. */
    long keptBytes() {
        return Pinned.bytes(slices);
    }
}
