package dev.tidemark.client;

import dev.tidemark.client.wire.NetworkRules;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** The start of a subscription and its options. Immutable and thread-safe: each method returns a changed copy. */
public final class Follow {
    private static final int HEARTBEAT_SECONDS = 15;
    private static final int HEARTBEAT_SECONDS_MAX = 60;

    /** Treatment of a subscriber that is slower than the stream. */
    public enum Slow {
        /** The subscriber continues at its own pace, from the archive if need be, and loses nothing. */
        ARCHIVE,
        /** The subscriber jumps to the tail; a gap {@code skipped} reports the events that were left out. */
        SKIP,
        /** The server closes the connection. The client reconnects, and resumes after the last event that the subscriber received. */
        CLOSE
    }

    private final Map<String, String> start;
    private final Map<String, String> query;
    final int heartbeatSeconds;
    /** Longest wait for a stream that doesn't exist; null for no limit. */
    final @Nullable Duration waitMax;

    private Follow(
            Map<String, String> start, Map<String, String> query, int heartbeatSeconds, @Nullable Duration waitMax) {
        this.waitMax = waitMax;
        this.start = start;
        this.query = query;
        this.heartbeatSeconds = heartbeatSeconds;
    }

    private static Follow from(String name, String value) {
        return new Follow(Map.of(name, value), Map.of(), HEARTBEAT_SECONDS, null);
    }

    /** Starts with the first event after a cursor or an event id. */
    public static Follow after(String position) {
        if (position.isEmpty()) {
            throw new IllegalArgumentException("a position is a cursor or an id");
        }
        return from("after", position);
    }

    /** Starts with the oldest event that still exists. */
    public static Follow earliest() {
        return from("after", "earliest");
    }

    /** Starts with the next event that is appended. */
    public static Follow latest() {
        return from("after", "latest");
    }

    /**
     * Starts with the newest events and continues with new ones, with no gap and no repeat between them.
     *
     * @param n number of newest events, 0 to 10,000
     */
    public static Follow tail(int n) {
        if (n < 0) {
            throw new IllegalArgumentException("a tail has 0 events or more");
        }
        return from("tail", Integer.toString(n));
    }

    private Follow with(String name, String value) {
        Map<String, String> more = new LinkedHashMap<>(query);
        more.put(name, value);
        return new Follow(start, more, heartbeatSeconds, waitMax);
    }

    /** Sets the view; {@link View#LIVE} by default. */
    public Follow view(View view) {
        return with("view", view.text());
    }

    /**
     * Delivers only events whose payload matches. {@link #tail} then counts matches: see {@link Subscriber#tailIncomplete}. The subscription's cursor also
     * moves past events that don't match.
     *
     * @param condition as for {@link ReadRange#filter}
     */
    public Follow filter(String condition) {
        return with("filter", Objects.requireNonNull(condition));
    }

    /**
     * Delivers only the newest event of each key until {@link Subscriber#caughtUp}, and again while the subscriber has fallen behind. {@link
     * #tail} then counts keys.
     *
     * @param path as for {@link ReadRange#newestBy}
     */
    public Follow newestBy(String path) {
        return with("newest_by", Objects.requireNonNull(path));
    }

    /**
     * Waits for a stream that doesn't exist, and then begins with its first event. Without this option, such a subscription ends with status 404. A
     * subscription that starts {@link #after} a position gets the 404 even with this option, because the stream of that position is gone.
     */
    public Follow waiting() {
        return with("wait", "true");
    }

    /**
     * Waits as {@link #waiting()}, but ends with status 404 if the stream is still missing after this time. A stream that has expired, or
     * that the token may not read, looks like one that hasn't begun.
     */
    public Follow waiting(Duration atMost) {
        return new Follow(start, waiting().query, heartbeatSeconds, RetryPolicy.limit(atMost));
    }

    /** Sets the treatment of a slow subscriber; {@link Slow#ARCHIVE} by default. */
    public Follow slow(Slow slow) {
        return with("slow", slow.name().toLowerCase(Locale.ROOT));
    }

    /**
     * Sets the time of silence after which the server sends a heartbeat. If nothing comes for twice this time plus 5 s, the client considers the connection
     * dead, and reconnects.
     *
     * @param seconds 1 to 60; 15 by default
     */
    public Follow heartbeatSeconds(int seconds) {
        if (seconds < 1 || seconds > HEARTBEAT_SECONDS_MAX) {
            throw new IllegalArgumentException("heartbeats come every 1 to 60 seconds");
        }
        return new Follow(start, query, seconds, waitMax);
    }

    /** The query parameters of a connection that starts after {@code cursor}, or at the chosen start if the cursor is empty. */
    Map<String, String> query(String cursor) {
        Map<String, String> all = new LinkedHashMap<>(cursor.isEmpty() ? start : Map.of("after", cursor));
        all.putAll(query);
        all.put("heartbeat", Integer.toString(heartbeatSeconds));
        return all;
    }

    long silenceMsMax(NetworkRules rules) {
        return rules.silenceMs(heartbeatSeconds);
    }
}
