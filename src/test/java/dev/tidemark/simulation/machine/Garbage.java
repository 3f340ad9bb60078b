package dev.tidemark.simulation.machine;

import java.lang.ref.Reference;
import java.lang.ref.SoftReference;
import java.util.ArrayList;
import java.util.List;

/**
 * Lets the seed decide when weak references are cleared. An idle stream that the collector has taken is read from the disk again, so the JVM's
 * own times of collection would change the trace.
 */
final class Garbage {
    private final List<Reference<?>> references = new ArrayList<>();
    private final List<Object> kept = new ArrayList<>();

    void keep(Reference<?> reference) {
        references.add(reference);
        kept.add(reference.get());
    }

    /** Clears the references to all objects that nothing else holds. */
    void collect() {
        kept.clear();
        references.stream().filter(SoftReference.class::isInstance).forEach(Reference::clear);
        System.gc();
        references.removeIf(reference -> reference.get() == null);
        references.forEach(reference -> kept.add(reference.get()));
    }
}
