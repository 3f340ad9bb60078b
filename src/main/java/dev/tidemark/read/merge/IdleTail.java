package dev.tidemark.read.merge;

import dev.tidemark.event.chunk.Slice;
import dev.tidemark.event.id.Cursor;
import dev.tidemark.event.id.Position;
import dev.tidemark.read.ReadMetrics;
import dev.tidemark.read.TailAnswer;
import io.vertx.core.Future;
import java.util.List;
import java.util.Optional;

/** Reads the tail of an idle stream from memory or from its archive, and leaves the stream idle. Stateless. */
public final class IdleTail {
    private IdleTail() {}

    /**
     * Reads the tail. The result is empty if the archive lacks events; the caller must then open the stream to find out
     * why.
     */
    public static Future<Optional<TailAnswer>> read(StreamSource source, int n, long bytesMax) {
        Position last = source.archive().watermark();
        // An earlier reader may have left the tail in memory. Cut off the events that retention has removed since.
        List<Slice> kept = Slice.after(
                source.stream().idleTail(), source.earliestArchived().previous());
        if (endsAt(kept, last) && isEnough(source, kept, n)) {
            source.countRead(ReadMetrics.Origin.MEMORY, Math.min(n, Slice.count(kept)));
            return Future.succeededFuture(toTail(source, kept, n, /* complete= */ true, bytesMax));
        }
        // Read at least one event even if n is 0, to verify that the newest event exists.
        ReverseRead read = new ReverseRead(source, last.next(), Position.ZERO, /* toEarliest= */ true);
        return TailRead.readOlder(source, read, List.of(), Math.max(1, n), bytesMax, true)
                .map(deep -> {
                    List<Slice> events = deep.events();
                    // All events are erased, so an empty tail is right.
                    if (last.equals(source.horizon()) && deep.complete()) {
                        return Optional.of(TailRead.toAnswer(source, events, true, source.cursor(last), bytesMax));
                    }
                    // The archive didn't return the event at its own watermark, so it lacks something.
                    if (!endsAt(events, last)) {
                        return Optional.empty();
                    }
                    if (deep.complete() && isEnough(source, events, n)) {
                        // Cache the events for the next reader.
                        source.cacheTail(events);
                        return toTail(source, events, n, /* complete= */ true, bytesMax);
                    }
                    // Too few events are expected only if the limit of bytes has cut the read.
                    return Slice.jsonBytes(events) >= bytesMax
                            ? toTail(source, events, n, /* complete= */ false, bytesMax)
                            : Optional.empty();
                });
    }

    private static boolean endsAt(List<Slice> events, Position last) {
        return !events.isEmpty() && events.get(events.size() - 1).last().equals(last);
    }

    /** True if {@code events} has at least {@code n} events, or all that retention has left. */
    private static boolean isEnough(StreamSource source, List<Slice> events, int n) {
        return Slice.count(events) >= n
                || (events.get(0).first().equals(source.earliestArchived()) && !source.archiveHasLosses());
    }

    private static Optional<TailAnswer> toTail(
            StreamSource source, List<Slice> events, int n, boolean complete, long bytesMax) {
        int surplus = Slice.count(events) - n;
        List<Slice> newest = surplus > 0 ? Slice.after(events, ReverseRead.nth(events, surplus)) : events;
        Cursor cursor = source.cursor(events.get(events.size() - 1).last());
        return Optional.of(TailRead.toAnswer(source, newest, complete, cursor, bytesMax));
    }
}
