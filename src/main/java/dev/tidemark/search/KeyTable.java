package dev.tidemark.search;

import dev.tidemark.event.filter.Key;
import dev.tidemark.event.id.Position;
import java.util.Arrays;

/**
 * Positions of events in rising order, each with its key, and a hash table that finds a key's newest event. Grows at both
 * ends, up to its capacity. Not thread-safe.
 *
 * <p>An entry stays when a later event replaces it, and names that event. So the table also knows the newest events as of
 * an earlier end. Replaced entries go when the table is copied.
 */
final class KeyTable {
    /** Heap for each entry of the capacity. */
    static final int ENTRY_BYTES = 42;

    private static final int WORDS = 4;
    private static final int NONE = -1;

    /** A ring of entries. Each has the two halves of its key, and the two parts of its position. */
    private final long[] entries;

    /** For each entry, the entry of its key's next event. */
    private final int[] replacedBy;

    /** The newest entry of each key, with linear probing. */
    private final int[] slots;

    /** Keeps writers from choosing keys that collide. */
    private final long salt;

    private int oldest;
    private int size;
    private int keys;

    KeyTable(int capacity, long salt) {
        this.salt = salt;
        entries = new long[WORDS * capacity];
        replacedBy = new int[capacity];
        slots = new int[capacity + capacity / 3 + 1];
        Arrays.fill(slots, NONE);
    }

    int keys() {
        return keys;
    }

    int size() {
        return size;
    }

    int capacity() {
        return replacedBy.length;
    }

    boolean has(Key key) {
        return slots[slotOf(key.high(), key.low())] != NONE;
    }

    /** Adds an event after all others. */
    void append(long high, long low, long ms, long seq) {
        int slot = slotOf(high, low);
        int entry = entryAt(size);
        if (slots[slot] == NONE) {
            keys++;
        } else {
            replacedBy[slots[slot]] = entry;
        }
        put(slot, entry, high, low, ms, seq);
    }

    /** Adds an event before all others, unless its key has a later one. */
    void prepend(long high, long low, long ms, long seq) {
        int slot = slotOf(high, low);
        if (slots[slot] == NONE) {
            keys++;
            oldest = (oldest == 0 ? capacity() : oldest) - 1;
            put(slot, oldest, high, low, ms, seq);
        }
    }

    private void put(int slot, int entry, long high, long low, long ms, long seq) {
        if (size++ == capacity()) {
            throw new IllegalStateException("the table is full");
        }
        slots[slot] = entry;
        replacedBy[entry] = NONE;
        entries[WORDS * entry] = high;
        entries[WORDS * entry + 1] = low;
        entries[WORDS * entry + 2] = ms;
        entries[WORDS * entry + 3] = seq;
    }

    private int slotOf(long high, long low) {
        int slot = (int) ((Integer.toUnsignedLong(Key.hash(high, low, salt)) * slots.length) >>> 32);
        while (slots[slot] != NONE
                && (entries[WORDS * slots[slot] + 1] != low || entries[WORDS * slots[slot]] != high)) {
            slot = slot + 1 == slots.length ? 0 : slot + 1;
        }
        return slot;
    }

    private int entryAt(int index) {
        return oldest + index < capacity() ? oldest + index : oldest + index - capacity();
    }

    /** The position of the entry at an index, counted from the oldest. */
    Position position(int index) {
        int entry = entryAt(index);
        return new Position(entries[WORDS * entry + 2], entries[WORDS * entry + 3]);
    }

    private boolean isAfter(int entry, Position position) {
        return Position.compare(entries[WORDS * entry + 2], entries[WORDS * entry + 3], position.ms(), position.seq())
                > 0;
    }

    /** The index of the first entry after a position; the size if there is none. */
    int firstAfter(Position position) {
        int low = 0;
        int high = size;
        while (low < high) {
            int middle = (low + high) >>> 1;
            if (isAfter(entryAt(middle), position)) {
                high = middle;
            } else {
                low = middle + 1;
            }
        }
        return low;
    }

    /** True unless the entry at an index is replaced by an event up to {@code end}. */
    boolean isNewest(int index, Position end) {
        int later = replacedBy[entryAt(index)];
        return later == NONE || isAfter(later, end);
    }

    /** A copy without the entries that events up to {@code end} have replaced. */
    KeyTable copy(int capacity, Position end) {
        KeyTable copy = new KeyTable(capacity, salt);
        for (int i = 0; i < size; i++) {
            if (isNewest(i, end)) {
                int at = WORDS * entryAt(i);
                copy.append(entries[at], entries[at + 1], entries[at + 2], entries[at + 3]);
            }
        }
        return copy;
    }
}
