package dev.tidemark.loadtest;

import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;

/** Gives its elements in turn, and then begins again. Any thread. */
public final class Ring<T> {
    private final List<T> elements;
    private final AtomicLong taken = new AtomicLong();

    /** @param elements at least one */
    public Ring(List<T> elements) {
        this.elements = List.copyOf(elements);
    }

    public T next() {
        return elements.get((int) (taken.getAndIncrement() % elements.size()));
    }

    public List<T> all() {
        return elements;
    }

    /** A new ring, which begins with its first element. */
    public <R> Ring<R> map(Function<T, R> function) {
        return new Ring<>(elements.stream().map(function).toList());
    }
}
