package dev.tidemark.http.follow;

import dev.tidemark.event.chunk.Slice;
import dev.tidemark.event.id.StreamName;
import java.util.List;

/** The output of a whole connection, which many streams may share. */
interface ConnectionOutput extends FollowOutput {
    /** Writes events in batches that name their stream. */
    void eventsOf(StreamName stream, List<Slice> events);
}
