package dev.tidemark.group.journal;

import dev.tidemark.event.id.Gap;
import dev.tidemark.event.id.Position;
import java.util.List;

/**
 * A gap that a group has already passed, but that ends above its position because events survived inside it. Each new
 * read reports the rest of such a gap again, so the group remembers it to skip that report.
 *
 * <p>The gap's start isn't stored, because each read reports the gap only from where that read begins.
 *
 * @param to the gap's end, inclusive
 * @param member the member of a spread stream whose events are missing; {@link Gap#NO_MEMBER} in other streams
 */
public record KnownGap(Position to, Gap.Reason reason, int member) {

    public static KnownGap of(Gap gap) {
        return new KnownGap(gap.to(), gap.reason(), gap.member());
    }

    /** Selects the gaps that end above a position. */
    public static List<KnownGap> above(Position position, List<Gap> gaps) {
        return gaps.stream()
                .filter(gap -> gap.to().isAfter(position))
                .map(KnownGap::of)
                .toList();
    }
}
