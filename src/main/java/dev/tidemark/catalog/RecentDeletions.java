package dev.tidemark.catalog;

import dev.tidemark.event.id.StreamName;
import java.util.LinkedHashSet;
import java.util.Set;

/** The names of the streams that this process has deleted last, so that a new stream knows whether it replaces one. Any thread. */
final class RecentDeletions {
    private static final int NAMES_MAX = 20_000;

    /** Hashes of the names, which take less memory. Oldest first. Guarded by this object. */
    private final Set<Long> hashes = new LinkedHashSet<>();

    synchronized void add(StreamName name) {
        hashes.remove(hash(name));
        hashes.add(hash(name));
        if (hashes.size() > NAMES_MAX) {
            hashes.remove(hashes.iterator().next());
        }
    }

    synchronized boolean has(StreamName name) {
        return !hashes.isEmpty() && hashes.contains(hash(name));
    }

    /** FNV-1a. */
    private static long hash(StreamName name) {
        return name.value().chars().asLongStream().reduce(0xcbf29ce484222325L, (sum, c) -> (sum ^ c) * 0x100000001b3L);
    }
}
