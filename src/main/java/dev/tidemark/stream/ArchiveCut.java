package dev.tidemark.stream;

import dev.tidemark.event.id.Position;
import dev.tidemark.event.settings.Units;

/**
 * The positions up to which all members of a spread stream prune, so that the stream keeps its {@code archive_max_bytes}. As in any stream,
 * the limit holds for the local files and for the tier, and a file only goes once the tier has it.
 *
 * @param limitBytes the limit from which the head has computed the positions; they don't count under another one
 * @param files local files go if they end at or below this
 * @param segments the same for segments in the tier; never above {@code files}
 */
public record ArchiveCut(long limitBytes, Position files, Position segments) {
    /** Nothing goes. */
    public static final ArchiveCut NONE = new ArchiveCut(Units.NONE, Position.ZERO, Position.ZERO);
}
