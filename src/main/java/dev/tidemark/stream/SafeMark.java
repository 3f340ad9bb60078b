package dev.tidemark.stream;

import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.StreamId;

/** Supplies the safe mark of each stream: the position up to which the tier has everything that the stream's archive has. Any thread. */
@FunctionalInterface
public interface SafeMark {
    /** For a server on which events may be trimmed that no tier has. */
    SafeMark NOT_NEEDED = stream -> Position.MAX;

    /** The safe mark of a stream; {@link Position#ZERO} while the tier's content is unknown. */
    Position of(StreamId stream);
}
