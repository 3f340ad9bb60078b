package dev.tidemark.fold;

import dev.tidemark.archive.ArchiveAppender;
import dev.tidemark.archive.ArchiveCount;
import dev.tidemark.archive.ArchiveReader;
import dev.tidemark.event.Event;
import dev.tidemark.event.Finish;
import dev.tidemark.event.StoredRequest;
import dev.tidemark.event.id.Gap;
import dev.tidemark.event.id.Position;
import dev.tidemark.keeper.ArchivedState.Archived;
import dev.tidemark.stream.LiveStream;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * A summary of a stream's archive: everything that keepers and readers need from it, except the events. With this
 * summary and the live log, an interim owner accepts appends and serves newer events without having the archive.
 *
 * @param stripes indexed by stripe number
 * @param finish the stream's finish; null unless that is the newest archived event
 * @param sequence the sequence of the newest archived event; null if it has none
 */
public record StreamEnd(
        List<Stripe> stripes,
        @Nullable Finish finish,
        @Nullable String sequence,
        ArchiveCount count,
        Metrics metrics) {

    /**
     * The archived state of one stripe.
     *
     * @param requests the stored requests of producers and idempotency keys; null if they are too many to keep
     * @param lacksKeys true if {@code requests} has all producers, but not all keys
     */
    public record Stripe(Archived archived, @Nullable List<StoredRequest> requests, boolean lacksKeys) {
        public Stripe(Archived archived, @Nullable List<StoredRequest> requests) {
            this(archived, requests, false);
        }
    }

    /** The archive's extent and size, as the methods of the same names in {@link ArchiveReader} return them. */
    public record Metrics(Position earliest, long events, long bytes, List<Gap> removed) {}

    /** The end of a stream that has archived nothing. */
    public static StreamEnd empty(int stripes) {
        Archived nothing = new Archived(Position.ZERO, 0, 0, List.of(), Position.ZERO, null, Position.ZERO);
        return new StreamEnd(
                Collections.nCopies(stripes, new Stripe(nothing, List.of())),
                null,
                null,
                new ArchiveCount(Position.ZERO, Map.of(), 0),
                new Metrics(Position.ZERO, 0, 0, List.of()));
    }

    /**
     * Reads the summary from the archive. Blocks, and runs on the stream's lane.
     *
     * @param whole the archive with its part in the tier
     */
    static StreamEnd of(
            LiveStream stream, ArchiveAppender archive, ArchiveReader whole, ProducerCheckpoints producers) {
        List<Stripe> stripes = IntStream.range(0, stream.stripes())
                .mapToObj(stripe ->
                        new Stripe(ArchivedStripes.archived(stream, archive, stripe), producers.requests(stripe)))
                .toList();
        // Read the newest event only if it may be a finish, or have a writer's sequence. A stream that is awake but not
        // open doesn't know its finish yet.
        boolean isUnfinished =
                stream.finish() == null && (stream.isIdle() || stream.snapshot().isOpen());
        Event newest = isUnfinished && !stream.isSequenced() ? null : ArchivedStripes.newest(archive);
        return new StreamEnd(
                stripes,
                Finish.of(newest),
                newest == null ? null : newest.sequence(),
                archive.count(),
                new Metrics(whole.earliest(), whole.events(), whole.bytes(), whole.removed()));
    }
}
