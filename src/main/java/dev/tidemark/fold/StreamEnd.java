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
 * All that keepers and readers ask of an archive, but for its events. With this and the live log, a stream takes appends and gives its newer
 * events on a machine that lacks the archive.
 *
 * @param stripes by their numbers
 * @param finish null unless the newest archived event is one
 * @param sequence that of the newest archived event; null if it has none
 */
public record StreamEnd(
        List<Stripe> stripes,
        @Nullable Finish finish,
        @Nullable String sequence,
        ArchiveCount count,
        Figures figures) {

    /** @param requests those of producers; null if they are too many to keep */
    public record Stripe(Archived archived, @Nullable List<StoredRequest> requests) {}

    /** See {@link ArchiveReader}. */
    public record Figures(Position earliest, long events, long bytes, List<Gap> removed) {}

    /** The end of a stream that has archived nothing. */
    public static StreamEnd empty(int stripes) {
        Archived nothing = new Archived(Position.ZERO, 0, 0, List.of(), Position.ZERO, null, Position.ZERO);
        return new StreamEnd(
                Collections.nCopies(stripes, new Stripe(nothing, List.of())),
                null,
                null,
                new ArchiveCount(Position.ZERO, Map.of(), 0),
                new Figures(Position.ZERO, 0, 0, List.of()));
    }

    /**
     * Blocks. On the stream's lane of the fold.
     *
     * @param whole the archive with its part in the tier
     */
    static StreamEnd of(
            LiveStream stream, ArchiveAppender archive, ArchiveReader whole, ProducerCheckpoints producers) {
        List<Stripe> stripes = IntStream.range(0, stream.stripes())
                .mapToObj(stripe ->
                        new Stripe(ArchivedStripes.archived(stream, archive, stripe), producers.requests(stripe)))
                .toList();
        boolean isUnfinished =
                stream.finish() == null && (stream.isIdle() || stream.snapshot().isOpen());
        Event newest = isUnfinished && !stream.isSequenced() ? null : ArchivedStripes.newest(archive);
        return new StreamEnd(
                stripes,
                Finish.of(newest),
                newest == null ? null : newest.sequence(),
                archive.count(),
                new Figures(whole.earliest(), whole.events(), whole.bytes(), whole.removed()));
    }
}
