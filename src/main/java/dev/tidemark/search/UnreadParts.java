package dev.tidemark.search;

import dev.tidemark.event.chunk.Chunk;
import dev.tidemark.event.chunk.Slice;
import dev.tidemark.event.id.EventId;
import dev.tidemark.event.id.Position;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The parts of a stream that a count has left out, and an estimate of their events.
 *
 * <p>Each stripe numbers its events. The ordinals that lie between two samples of a stripe belong to the unread parts
 * between these samples, and are shared among them by time. The estimate counts lost events and void ordinals as
 * events, and misses the events of a stripe before its first sample and after its last.
 */
final class UnreadParts {
    /** A range of positions within one bucket; {@code after} is exclusive. */
    record Part(Position after, Position through) {
        long lengthMs() {
            return through.ms() - after.ms() + 1;
        }
    }

    /** The events of one stripe in one read. Their mean ordinal stands for them, because an acceptance window shuffles ordinals. */
    private static final class Sample {
        int events;
        double ordinals;

        double first() {
            return ordinals / events - (events - 1) / 2.0;
        }

        double last() {
            return first() + events - 1;
        }
    }

    private final NavigableMap<Position, Part> parts = new TreeMap<>();
    /** The samples of each run of ordinals, by the position of any event of their read. */
    private final Map<Long, NavigableMap<Position, Sample>> runs = new HashMap<>();

    void add(Position after, Position through) {
        if (through.isAfter(after)) {
            parts.put(after, new Part(after, through));
        }
    }

    /**
     * Removes the part that is most worth a probe; null if none can be halved by time. Long parts count most, and those near the ends,
     * where a stripe without a sample is missed.
     */
    @Nullable
    Part takeNext() {
        List<Part> all = List.copyOf(parts.values());
        Part best = null;
        double bestWorth = 0;
        for (int i = 0; i < all.size(); i++) {
            long lengthMs = all.get(i).lengthMs();
            double worth = (double) lengthMs / Math.min(i + 1, all.size() - i);
            if (lengthMs > 2 && worth > bestWorth) {
                best = all.get(i);
                bestWorth = worth;
            }
        }
        return best == null ? null : parts.remove(best.after());
    }

    /** Records the events of one read, which has left out nothing between them. */
    void sample(List<Slice> events) {
        Map<Long, Sample> samples = new HashMap<>();
        for (Slice slice : events) {
            for (int i = slice.from(); i < slice.to(); i++) {
                Sample sample = samples.computeIfAbsent(runOf(slice.chunk(), i), run -> new Sample());
                sample.events++;
                sample.ordinals += (double) slice.chunk().ordinal(i);
            }
        }
        samples.forEach((run, sample) -> runs.computeIfAbsent(run, first -> new TreeMap<>())
                .put(events.get(0).first(), sample));
    }

    /** The stripe or member that is named in an id. An adopted stream begins another run of 2^32 ordinals after a loss of unknown size. */
    private static long runOf(Chunk chunk, int i) {
        return chunk.generation().isAdopted()
                ? chunk.ordinal(i) >>> Integer.SIZE
                : chunk.seq(i) >>> EventId.SEQUENCE_BITS;
    }

    /** The range from the first part to the last; null if all events were read. */
    @Nullable
    Part span() {
        return parts.isEmpty()
                ? null
                : new Part(parts.firstKey(), parts.lastEntry().getValue().through());
    }

    /** Marks the buckets as incomplete whose unread parts meet a range in which events may be missing. */
    void markIncomplete(Buckets buckets, Position after, Position through) {
        parts.values().stream()
                .filter(part -> after.isBefore(part.through()) && through.isAfter(part.after()))
                .forEach(part -> buckets.markIncomplete(part.after(), part.through()));
    }

    void estimate(Buckets buckets) {
        parts.values().forEach(part -> buckets.estimate(part.through().ms(), 0));
        for (NavigableMap<Position, Sample> run : runs.values()) {
            List<Map.Entry<Position, Sample>> samples = new ArrayList<>(run.entrySet());
            for (int i = 1; i < samples.size(); i++) {
                var earlier = samples.get(i - 1);
                var later = samples.get(i);
                double events = Math.max(
                        0, later.getValue().first() - earlier.getValue().last() - 1);
                var between = parts.subMap(earlier.getKey(), later.getKey()).values();
                long lengthMs = between.stream().mapToLong(Part::lengthMs).sum();
                between.forEach(part -> buckets.estimate(part.through().ms(), events * part.lengthMs() / lengthMs));
            }
        }
    }
}
