package dev.tidemark.group.journal;

import dev.tidemark.event.id.Gap;
import dev.tidemark.event.id.Position;
import java.util.List;

/**
 * A gap that a group is done with, and that reaches above its position because it has events within. Each new read tells the rest of such a
 * gap again.
 */
public record KnownGap(Position to, Gap.Reason reason, int member) {

    public static KnownGap of(Gap gap) {
        return new KnownGap(gap.to(), gap.reason(), gap.member());
    }

    /** Those of the gaps that reach above a position. */
    public static List<KnownGap> above(Position position, List<Gap> gaps) {
        return gaps.stream()
                .filter(gap -> gap.to().isAfter(position))
                .map(KnownGap::of)
                .toList();
    }
}
