package dev.tidemark.tier.owner;

import dev.tidemark.archive.Removal;
import dev.tidemark.event.id.Position;
import dev.tidemark.tier.ContentList;
import dev.tidemark.tier.StreamObjects;
import dev.tidemark.tier.segment.SegmentChain;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Judges the pruning markers that are {@link Removal#UNKNOWN}, by the facts of the time when the tier was listed. If
 * such a marker reaches beyond the stream's copy, its files have expired before their upload, or they have moved, and
 * the tier has lost its end. Immutable.
 *
 * @param isNeeded true if the data directory had the note {@link Tier#NEEDED}
 * @param filesLeave true if old local files leave the disk once the tier has them
 * @param lostEnds the folders that lack the end that the tier's own list names; null without a reliable list
 */
record OlderMarkers(
        boolean isNeeded, boolean filesLeave, @Nullable Set<String> lostEnds) {
    static final OlderMarkers NOTHING_MOVED = new OlderMarkers(false, false, null);

    /** The same with the evidence of a list, which this data directory must have stored in its last run with the tier. */
    OlderMarkers with(ContentList list, Map<StreamObjects, TierIndex.Copied> copies) {
        if (list.object().isEmpty() || list.isDamaged()) {
            return this;
        }
        Map<String, Position> ends = new HashMap<>();
        copies.forEach((stream, copy) -> ends.put(stream.folder(), copy.through()));
        return new OlderMarkers(
                isNeeded,
                filesLeave,
                list.entries().values().stream()
                        .filter(entry -> Position.max(entry.through(), entry.end())
                                .isAfter(ends.getOrDefault(entry.folder(), Position.ZERO)))
                        .map(ContentList.Entry::folder)
                        .collect(Collectors.toUnmodifiableSet()));
    }

    /** True if the files up to {@code pruned} can't have moved, because the tier has never had them. */
    boolean hasExpired(StreamObjects stream, Position pruned, SegmentChain segments) {
        // An operator may have removed the note, so a server that moves files doesn't trust its absence.
        boolean nothingMoved = !isNeeded && (!filesLeave || segments.isEmpty());
        boolean hasItsEnd = lostEnds != null && !lostEnds.contains(stream.folder());
        return pruned.isAfter(segments.through()) && (nothingMoved || hasItsEnd);
    }
}
