package dev.tidemark.keeper.append;

import dev.tidemark.event.Event;
import dev.tidemark.event.NewEvent;
import dev.tidemark.event.filter.Key;
import dev.tidemark.event.id.Position;
import dev.tidemark.stream.Appends;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The decision on each event of an append with idempotency keys: the event is skipped, or stored under a new key. */
final class KeyClaim {
    /** For each event that is stored, its key; null for an event without one. A request's own key is on its first event. */
    final List<@Nullable Key> keys = new ArrayList<>();

    /** The events that are stored. */
    final List<NewEvent> fresh = new ArrayList<>();

    /** Number of {@link #keys} that aren't null. */
    int newKeys;

    private final List<Integer> skipped = new ArrayList<>();

    /** For each event that was sent, its id from an earlier append; null if it gets its id now. */
    private final List<@Nullable Position> known = new ArrayList<>();

    /** For each event that gets its id now, the index in {@link #fresh} of itself, or of the event that it repeats. */
    private final List<Integer> places = new ArrayList<>();

    void store(NewEvent event, @Nullable Key key) {
        known.add(null);
        places.add(fresh.size());
        fresh.add(event);
        keys.add(key);
        newKeys += key == null ? 0 : 1;
    }

    /** Skips the next event, which an earlier append has stored. */
    void skip(Position id) {
        skipped.add(known.size());
        known.add(id);
    }

    /** Skips the next event, which repeats one of {@link #fresh}. */
    void repeat(int index) {
        skipped.add(known.size());
        known.add(null);
        places.add(index);
    }

    boolean skipsAny() {
        return !skipped.isEmpty();
    }

    /** @param minted the {@link #fresh} events with their ids */
    Appends.Appended response(List<Event> minted) {
        Iterator<Integer> place = places.iterator();
        List<Position> ids = new ArrayList<>(known.size());
        for (Position id : known) {
            ids.add(id != null ? id : minted.get(place.next()).id());
        }
        return Appends.Appended.skipping(
                ids,
                skipped,
                minted.isEmpty() ? null : minted.get(minted.size() - 1).entry());
    }
}
