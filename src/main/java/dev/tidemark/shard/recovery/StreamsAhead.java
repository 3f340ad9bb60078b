package dev.tidemark.shard.recovery;

import dev.tidemark.archive.Archive;
import dev.tidemark.archive.ArchiveAppender;
import dev.tidemark.archive.ArchiveException;
import dev.tidemark.archive.shared.SharedQueue;
import dev.tidemark.catalog.StreamRecord;
import dev.tidemark.event.id.EventId;
import dev.tidemark.event.id.Generation;
import dev.tidemark.event.id.Position;
import dev.tidemark.keeper.IdReservation;
import dev.tidemark.runtime.Clock;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;

/**
 * The streams of a restored directory whose ids are ahead of the clock. New ids usually begin above the newest event of all archives. One
 * append under a wrong clock would then put all streams ahead, so each of these streams gets a bound of its own.
 *
 * @param othersNewest a bound of the newest event of all other streams
 * @param idsBelowMs for each stream that is ahead, a time above the ids that the old server may have assigned
 */
public record StreamsAhead(Position othersNewest, Map<Generation, Long> idsBelowMs) {
    /** Each reservation of ids repeats the list. With more streams, all share one bound. */
    private static final int STREAMS_MAX = 1_000;

    /** One bound for all streams. */
    public static StreamsAhead none(Position newest) {
        return new StreamsAhead(newest, Map.of());
    }

    /** Reads the end of each stream, but only if the newest event is far ahead. Blocking I/O. */
    public static StreamsAhead find(Archive archive, List<StreamRecord> folders, SharedQueue queue, Clock clock) {
        Position newest = Position.max(archive.newest(), queue.catalog().newest());
        long nowMs = clock.wallMs();
        if (!clock.trouble().isEmpty() || !IdReservation.isFarAhead(newest.ms(), nowMs)) {
            return none(newest);
        }
        // Any event shows the start that there was an old server.
        Position others = EventId.BEGINNING;
        Map<Generation, Long> ahead = new HashMap<>();
        for (StreamRecord record : Stream.concat(folders.stream(), queue.catalog().streams(all -> true).stream())
                .filter(one ->
                        !one.id().name().isShared() && !one.id().generation().isAdopted())
                .toList()) {
            Position end = end(archive, queue, record, newest);
            if (end.ms() > nowMs) {
                ahead.put(record.id().generation(), IdReservation.above(end.ms(), nowMs));
            } else {
                others = Position.max(others, end);
            }
        }
        return ahead.size() > STREAMS_MAX ? none(newest) : new StreamsAhead(others, ahead);
    }

    private static Position end(Archive archive, SharedQueue queue, StreamRecord record, Position ifUnreadable) {
        try {
            ArchiveAppender young = queue.archive(record.id());
            return Objects.requireNonNullElseGet(young, () -> archive.stream(record))
                    .verifiedThrough();
        } catch (ArchiveException unreadable) {
            // The stream's opening reports the cause.
            return ifUnreadable;
        }
    }

    /** A time above the ids that the old server may have assigned in a stream. */
    public long idsBelowMs(Generation stream, long nowMs) {
        return idsBelowMs.getOrDefault(stream, IdReservation.above(othersNewest.ms(), nowMs));
    }
}
