package dev.tidemark.search;

import dev.tidemark.event.id.Cursor;
import dev.tidemark.event.id.Gap;
import dev.tidemark.read.TailAnswer;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The newest events that match.
 *
 * @param tail has the stream's end as its cursor. Complete only if no gap was met, and the search found all it wanted
 *     or reached the start
 * @param gaps those between the oldest searched position and the end, oldest first
 * @param next the {@code before} with which a descending read continues; null unless the search stopped early, and
 *     nothing was unreachable
 * @param searchedEvents number of events that were searched
 * @param incomparable see {@link dev.tidemark.event.filter.Skipped}
 * @param hint see {@link CopyPaths#hint}
 */
public record FoundTail(
        TailAnswer tail,
        List<Gap> gaps,
        @Nullable Cursor next,
        long searchedEvents,
        long incomparable,
        OlderMatches older,
        @Nullable String hint) {

    public FoundTail with(@Nullable String otherHint) {
        return new FoundTail(tail, gaps, next, searchedEvents, incomparable, older, otherHint);
    }

    /** The same result for a subscriber, which reads the events again. */
    public FoundTail withoutEvents() {
        return new FoundTail(
                new TailAnswer(tail.stream(), List.of(), tail.complete(), tail.behind(), tail.cursor(), tail.seam()),
                gaps,
                next,
                searchedEvents,
                incomparable,
                older,
                hint);
    }
}
