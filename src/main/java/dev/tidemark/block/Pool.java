package dev.tidemark.block;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.function.Consumer;
import java.util.function.Supplier;

/** Keeps a few objects with large buffers for their next use. Any thread. */
public final class Pool<T> {
    private static final int SPARE_MAX = 4;

    private final Deque<T> spare = new ArrayDeque<>();
    private final Supplier<T> make;
    private final Consumer<T> drop;

    /** @param drop frees an object for which there is no room */
    public Pool(Supplier<T> make, Consumer<T> drop) {
        this.make = make;
        this.drop = drop;
    }

    public T take() {
        T found;
        synchronized (spare) {
            found = spare.pollFirst();
        }
        return found == null ? make.get() : found;
    }

    public void giveBack(T used) {
        synchronized (spare) {
            if (spare.size() < SPARE_MAX) {
                spare.addFirst(used);
                return;
            }
        }
        drop.accept(used);
    }
}
