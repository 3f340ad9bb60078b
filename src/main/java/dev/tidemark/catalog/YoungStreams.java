package dev.tidemark.catalog;

import dev.tidemark.event.Finish;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.event.id.StreamName;
import java.util.Iterator;
import org.jspecify.annotations.Nullable;

/** The catalog of young streams. Their ends are in the shared queue, so they need no objects while they are unused. Any thread; nothing blocks. */
public interface YoungStreams {
    /**
     * A young stream as it is stored.
     *
     * @param first its oldest event that wasn't pruned; {@link Position#ZERO} if there is none
     * @param last its newest archived event; {@link Position#ZERO} if there is none
     * @param finish null unless that event is its finish
     * @param isDoubted true if later events may be lost
     * @param bytes size of its archive
     * @param oldestEndsMs end of the roll file that retention would remove first; {@link Long#MAX_VALUE} if there would be only one file
     * @param oldestOnDiskEndsMs the same for the file that would leave the disk first, and stay in the tier
     */
    record Young(
            StreamRecord record,
            Position first,
            Position last,
            @Nullable Finish finish,
            boolean isDoubted,
            long bytes,
            long oldestEndsMs,
            long oldestOnDiskEndsMs) {}

    /** The young stream of that name; null if there is no such stream, or if the stream is direct. */
    @Nullable
    Young find(StreamName name);

    /** True unless the stream is deleted or direct. */
    boolean has(StreamId stream);

    /** Number of young streams, with journals. Exact while none of them changes. */
    int count();

    /**
     * The names from this one on, in their order. Some may belong to streams that have just become direct.
     *
     * @throws dev.tidemark.event.id.Problem in the first seconds after a start with very many streams
     */
    Iterator<String> namesFrom(String first);

    /** Schedules a stream, so that {@link #takeDue} returns it from this time on (Unix milliseconds). An earlier scheduled time is kept. */
    void dueAt(StreamName name, long atMs);

    /** Removes and returns a stream that is due; null if there is none. */
    @Nullable
    StreamName takeDue(long nowMs);
}
