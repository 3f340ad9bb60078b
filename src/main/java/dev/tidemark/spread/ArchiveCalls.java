package dev.tidemark.spread;

import dev.tidemark.event.ArchiveSize;
import dev.tidemark.event.id.Gap;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.read.Verification;
import dev.tidemark.stream.ArchiveCut;
import io.vertx.core.Future;
import java.util.List;

/**
 * The calls to a shard for the archives of its members of spread streams. They fail with "not found" if the shard has
 * no such member.
 */
public interface ArchiveCalls {
    /**
     * The sizes of a member's files and segments. Each size lists enough of the oldest pieces to free the requested
     * bytes.
     */
    Future<Sizes> sizes(StreamId stream, long fileBytes, long segmentBytes);

    /** Lets a member prune up to a cut, a little later. A member that moves to another node forgets the cut. */
    Future<Void> prune(StreamId stream, ArchiveCut cut);

    /** The number of a member's final events above the position at which its stream begins. */
    Future<Long> lengthAbove(StreamId stream, Position begin);

    /** A member's part of {@link dev.tidemark.read.Reads#losses}. */
    Future<List<Gap>> losses(StreamId stream, Position after, Position through);

    /**
     * Runs a step of a member's check. Fails with a conflict if the check has begun on another node, or was unused for
     * too long.
     *
     * @param check identifies the check
     * @param step from 0, which begins the check; the last one may be repeated
     */
    Future<Verification.Step> verify(StreamId stream, long check, int step);

    /** Ends a check early. */
    Future<Void> stopCheck(StreamId stream, long check);

    /** The sizes of the local files, and of the copy in the tier. */
    record Sizes(ArchiveSize files, ArchiveSize segments) {}
}
