package dev.tidemark.http.follow;

import dev.tidemark.event.chunk.Slice;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.runtime.TimingWheel;
import java.util.List;

/** The output of a whole connection, which many streams may share. */
interface ConnectionOutput extends FollowOutput {
    /** Writes events in batches that name their stream. */
    void eventsOf(StreamName stream, List<Slice> events);

    /** Visits the session of this connection whenever it is due. */
    void watch(TimingWheel.Timed session);
}
