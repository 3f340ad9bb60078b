package dev.tidemark.loadtest.compare.report;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalDouble;
import java.util.Set;
import org.HdrHistogram.Histogram;

/** All figures of all rounds. One thread. */
public final class Figures {
    private static final double NS_PER_MS = 1e6;

    /**
     * What a figure is of.
     *
     * @param fsync {@code appendfsync} of the system's Redis; empty where there is none
     * @param payload name of the events; empty for a measure that is only taken with the first payload
     */
    public record Key(Measure measure, Side side, String fsync, String payload) {
        public Key(Measure measure, Side side, String fsync) {
            this(measure, side, fsync, "");
        }

        public Key of(Measure other) {
            return new Key(other, side, fsync, payload);
        }

        public Key of(Side other) {
            return new Key(measure, other, fsync, payload);
        }

        public String title() {
            return payload.isEmpty() ? measure.title() : measure.title() + ", " + payload;
        }

        public String system() {
            return fsync.isEmpty() ? side.title() : side.title() + ", " + fsync;
        }
    }

    private final Map<Key, List<Double>> rounds = new LinkedHashMap<>();

    /** Notes one round's figure, and prints it with the method by which it was taken. */
    public void add(Key key, String method, double value) {
        rounds.computeIfAbsent(key, none -> new ArrayList<>()).add(value);
        System.out.printf(
                "    %-58s %-30s %s (%s)%n",
                key.title(), key.system(), key.measure().unit().shown(value), method);
    }

    /** Notes a percentile of one round's latencies in nanoseconds, as milliseconds. */
    public void add(Key key, String method, Histogram latenciesNs, double percentile) {
        add(key, method, latenciesNs.getValueAtPercentile(percentile) / NS_PER_MS);
    }

    public Set<Key> keys() {
        return rounds.keySet();
    }

    public List<Double> rounds(Key key) {
        return rounds.getOrDefault(key, List.of());
    }

    /** Median over the rounds; of an even number of them the mean of the two in the middle. Empty without a figure. */
    public OptionalDouble median(Key key) {
        return median(rounds(key));
    }

    public static OptionalDouble median(List<Double> values) {
        List<Double> sorted = values.stream().sorted().toList();
        int middle = sorted.size() / 2;
        if (sorted.isEmpty()) {
            return OptionalDouble.empty();
        }
        return OptionalDouble.of(
                sorted.size() % 2 == 1 ? sorted.get(middle) : (sorted.get(middle - 1) + sorted.get(middle)) / 2);
    }
}
