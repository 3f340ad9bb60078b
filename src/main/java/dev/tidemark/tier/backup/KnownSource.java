package dev.tidemark.tier.backup;

import dev.tidemark.event.id.Generation;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.event.id.StreamName;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Serves the requests for one stream from earlier responses, so that a stream without changes needs none. A record must be newer than the
 * segments, and a stream newer than its journal. So the first request that goes to the server ends that. One thread.
 */
final class KnownSource implements BackupSource {

    /**
     * The responses for one stream.
     *
     * @param state listed after the segment was fetched
     * @param segment the events after {@code after}; null if none were fetched
     */
    @SuppressWarnings("ArrayRecordComponent") // nobody compares these
    record Known(StreamId id, State state, Position after, byte @Nullable [] segment) {}

    private final BackupSource server;
    private @Nullable Known known;

    KnownSource(BackupSource server) {
        this.server = server;
    }

    /** @param responses null sends all requests to the server */
    void use(@Nullable Known responses) {
        known = responses;
    }

    private BackupSource server() {
        known = null;
        return server;
    }

    /** The known state of a stream, or of its journal. */
    private @Nullable State stateOf(Part part) {
        if (known == null || part.member() != WHOLE) {
            return null;
        }
        return part.id().equals(known.id)
                ? known.state
                : part.id().name().equals(known.id.name().journal()) ? known.state.journal() : null;
    }

    @Override
    public Position fold(Part part) throws IOException {
        State state = stateOf(part);
        Position end = state == null ? null : state.end();
        return end == null ? server().fold(part) : end;
    }

    @Override
    public String record(Part part) throws IOException {
        State state = stateOf(part);
        return state == null ? server().record(part) : state.record();
    }

    @Override
    public @Nullable String journalRecord(StreamName journal, int member) throws IOException {
        if (known == null || !journal.equals(known.id.name().journal())) {
            return server().journalRecord(journal, member);
        }
        State state = known.state.journal();
        return state == null ? null : state.record();
    }

    @Override
    public InputStream segment(Part part, Position after) throws IOException {
        Known ready = known;
        if (ready == null || ready.segment == null || !part.id().equals(ready.id) || !after.equals(ready.after)) {
            return server().segment(part, after);
        }
        // A retry goes to the server.
        known = new Known(ready.id, ready.state, after, null);
        return new ByteArrayInputStream(ready.segment);
    }

    @Override
    public List<Listed> streams(String after, int limit) throws IOException {
        return server.streams(after, limit);
    }

    @Override
    public End end(Part part) throws IOException {
        return server().end(part);
    }

    @Override
    public Generation generation(StreamName stream) throws IOException {
        return server().generation(stream);
    }
}
