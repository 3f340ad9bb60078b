package dev.tidemark.client;

import dev.tidemark.client.wire.JsonFields;
import java.math.BigDecimal;
import java.math.MathContext;
import java.math.RoundingMode;
import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The statistics of a stream's events in equal parts of a range of time.
 *
 * @param to exclusive
 * @param step the length of each bucket; the last one may be shorter
 * @param buckets oldest first
 * @param incomparable number of events with a value of another type than the filter or {@link Count#value} needs
 * @param hint the server's advice about a path; null if it has none
 */
public record Counts(
        Instant from,
        Instant to,
        Duration step,
        List<Bucket> buckets,
        long incomparable,
        @Nullable String hint) {
    private static final MathContext PRECISION = new MathContext(64, RoundingMode.HALF_EVEN);

    /**
     * One part of the range.
     *
     * @param exact false if the bucket isn't complete, or its number is an estimate
     * @param complete false if events are missing there, or can't be read now
     * @param value null without {@link Count#value}
     * @param groups in the order of their keys; empty without {@link Count#by}
     */
    public record Bucket(
            Instant from,
            long events,
            boolean exact,
            boolean complete,
            @Nullable Value value,
            List<KeyGroup> groups) {
        static Bucket of(JsonFields fields) {
            return new Bucket(
                    Instant.ofEpochMilli(fields.number("from", 0)),
                    fields.number("events", 0),
                    fields.isTrue("exact"),
                    fields.isTrue("complete"),
                    Value.in(fields),
                    fields.objects("groups").stream().map(KeyGroup::of).toList());
        }

        Bucket and(Bucket later) {
            Map<@Nullable String, KeyGroup> byKey =
                    new TreeMap<>(Comparator.nullsLast(Comparator.<String>naturalOrder()));
            Stream.concat(groups.stream(), later.groups.stream())
                    .forEach(group -> byKey.merge(group.key, group, KeyGroup::and));
            return new Bucket(
                    from,
                    events + later.events,
                    complete && later.exact,
                    complete && later.complete,
                    Value.both(value, later.value),
                    List.copyOf(byKey.values()));
        }
    }

    /**
     * The events of one key in one bucket.
     *
     * @param key a string's text, or a number, true or false as it was written; null for the events without a key
     * @param value null without {@link Count#value}
     */
    public record KeyGroup(
            @Nullable String key, long events, @Nullable Value value) {
        static KeyGroup of(JsonFields fields) {
            return new KeyGroup(fields.text("key"), fields.number("events", 0), Value.in(fields));
        }

        KeyGroup and(KeyGroup later) {
            return new KeyGroup(key, events + later.events, Value.both(value, later.value));
        }
    }

    /**
     * The statistics of the numbers in some events.
     *
     * @param min null if there is no number, as is {@code max}
     */
    public record Value(
            long count,
            BigDecimal sum,
            @Nullable BigDecimal min,
            @Nullable BigDecimal max) {
        static @Nullable Value in(JsonFields parent) {
            byte[] json = parent.raw("value");
            if (json == null) {
                return null;
            }
            JsonFields fields = JsonFields.of(json);
            long count = fields.number("count", 0);
            return new Value(
                    count,
                    decimal(fields, "sum"),
                    count == 0 ? null : decimal(fields, "min"),
                    count == 0 ? null : decimal(fields, "max"));
        }

        private static BigDecimal decimal(JsonFields fields, String name) {
            try {
                return new BigDecimal(fields.text(name, ""));
            } catch (NumberFormatException e) {
                throw new JsonFields.Malformed("'" + name + "' isn't a number");
            }
        }

        static @Nullable Value both(@Nullable Value one, @Nullable Value other) {
            if (one == null || one.min == null || one.max == null) {
                return other;
            }
            return other == null || other.min == null || other.max == null
                    ? one
                    : new Value(
                            one.count + other.count,
                            one.sum.add(other.sum, PRECISION),
                            one.min.min(other.min),
                            one.max.max(other.max));
        }
    }

    /** True if no bucket lacks events. */
    public boolean complete() {
        return buckets.stream().allMatch(Bucket::complete);
    }

    static Counts of(JsonFields fields) {
        if (!fields.has("buckets")) {
            throw new JsonFields.Malformed("it has no 'buckets'");
        }
        return new Counts(
                Instant.ofEpochMilli(fields.number("from", 0)),
                Instant.ofEpochMilli(fields.number("to", 0)),
                Duration.ofMillis(fields.number("step_ms", 0)),
                fields.objects("buckets").stream().map(Bucket::of).toList(),
                EventReader.incomparableIn(fields),
                fields.text("hint"));
    }

    /** Adds the response that continues this one. */
    Counts and(Counts later) {
        List<Bucket> both = IntStream.range(0, buckets.size())
                .mapToObj(i -> buckets.get(i).and(later.buckets.get(i)))
                .toList();
        return new Counts(from, to, step, both, incomparable + later.incomparable, hint);
    }
}
