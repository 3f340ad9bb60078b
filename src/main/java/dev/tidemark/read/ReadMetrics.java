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
public final class ReadMetrics {
    private final Map<Origin, OfOrigin> byOrigin = new EnumMap<>(Origin.class);

    /** The sources from which events are read. */
    public enum Origin {
        MEMORY,
        LIVE,
        ARCHIVE;

        public String label() {
            return name().toLowerCase(Locale.ROOT);
        }
    }

    private record OfOrigin(LongAdder events, DurationHistogram firstEvents) {}

    public ReadMetrics() {
        for (Origin origin : Origin.values()) {
            byOrigin.put(origin, new OfOrigin(new LongAdder(), new DurationHistogram()));
        }
    }

    private OfOrigin of(Origin origin) {
        return Objects.requireNonNull(byOrigin.get(origin));
    }

    public void countRead(Origin origin, int count) {
        of(origin).events.add(count);
    }

    /** Records the time from a request to its first events, which came from {@code origin}. */
    public void first(Origin origin, long ns) {
        of(origin).firstEvents.add(ns);
    }

    /** Number of events that were read from {@code origin}. */
    public long events(Origin origin) {
        return of(origin).events.sum();
    }

    /** Times from a request to its first events, for requests whose first events came from {@code origin}. */
    public DurationHistogram firstEvents(Origin origin) {
        return of(origin).firstEvents;
    }
}
