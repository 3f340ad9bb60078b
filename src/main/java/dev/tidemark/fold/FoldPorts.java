package dev.tidemark.fold;

import dev.tidemark.archive.ArchiveAppender;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.keeper.FoldCallbacks;
import dev.tidemark.livelog.LiveLogReader;
import dev.tidemark.livelog.LiveLogTrimmer;
import dev.tidemark.runtime.Clock;
import dev.tidemark.stream.SafeMark;
import java.util.function.Function;

/**
 * The interfaces through which the fold reaches keepers, Redis, archives and retention.
 *
 * @param archives returns the archive of a stream, always the same object for one generation; called on the stream's
 *     lane
 * @param bounds says how much of a live log retention wants to keep
 * @param safe returns the position above which a stream's entries must stay in Redis, for example because the tier
 *     still lacks them
 * @param prunable returns a second such position, for the disk: no archive file with an event above it is removed
 */
public record FoldPorts(
        FoldCallbacks keepers,
        LiveLogReader reader,
        LiveLogTrimmer trimmer,
        Function<StreamId, ? extends ArchiveAppender> archives,
        TrimBounds bounds,
        SafeMark safe,
        SafeMark prunable,
        Clock clock) {}
