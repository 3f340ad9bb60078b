package dev.tidemark.client;

import java.time.Instant;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** The events to count, and what to compute of them. Begin with {@link #all}. Immutable and thread-safe: each method returns a changed copy. */
public final class Count {
    private static final Count ALL = new Count(Map.of());

    final Map<String, String> query;

    private Count(Map<String, String> query) {
        this.query = query;
    }

    /** All events, in up to 60 buckets. Large numbers are estimates, unless there is a {@link #filter}, a {@link #value} or a key to count {@link #by}. */
    public static Count all() {
        return ALL;
    }

    /** See {@link ReadRange#parameter}. */
    public Count parameter(String name, @Nullable String value) {
        return value == null ? this : new Count(Http.with(query, name, value));
    }

    /** Counts only events whose {@link Event#at} is at this time or later. */
    public Count from(Instant time) {
        return parameter("from", time.toString());
    }

    /** Counts only events whose {@link Event#at} is before this time. */
    public Count to(Instant time) {
        return parameter("to", time.toString());
    }

    /** Sets the greatest number of buckets, 1 to 200. */
    public Count buckets(int most) {
        return parameter("buckets", Integer.toString(most));
    }

    /** Counts only the events that match; see {@link ReadRange#filter}. */
    public Count filter(String condition) {
        return parameter("filter", Objects.requireNonNull(condition));
    }

    /**
     * Adds the count, sum, minimum and maximum of a number.
     *
     * @param path such as {@code @.ms} or {@code number(@.price)}
     */
    public Count value(String path) {
        return parameter("value", Objects.requireNonNull(path));
    }

    /**
     * Adds the statistics of each key, for up to 1,000 keys.
     *
     * @param path such as {@code @.service} or {@code header("type")}
     */
    public Count by(String path) {
        return parameter("by", Objects.requireNonNull(path));
    }
}
