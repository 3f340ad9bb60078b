package dev.tidemark.tier.backup;

import dev.tidemark.event.id.Gap;
import dev.tidemark.event.id.Generation;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.event.id.StreamName;
import java.io.IOException;
import java.io.InputStream;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The running server or cluster that a {@link BackupJob} copies. Calls block. A refusal is an {@link IOException}, and
 * concerns one stream. Requests don't name a generation, so a position from another generation of the stream is
 * returned as {@link Position#ZERO}.
 */
public interface BackupSource {
    /** The member number of a {@link Part} that is a whole stream. */
    int WHOLE = -1;

    /**
     * A stream in the server's list.
     *
     * @param state null if the list doesn't have it
     */
    record Listed(
            StreamId id,
            int members,
            boolean isCollection,
            @Nullable State state) {

        public Listed(StreamId id, int members, boolean isCollection) {
            this(id, members, isCollection, null);
        }
    }

    /**
     * A stream or a journal at the time of a list.
     *
     * @param end the last event, if the server's archive had all events; otherwise null
     * @param record as {@link #record} returns it
     * @param journal the stream's journal of groups; null if it had none
     */
    record State(
            @Nullable Position end, String record, @Nullable State journal) {}

    /** A stream or a journal, or one member of it. */
    record Part(StreamId id, int member) {
        Part ofMember(int index) {
            return new Part(id, index);
        }
    }

    /**
     * The end of a part.
     *
     * @param frontier the position up to which order is final
     * @param losses the losses that the server knows of without reading the archive
     */
    record End(Position frontier, List<Gap> losses) {}

    /** The server itself reports that it has no such stream, journal or member. */
    final class NotFound extends IOException {
        private static final long serialVersionUID = 1L;

        public NotFound(RuntimeException refusal) {
            super(refusal.getMessage(), refusal);
        }
    }

    /** A request got no response. That ends the whole run. */
    final class Unreachable extends RuntimeException {
        private static final long serialVersionUID = 1L;

        private final RuntimeException failure;

        public Unreachable(RuntimeException failure) {
            super(failure);
            this.failure = failure;
        }

        /** The failure as the transport has reported it. */
        public RuntimeException failure() {
            return failure;
        }
    }

    /**
     * Lists some streams again.
     *
     * @param after names up to this one are left out; empty for none
     */
    List<Listed> streams(String after, int limit) throws IOException;

    /** Makes the server archive all final events, and returns the watermark. */
    Position fold(Part part) throws IOException;

    End end(Part part) throws IOException;

    /** The content of the part's {@code stream.json}. */
    String record(Part part) throws IOException;

    /**
     * The content of the {@code stream.json} of a journal of groups or of checkpoints; null if there is no such
     * journal.
     */
    @Nullable
    String journalRecord(StreamName journal, int member) throws IOException;

    /** A segment with the next archived events after a position; empty if there are none. */
    InputStream segment(Part part, Position after) throws IOException;

    /** The generation of the stream that has a name now. */
    Generation generation(StreamName stream) throws IOException;
}
