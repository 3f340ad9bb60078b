package dev.tidemark.client;

import java.io.InputStream;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The events to read. Begin with {@link #all}, and narrow the range with the other methods, each of which returns a changed copy. Immutable and thread-safe.
 *
 * <p>By default a read throws when events are missing in its range. Use {@link #takingGaps} to continue after a gap.
 */
public final class ReadRange {
    private static final Pattern COUNT = Pattern.compile("\\d{1,4}|10000");
    /** Silence after which the server's search sends a heartbeat. */
    private static final Duration SEARCH_SILENCE = Duration.ofSeconds(5);

    private static final ReadRange ALL = new ReadRange("events", Map.of(), null, null);

    private final String below;
    private final Map<String, String> query;
    private final @Nullable Consumer<Gap> gaps;
    private final @Nullable Duration silenceMax;

    private ReadRange(
            String below, Map<String, String> query, @Nullable Consumer<Gap> gaps, @Nullable Duration silenceMax) {
        this.below = below;
        this.query = query;
        this.gaps = gaps;
        this.silenceMax = silenceMax;
    }

    /** All events that still exist, oldest first, up to the newest one at some moment during the read. */
    public static ReadRange all() {
        return ALL;
    }

    /**
     * Adds a query parameter of the server's API. Use this for values that you have as text, such as a time with its zone.
     *
     * @param value null leaves the range as it is
     */
    public ReadRange parameter(String name, @Nullable String value) {
        if (value == null) {
            return this;
        }
        Map<String, String> more = new LinkedHashMap<>(query);
        more.put(name, value);
        return new ReadRange(below, more, gaps, silenceMax);
    }

    /** Selects only events after this cursor or id. */
    public ReadRange after(String position) {
        return parameter("after", position);
    }

    /** Selects only events before this cursor or id. */
    public ReadRange before(String position) {
        return parameter("before", position);
    }

    /** Selects only events whose {@link Event#at} is at this time or later. */
    public ReadRange from(Instant time) {
        return parameter("from", time.toString());
    }

    /** Selects only events whose {@link Event#at} is before this time. */
    public ReadRange to(Instant time) {
        return parameter("to", time.toString());
    }

    /** Limits the number of events. The limit is at least 1. */
    public ReadRange limit(long events) {
        if (events < 1) {
            throw new IllegalArgumentException("a limit is at least 1");
        }
        return parameter("limit", Long.toString(events));
    }

    /** Selects only the newest events, at most this many, still oldest first. Can be combined with {@link #view} and {@link #filter}, but not with bounds. */
    public ReadRange newest(long events) {
        return new ReadRange("tail", query, gaps, silenceMax).parameter("n", Long.toString(events));
    }

    /** Reverses the order: newest event first. */
    public ReadRange newestFirst() {
        return parameter("order", "desc");
    }

    /**
     * Selects only events whose payload matches. {@link #limit} and {@link #newest} then count matches. The server refuses an invalid filter with 400, and
     * names the {@code position} of the error.
     *
     * @param condition such as {@code @.level == "error" && @.ms > 500}
     */
    public ReadRange filter(String condition) {
        return parameter("filter", Objects.requireNonNull(condition));
    }

    /**
     * Selects only the newest event of each key in the range, and all events without a key. A {@link #filter} applies afterwards. Can't be
     * combined with {@link #newest}: use {@link #newestFirst} and {@link #limit}.
     *
     * @param path such as {@code @.id} or {@code header("key")}
     */
    public ReadRange newestBy(String path) {
        return parameter("newest_by", Objects.requireNonNull(path));
    }

    /** Sets the view; {@link View#LIVE} by default. */
    public ReadRange view(View view) {
        return parameter("view", view.text());
    }

    /** Continues after missing events. Each gap is reported to {@code gaps} in order with the events, on the reading thread. */
    public ReadRange takingGaps(Consumer<Gap> gaps) {
        return parameter("on_gap", "continue").notingGaps(gaps);
    }

    /** Like {@link #takingGaps}, but the server still refuses a position in {@link #after} that was removed (410). */
    public ReadRange notingGaps(Consumer<Gap> gaps) {
        return new ReadRange(below, query, Objects.requireNonNull(gaps), silenceMax);
    }

    /**
     * Limits each wait for more of the response; there is no limit by default. After that time, the reader throws {@code connection_lost}. A read with a filter or {@link #newestBy}
     * waits 5 s longer, because a search may be silent for that long.
     */
    public ReadRange silenceMax(Duration silenceMax) {
        if (silenceMax.isNegative() || silenceMax.isZero()) {
            throw new IllegalArgumentException("silenceMax is " + silenceMax + "; allowed is a duration above 0");
        }
        return new ReadRange(below, query, gaps, silenceMax);
    }

    HttpResponse.BodyHandler<InputStream> body() {
        return silenceMax == null
                ? HttpResponse.BodyHandlers.ofInputStream()
                : WatchedBody.handler(headWithin(silenceMax));
    }

    HttpRequest.Builder request(Http http, String stream) {
        return http.request(query, "streams", stream, below);
    }

    /** Returns the number of events if this range is a tail in the live view without other options; otherwise -1. */
    int plainTail() {
        String n = query.getOrDefault("n", "");
        boolean plain = below.equals("tail")
                && query.size() == ("live".equals(query.get("view")) ? 2 : 1)
                && COUNT.matcher(n).matches();
        return plain ? Integer.parseInt(n) : -1;
    }

    /** Returns the time to wait for the response's head. A search may send the head only with its first heartbeat. */
    Duration headWithin(Duration responseWithin) {
        return query.containsKey("filter") || query.containsKey("newest_by")
                ? responseWithin.plus(SEARCH_SILENCE)
                : responseWithin;
    }

    void gap(Gap gap) {
        if (gaps == null) {
            throw gap.refusedByDefault();
        }
        gaps.accept(gap);
    }
}
