package dev.tidemark.stream;

import dev.tidemark.event.id.Gap;
import dev.tidemark.event.id.OrdinalRange;
import dev.tidemark.event.id.Position;
import java.util.Optional;

/**
 * Entries of an adopted key that went away before they were read, as memory knows of them. The fold archives the same bounds.
 *
 * @param gap the bounds of the loss
 * @param amongEvents true if events lie within the bounds, because nobody knows between which of them the entries were deleted
 * @param ordinals the ordinals that stand for the entries
 * @param ordinalBefore the last ordinal before them that isn't void
 */
public record KnownLoss(Gap gap, boolean amongEvents, OrdinalRange ordinals, long ordinalBefore) {
    /** The gap for a reader that goes from one position to another. A loss among events is told as a whole, at its end. */
    public Optional<Gap> passed(Position after, Position through) {
        if (!amongEvents) {
            return gap.within(after, through);
        }
        return gap.to().isAfter(after) && !gap.to().isAfter(through) ? Optional.of(gap) : Optional.empty();
    }
}
