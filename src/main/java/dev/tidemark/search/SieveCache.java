package dev.tidemark.search;

import dev.tidemark.event.chunk.Slice;
import dev.tidemark.event.filter.Filter;
import dev.tidemark.event.filter.Sieve;
import dev.tidemark.event.id.StreamName;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * The filters of one event loop's followers. Followers with the same filter that get the same list of events share the result, and so its
 * encoding too.
 */
public final class SieveCache {
    private final Map<Key, Entry> sieves = new HashMap<>();

    private record Key(StreamName name, String filter) {}

    /** The sieve of one filter in one stream, with its last result. */
    static final class Entry {
        private final Key key;
        private final Sieve sieve;
        private int followers;
        private List<Slice> searched = List.of();
        private List<Slice> kept = List.of();

        private Entry(Key key, Filter filter) {
            this.key = key;
            sieve = new Sieve(filter);
        }

        @SuppressWarnings("ReferenceEquality") // Subscriber.events promises the same object
        List<Slice> keep(List<Slice> events, SearchMetrics metrics) {
            if (events != searched) {
                searched = events;
                kept = sieve.keep(events);
                metrics.count(Slice.count(events), Slice.count(kept));
            }
            return kept;
        }
    }

    Entry join(StreamName name, Filter filter) {
        Entry entry = sieves.computeIfAbsent(new Key(name, filter.text()), key -> new Entry(key, filter));
        entry.followers++;
        return entry;
    }

    void leave(Entry entry) {
        if (--entry.followers == 0) {
            sieves.remove(entry.key);
        }
    }

    /** Forgets the last results, which hold on to chunks. */
    public void clear() {
        for (Entry entry : sieves.values()) {
            entry.searched = List.of();
            entry.kept = List.of();
        }
    }
}
