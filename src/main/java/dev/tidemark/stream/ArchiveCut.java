package dev.tidemark.stream;

import dev.tidemark.event.id.Position;
import dev.tidemark.event.settings.Units;

/**
 * The positions up to which all members of a spread stream prune, so that the stream stays within its {@code archive_max_bytes}. As in any stream, the limit
 * applies to the local files and to the tier, and a file is removed only once the tier has it.
 *
 * @param limitBytes the limit from which the head has computed the positions; they are invalid under another limit
 * @param files local files are removed if they end at or below this position
 * @param segments segments in the tier are removed if they end at or below this position; never above {@code files}
 */
public record ArchiveCut(long limitBytes, Position files, Position segments) {
    /** The cut that prunes nothing. */
    public static final ArchiveCut NONE = new ArchiveCut(Units.NONE, Position.ZERO, Position.ZERO);
}
