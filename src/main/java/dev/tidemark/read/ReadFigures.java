package dev.tidemark.read;

import dev.tidemark.runtime.DurationHistogram;
import java.util.EnumMap;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.atomic.LongAdder;

/**
 * Metrics of reads: the number of events that came from memory, live log and archive, and the time to a read's first
 * events. Events that followers get at the tail aren't counted. Any thread.
 */
public final class ReadFigures {
    private final Map<Place, OfPlace> places = new EnumMap<>(Place.class);

    /** The sources from which events are read. */
    public enum Place {
        MEMORY,
        LIVE,
        ARCHIVE;

        public String label() {
            return name().toLowerCase(Locale.ROOT);
        }
    }

    private record OfPlace(LongAdder events, DurationHistogram firstEvents) {}

    public ReadFigures() {
        for (Place place : Place.values()) {
            places.put(place, new OfPlace(new LongAdder(), new DurationHistogram()));
        }
    }

    private OfPlace of(Place place) {
        return Objects.requireNonNull(places.get(place));
    }

    public void gave(Place place, int count) {
        of(place).events.add(count);
    }

    /** Records the time from a request to its first events, which came from {@code place}. */
    public void first(Place place, long ns) {
        of(place).firstEvents.add(ns);
    }

    /** Number of events that were read from {@code place}. */
    public long events(Place place) {
        return of(place).events.sum();
    }

    /** Times from a request to its first events, for requests whose first events came from {@code place}. */
    public DurationHistogram firstEvents(Place place) {
        return of(place).firstEvents;
    }
}
