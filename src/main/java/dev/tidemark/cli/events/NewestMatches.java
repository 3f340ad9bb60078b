package dev.tidemark.cli.events;

import dev.tidemark.client.Event;
import dev.tidemark.client.EventReader;
import dev.tidemark.client.Gap;
import dev.tidemark.client.Matches;
import dev.tidemark.client.ReadRange;
import dev.tidemark.client.Tail;
import dev.tidemark.client.TidemarkClient;
import dev.tidemark.client.TidemarkException;
import dev.tidemark.client.View;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Optional;

/** Finds the newest events that match, however far back they lie. Continues where the server's tail has stopped. */
record NewestMatches(String stream, int n, View view, String filter) {
    /** Most bytes of older matches that are held. They come newest first, so none can be printed before the search ends. */
    static final int HELD_MIB_MAX = 64;

    /**
     * Searches until it has {@code n} matches, or the stream's start. The result's cursor is the stream's end when the search began. The result has a {@code
     * next} only if the matches are too large to hold.
     *
     * @param responded runs when the server has responded for the first time
     */
    Matches find(TidemarkClient client, Runnable responded) {
        Matches newest = client.search(stream, n, view, filter);
        responded.run();
        String next = newest.tail().next();
        return next == null ? newest : withOlder(client, newest, next);
    }

    /** The server's advice about the filter, from a read that begins at the stream's end. */
    Optional<String> hint(TidemarkClient client, Tail found) {
        try (EventReader end = client.read(
                stream, ReadRange.all().filter(filter).after(found.cursor()).limit(1))) {
            end.forEachRemaining(ignored -> {});
            return end.hint();
        } catch (TidemarkException e) {
            // The search has succeeded, and only the advice is missing.
            return Optional.empty();
        }
    }

    private Matches withOlder(TidemarkClient client, Matches first, String before) {
        Tail newest = first.tail();
        Deque<Event> events = new ArrayDeque<>(newest.events());
        Deque<Gap> gaps = new ArrayDeque<>(newest.gaps());
        ReadRange range = ReadRange.all()
                .view(view)
                .filter(filter)
                .newestFirst()
                .before(before)
                .limit(n - events.size())
                .takingGaps(gaps::addFirst);
        long incomparable = first.incomparable();
        boolean whole = true;
        String stop = null;
        try (EventReader older = client.read(stream, range)) {
            for (long bytes = 0; stop == null && older.hasNext(); ) {
                if (bytes > (long) HELD_MIB_MAX << 20) {
                    stop = events.getFirst().id();
                } else {
                    events.addFirst(older.next());
                    bytes += events.getFirst().json().length;
                }
            }
            incomparable += older.incomparable();
        } catch (TidemarkException e) {
            if (!e.type().equals(TidemarkException.INCOMPLETE)) {
                throw e;
            }
            whole = false;
        }
        Tail all = new Tail(
                List.copyOf(events),
                whole && stop == null && gaps.isEmpty(),
                newest.cursor(),
                newest.missingMembers(),
                stop,
                gaps.stream().distinct().toList());
        return new Matches(all, incomparable);
    }
}
