package dev.tidemark.client;

import dev.tidemark.client.wire.JsonFields;
import dev.tidemark.client.wire.LineReader;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.Iterator;
import java.util.List;
import java.util.NoSuchElementException;
import java.util.Optional;
import java.util.Spliterator;
import java.util.Spliterators;
import java.util.stream.Stream;
import java.util.stream.StreamSupport;
import org.jspecify.annotations.Nullable;

/**
 * An iterator over the events of a range. Events are read from the connection only as the caller asks for them. So memory use doesn't grow with the range, and
 * a slow reader slows the server down. Close the reader if you don't read to the end. Not thread-safe.
 *
 * <p>{@link #hasNext} and {@link #next} wait for the server. They throw {@link TidemarkException} if the response was cut off ({@code cut}, {@code
 * connection_lost}), if the server marked the response as incomplete ({@code incomplete}), or if events are missing and the range doesn't accept gaps ({@code
 * gap}). {@link #cursor} then returns the position at which a new read can continue.
 */
public final class EventReader implements Iterator<Event>, AutoCloseable {
    private static final int LINE_BYTES_MAX = 256 << 20;

    private final Http http;
    private final ReadRange range;
    private final InputStream in;
    private final LineReader lines;

    private @Nullable Event next;
    private @Nullable String cursor;
    private List<Integer> missingMembers = List.of();
    private @Nullable String stoppedAt;
    private long incomparable;
    private @Nullable String hint;
    private boolean ended;
    private @Nullable TidemarkException failure;

    EventReader(Http http, ReadRange range, InputStream in) {
        this.http = http;
        this.range = range;
        this.in = in;
        this.lines = new LineReader(in, LINE_BYTES_MAX);
    }

    @Override
    public boolean hasNext() {
        if (failure != null) {
            throw failure;
        }
        try {
            while (next == null && !ended) {
                byte[] line = lines.next();
                next = TidemarkException.parsing("the server sent what isn't an event", () -> take(line));
            }
        } catch (IOException e) {
            throw fail(http.lost(e));
        } catch (TidemarkException e) {
            throw fail(e);
        }
        return next != null;
    }

    private TidemarkException fail(TidemarkException e) {
        failure = e;
        close();
        return e;
    }

    /** Handles one line of the response. Returns its event; null for a line of another kind. */
    private @Nullable Event take(byte @Nullable [] line) {
        if (line == null) {
            throw TidemarkException.of(
                    TidemarkException.CUT, "the answer was cut off behind cursor " + cursor, true, null);
        }
        JsonFields fields = JsonFields.of(line);
        switch (fields.text("type", "event")) {
            case "event" -> {
                return new Event(fields, line);
            }
            case "gap" -> range.gap(Gap.of(fields));
            case "heartbeat" -> cursor = fields.has("cursor") ? fields.text("cursor") : cursor;
            case "end" -> end(fields);
            case "error" -> throw TidemarkException.ofMessage(fields);
            default -> {
                // A kind of line that later servers may send.
            }
        }
        return null;
    }

    private void end(JsonFields fields) {
        cursor = fields.text("cursor", cursor == null ? "" : cursor);
        missingMembers = fields.integers("missing_members");
        incomparable = incomparableIn(fields);
        hint = fields.text("hint");
        stoppedAt = fields.text("next");
        // Only a tail with a filter lists its gaps here.
        fields.objects("gaps").forEach(gap -> range.gap(Gap.of(gap)));
        if (!fields.isTrue("complete")) {
            throw TidemarkException.of(
                    TidemarkException.INCOMPLETE,
                    fields.text("hint", "the server could give the range only up to here"),
                    true,
                    null);
        }
        ended = true;
        close();
    }

    @Override
    public Event next() {
        if (!hasNext() || next == null) {
            throw new NoSuchElementException("the range has ended");
        }
        Event event = next;
        next = null;
        cursor = event.cursor();
        return event;
    }

    /**
     * The position after the last event that {@link #next} returned, or after the whole range once that has ended. With a filter, the cursor also moves past
     * events that didn't match. Null until the first position is known.
     */
    public @Nullable String cursor() {
        return cursor;
    }

    /**
     * The cursor at which the search of a filter stopped early, as in {@link Tail#next}. Set once a read of {@link ReadRange#newest} has failed as {@code
     * incomplete}; otherwise null.
     */
    public @Nullable String stoppedAt() {
        return stoppedAt;
    }

    /**
     * The number of events that a filter has left out because it met a value of another type, such as {@code "5"} in {@code @.n > 1}. Known once the range has
     * ended.
     */
    public long incomparable() {
        return incomparable;
    }

    /** The server's advice about the times or the filter, once the range has ended. */
    public Optional<String> hint() {
        return Optional.ofNullable(hint);
    }

    static long incomparableIn(JsonFields response) {
        byte[] searched = response.raw("searched");
        return searched == null ? 0 : JsonFields.of(searched).number("incomparable", 0);
    }

    /** False if {@link #hasNext} would have to wait for the server. That is a good moment to flush buffered output. */
    public boolean ready() {
        try {
            return next != null || ended || failure != null || lines.ready();
        } catch (IOException e) {
            throw fail(http.lost(e));
        }
    }

    /** The members of a spread stream that didn't respond, once the read has failed as {@code incomplete}. Otherwise empty. */
    public List<Integer> missingMembers() {
        return missingMembers;
    }

    /**
     * The remaining events as a sequential, lazy stream, which throws the exceptions of {@link #hasNext}. Closing the stream closes this
     * reader.
     */
    public Stream<Event> stream() {
        Spliterator<Event> rest = Spliterators.spliteratorUnknownSize(
                this, Spliterator.ORDERED | Spliterator.NONNULL | Spliterator.IMMUTABLE);
        return StreamSupport.stream(rest, false).onClose(this::close);
    }

    /** Closes the reader, and its connection if the range wasn't read to the end. May be called more than once. */
    @Override
    public void close() {
        try {
            in.close();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
