package dev.tidemark.read;

import dev.tidemark.event.id.Cursor;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.Problem;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.stream.Streams;
import java.util.List;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Reports the end of a recently deleted stream to a reader that returns, which then knows whether it has missed events.
 *
 * <ol>
 *   <li>The shard adds the stream's last cursor to the reader's error ({@link #addTo}).
 *   <li>The connection compares it with the reader's cursor ({@link #forReaderAt}). In a cluster, only the subscriber's node knows that cursor.
 * </ol>
 *
 * <p>Any thread.
 */
public final class DeletedEnds {
    private static final String LAST_CURSOR = "last_cursor";

    private final Streams streams;

    DeletedEnds(Streams streams) {
        this.streams = streams;
    }

    /** Adds the last cursor to an error that means that the reader's stream is gone. Other errors stay as they are. */
    public Problem addTo(Problem problem, StreamName name) {
        Cursor end = isOfDeletion(problem) ? streams.endOfDeleted(name) : null;
        return end == null ? problem : problem.with(LAST_CURSOR, end.toString());
    }

    /** True for the errors of a reader whose stream was deleted, and maybe created again. */
    public static boolean isOfDeletion(Throwable failure) {
        return failure instanceof Problem problem
                && (problem.kind() == Problem.Kind.NOT_FOUND || problem.kind() == Problem.Kind.GENERATION_CHANGED);
    }

    /** The error of a subscriber whose stream was deleted under it, with the last cursor of another error. */
    static Problem asDeletion(Problem problem, StreamName name) {
        Object end = problem.fields().get(LAST_CURSOR);
        return end == null
                ? ReadProblems.deleted(name)
                : ReadProblems.deleted(name).with(LAST_CURSOR, end);
    }

    /** Adds {@code missed_events} to an error with the last cursor of the stream that has issued {@code after}. */
    public static Throwable forReaderAt(Throwable failure, @Nullable String after) {
        if (after == null
                || !(failure instanceof Problem problem)
                || !(problem.fields().get(LAST_CURSOR) instanceof String text)) {
            return failure;
        }
        Cursor end = Cursor.parseOrNull(text);
        Cursor reader = Cursor.parseOrNull(after);
        if (end == null || reader == null || !reader.generation().equals(end.generation())) {
            return failure;
        }
        return hasAll(reader, end)
                ? problem.with("missed_events", false)
                : problem.saying(problem.detail() + "; events that followed this position were deleted with it")
                        .with("missed_events", true);
    }

    /** An event's id is never above its entry id, so a reader's position counts as a floor of each stripe too. */
    private static boolean hasAll(Cursor reader, Cursor end) {
        List<Position> floors = end.floors();
        return !reader.position().isBefore(end.position())
                || (!floors.isEmpty()
                        && floors.size() == reader.floors().size()
                        && IntStream.range(0, floors.size())
                                .noneMatch(i -> floors.get(i)
                                        .isAfter(Position.max(
                                                reader.position(),
                                                reader.floors().get(i)))));
    }
}
