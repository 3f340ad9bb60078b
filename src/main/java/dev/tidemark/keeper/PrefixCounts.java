package dev.tidemark.keeper;

import dev.tidemark.event.id.NamePrefix;
import dev.tidemark.event.id.StreamName;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Counts the streams that a list would return, without building the list. The first request for a prefix walks over its
 * names; later ones read a counter. A name that is being created or deleted is in no counter, and is looked up instead.
 * Any thread.
 */
final class PrefixCounts {
    private static final int PREFIXES_MAX = 1_000;

    private final StreamDirectory directory;

    // Guarded by this.

    /** Number of streams by prefix, the least recently used prefix first. */
    private final Map<String, Long> counts = new LinkedHashMap<>();

    /** Number of changes in progress, by stream name. */
    private final Map<String, Integer> changing = new HashMap<>();

    PrefixCounts(StreamDirectory directory) {
        this.directory = directory;
    }

    /** Call this before each change that may add a name to the list, or remove one. */
    synchronized void begin(StreamName name) {
        // The first change takes the name out of the counters. The end of the last one puts it back, if it is listed.
        if (changing.merge(name.value(), 1, Integer::sum) == 1) {
            add(name, -1);
        }
    }

    /** Call this after each change that {@link #begin} announced, whatever its outcome. */
    synchronized void end(StreamName name) {
        if (changing.computeIfPresent(name.value(), (same, open) -> open == 1 ? null : open - 1) == null) {
            add(name, 1);
        }
    }

    /** Runs a change that doesn't wait, and one such change at a time. */
    synchronized void whileChanging(StreamName name, Runnable change) {
        begin(name);
        try {
            change.run();
        } finally {
            end(name);
        }
    }

    private void add(StreamName name, int difference) {
        if (!counts.isEmpty() && isListed(name)) {
            counts.replaceAll((prefix, count) -> NamePrefix.selects(prefix, name.value()) ? count + difference : count);
        }
    }

    private boolean isListed(StreamName name) {
        KeeperStream stream = name.isHidden() ? null : directory.findKnown(name);
        return stream != null && StreamList.shows(stream);
    }

    synchronized long count(List<String> prefixes) {
        long sum = 0;
        for (String prefix : StreamList.widest(prefixes)) {
            sum += settled(prefix)
                    + changing.keySet().stream()
                            .filter(name -> NamePrefix.selects(prefix, name) && isListed(new StreamName(name)))
                            .count();
        }
        return sum;
    }

    /** The count for a prefix, without the names that are being changed. */
    private long settled(String prefix) {
        Long known = counts.remove(prefix);
        long count = known == null ? walk(prefix) : known;
        counts.put(prefix, count);
        if (counts.size() > PREFIXES_MAX) {
            counts.remove(counts.keySet().iterator().next());
        }
        return count;
    }

    private long walk(String prefix) {
        return StreamList.names(directory, List.of(prefix), "")
                .filter(name -> !changing.containsKey(name))
                .count();
    }
}
