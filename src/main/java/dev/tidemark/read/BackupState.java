package dev.tidemark.read;

import dev.tidemark.event.id.Generation;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.Problem;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.event.settings.StreamSettings;
import io.vertx.core.Future;
import org.jspecify.annotations.Nullable;

/**
 * The state of a stream or journal, by which a backup sees if it has anything to copy.
 *
 * @param end the last event, if the archive has all events; otherwise null
 * @param record the content of {@code stream.json}, read after the end
 * @param journal the state of the stream's groups; null if it has none
 */
public record BackupState(
        Generation generation,
        @Nullable Position end,
        String record,
        @Nullable BackupState journal) {

    /** A list has the states of many streams, so a longer record needs a request of its own. */
    private static final int RECORD_LENGTH_MAX = 4 << 10;

    /**
     * Reads a stream's state, and leaves an idle stream idle. The result is null if the state can't be read now, or is too large. It is also null
     * for a collection or a spread stream, which have several parts.
     */
    public static Future<@Nullable BackupState> of(Reads reads, StreamId stream, StreamSettings settings) {
        if (settings.isCollection() || settings.spread() > 1) {
            return Future.succeededFuture();
        }
        StreamName name = stream.name();
        return read(reads, name.journal(), null)
                .recover(failure ->
                        Problem.isNotFound(failure) ? Future.succeededFuture() : Future.failedFuture(failure))
                .compose(journal -> read(reads, name, journal))
                .map(state -> state.generation.equals(stream.generation()) ? state : null)
                .otherwiseEmpty();
    }

    private static Future<BackupState> read(Reads reads, StreamName name, @Nullable BackupState journal) {
        // A seam opens the stream, unless it is idle and known to be whole.
        return reads.seam(name)
                .compose(opened -> reads.copy(name, Position.ZERO))
                .compose(copy -> copy.record()
                        .compose(record -> record.length() <= RECORD_LENGTH_MAX
                                ? Future.succeededFuture(
                                        new BackupState(copy.generation(), copy.end(), record, journal))
                                : Future.failedFuture("the record is too long for a list")));
    }
}
