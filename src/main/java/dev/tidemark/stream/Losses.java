package dev.tidemark.stream;

import dev.tidemark.event.id.Gap;
import dev.tidemark.event.id.OrdinalRange;
import dev.tidemark.event.id.Position;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The losses that the owner of a stripe knows of, or those of all stripes. Immutable, and part of a snapshot, so that readers get events and
 * losses together. Lost acknowledged events stay here while the stripe is open. Unread entries of an adopted key leave with the events around
 * them.
 */
public record Losses(List<Loss> all) {
    public static final Losses NONE = new Losses(List.of());

    public static Losses of(Loss... losses) {
        return new Losses(List.of(losses));
    }

    public Losses and(List<Loss> more) {
        return more.isEmpty()
                ? this
                : new Losses(Stream.concat(all.stream(), more.stream()).toList());
    }

    /** The same losses, with some in a later state. */
    public Losses advanced(Loss.State next, Predicate<Loss> which) {
        if (all.isEmpty()) {
            return this;
        }
        Stream<Loss> advanced = all.stream().map(loss -> which.test(loss) ? loss.with(next) : loss);
        return new Losses(advanced.toList());
    }

    /** The losses that stay when memory begins above {@code floor}. */
    public Losses keptAbove(Position floor) {
        Predicate<Loss> stays = loss -> !loss.isUnread()
                || loss.state() != Loss.State.ARCHIVED
                || !loss.through().isBefore(floor);
        return all.isEmpty() ? this : new Losses(all.stream().filter(stays).toList());
    }

    /** The end of the last loss; {@link Position#ZERO} if there is none. */
    public Position through() {
        return all.isEmpty() ? Position.ZERO : all.stream().map(Loss::through).reduce(Position.ZERO, Position::max);
    }

    /** The ranges in which acknowledged events are lost, rising. */
    public List<Gap> ofAcknowledged() {
        return all.isEmpty()
                ? List.of()
                : Gap.joined(all.stream()
                        .filter(loss -> !loss.isUnread())
                        .map(Loss::gap)
                        .toList());
    }

    /** The gaps for a reader that goes through memory from one position to another. Each is the part of a loss that the reader passes. */
    public List<Gap> between(Position after, Position through) {
        if (all.isEmpty()) {
            return List.of();
        }
        List<Gap> gaps = between(after, through, List.of());
        for (Loss loss : all) {
            if (loss.kind() == Loss.Kind.UNREAD) {
                loss.gap().within(after, through).ifPresent(gaps::add);
            } else if (loss.isUnread()
                    && loss.through().isAfter(after)
                    && !loss.through().isAfter(through)) {
                gaps.add(loss.gap());
            }
        }
        return gaps;
    }

    /**
     * The gaps for a reader of the archive, which records unread entries itself. A loss in this list is reported only from the list: the fold archives the loss
     * within the same ends, but at a position that a reader reaches later.
     *
     * @param archived the gaps of the archive's page
     */
    public List<Gap> between(Position after, Position through, List<Gap> archived) {
        List<Gap> gaps = new ArrayList<>(archived);
        for (Loss loss : all) {
            gaps.removeIf(gap ->
                    !loss.isUnread() && loss.gap().contains(gap) && gap.to().isAfter(loss.watermark()));
        }
        ofAcknowledged().forEach(gap -> gap.within(after, through).ifPresent(gaps::add));
        return gaps;
    }

    /** The first loss of acknowledged events that has one of these ordinals; null if there is none. */
    public @Nullable Loss withAnyOf(OrdinalRange ordinals) {
        return allWithAnyOf(ordinals).findFirst().orElse(null);
    }

    /** The earliest start of the losses of acknowledged events that have one of these ordinals; {@link Position#MAX} if there is none. */
    public Position startOf(OrdinalRange ordinals) {
        return allWithAnyOf(ordinals).map(Loss::from).reduce(Position.MAX, Position::min);
    }

    private Stream<Loss> allWithAnyOf(OrdinalRange ordinals) {
        return all.stream()
                .filter(loss -> !loss.isUnread()
                        && (loss.ordinals().contains(ordinals.first())
                                || ordinals.contains(loss.ordinals().first())));
    }

    /** The ordinal that the {@link Loss.Kind#END} of a stripe has left free; 0 if there is none. */
    public long freeOrdinal() {
        for (int i = 0; i < all.size(); i++) {
            Loss loss = all.get(i);
            if (loss.kind() == Loss.Kind.END) {
                return loss.ordinals().last();
            }
        }
        return 0;
    }

    /** True for a lost entry that has come back with a backup of Redis, after its ordinal was assigned again. */
    public boolean excludes(long ordinal, Position entry) {
        for (Loss loss : all) {
            if (loss.kind() == Loss.Kind.END && ordinal >= loss.ordinals().last() && !entry.isAfter(loss.through())) {
                return true;
            }
        }
        return false;
    }
}
