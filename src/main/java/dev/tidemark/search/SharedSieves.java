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
public final class SharedSieves {
    private final Map<Key, Shared> sieves = new HashMap<>();

    private record Key(StreamName name, String filter) {}

    /** The sieve of one filter in one stream, with its last result. */
    static final class Shared {
        private final Sieve sieve;
        private int followers;
        private List<Slice> searched = List.of();
        private List<Slice> kept = List.of();

        private Shared(Filter filter) {
            sieve = new Sieve(filter);
        }

        @SuppressWarnings("ReferenceEquality") // Subscriber.events promises the same object
        List<Slice> keep(List<Slice> events, SearchFigures figures) {
            if (events != searched) {
                searched = events;
                kept = sieve.keep(events);
                figures.count(Slice.count(events), Slice.count(kept));
            }
            return kept;
        }
    }

    Shared join(Search search) {
        Shared shared = sieves.computeIfAbsent(key(search), first -> new Shared(search.filter()));
        shared.followers++;
        return shared;
    }

    void leave(Search search, Shared shared) {
        if (--shared.followers == 0) {
            sieves.remove(key(search));
        }
    }

    private static Key key(Search search) {
        return new Key(search.name(), search.filter().text());
    }

    /** Forgets the last results, which hold on to chunks. */
    public void clear() {
        for (Shared shared : sieves.values()) {
            shared.searched = List.of();
            shared.kept = List.of();
        }
    }
}
