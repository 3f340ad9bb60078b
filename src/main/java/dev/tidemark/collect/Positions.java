package dev.tidemark.collect;

import dev.tidemark.event.id.Generation;
import dev.tidemark.event.id.Position;
import java.nio.LongBuffer;

/** The last copied position of each source, by generation. A hash table without objects, because there may be millions. One thread. */
final class Positions {
    /** Longs for each entry: the generation, and both parts of the position. No generation is 0. */
    static final int LONGS = 3;

    private long[] slots = new long[16 * LONGS];
    private int size;

    int size() {
        return size;
    }

    /** Makes room at once. The entries of a checkpoint come in the order of their slots, and would pile up in a table that grows. */
    void reserve(int entries) {
        if (2L * entries > slots.length / LONGS) {
            resize(entries);
        }
    }

    private void resize(int entries) {
        long[] old = slots;
        slots = new long[(2 * entries - 1) * LONGS];
        size = 0;
        raise(LongBuffer.wrap(old));
    }

    private int home(long generation) {
        return Math.floorMod(generation, slots.length / LONGS) * LONGS;
    }

    private int next(int at) {
        return at + LONGS == slots.length ? 0 : at + LONGS;
    }

    private int find(long generation) {
        int at = home(generation);
        while (slots[at] != 0 && slots[at] != generation) {
            at = next(at);
        }
        return at;
    }

    /** A source's position; {@link Position#ZERO} for an unknown source. */
    Position of(Generation source) {
        int at = find(source.number());
        return slots[at] == 0 ? Position.ZERO : new Position(slots[at + 1], slots[at + 2]);
    }

    void raise(Generation source, Position to) {
        raise(source.number(), to.ms(), to.seq());
    }

    /** @param entries as {@link #copy} returns them */
    void raise(LongBuffer entries) {
        while (entries.remaining() >= LONGS) {
            raise(entries.get(), entries.get(), entries.get());
        }
    }

    private void raise(long generation, long ms, long seq) {
        if (generation == 0 || (ms == 0 && seq == 0)) {
            return;
        }
        int at = find(generation);
        if (slots[at] == 0 || Position.compare(ms, seq, slots[at + 1], slots[at + 2]) > 0) {
            size += slots[at] == 0 ? 1 : 0;
            slots[at] = generation;
            slots[at + 1] = ms;
            slots[at + 2] = seq;
        }
        if (5L * size > 4L * (slots.length / LONGS)) {
            resize(size);
        }
    }

    void remove(Generation source) {
        int hole = find(source.number());
        if (slots[hole] == 0) {
            return;
        }
        size--;
        // Later entries move up, so that no search ends at the hole.
        for (int at = next(hole); slots[at] != 0; at = next(at)) {
            if (Math.floorMod(at - home(slots[at]), slots.length) >= Math.floorMod(at - hole, slots.length)) {
                System.arraycopy(slots, at, slots, hole, LONGS);
                hole = at;
            }
        }
        slots[hole] = 0;
    }

    LongBuffer copy() {
        LongBuffer entries = LongBuffer.allocate(size * LONGS);
        for (int at = 0; at < slots.length; at += LONGS) {
            if (slots[at] != 0) {
                entries.put(slots, at, LONGS);
            }
        }
        return entries.flip();
    }
}
