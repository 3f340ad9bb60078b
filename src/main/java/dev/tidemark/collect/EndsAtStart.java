package dev.tidemark.collect;

import dev.tidemark.event.id.Generation;
import dev.tidemark.event.id.Position;
import dev.tidemark.keeper.KeeperStream;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * The ends that the sources' archives had at this start. After a restore, these are their ends in the backup. A
 * collection that has lost its positions continues from there. Any thread.
 */
final class EndsAtStart {
    /** The position after each end, so that an empty source has an entry too. Null once nobody needs them. */
    private volatile @Nullable Positions ends = new Positions();

    /** Records a source's end. Called when the source opens, and so before it archives a new event. */
    void recordEnd(KeeperStream source) {
        Positions known = ends;
        if (known != null && isOpen(source)) {
            Generation generation = source.id().generation();
            synchronized (this) {
                if (known.of(generation).equals(Position.ZERO)) {
                    known.raise(generation, archived(source).next());
                }
            }
        }
    }

    synchronized Position of(KeeperStream source) {
        Positions known = ends;
        Position after = known == null ? Position.ZERO : known.of(source.id().generation());
        if (!after.equals(Position.ZERO)) {
            return after.previous();
        }
        return isOpen(source) ? archived(source) : source.newestKnown();
    }

    void forget() {
        ends = null;
    }

    private static boolean isOpen(KeeperStream source) {
        return IntStream.range(0, source.stripes())
                .anyMatch(stripe -> source.snapshot(stripe).isOpen());
    }

    /**
     * The end of an open source's archive. An adopted stream opens with its archive alone. Any other may open with a
     * loss at its end, which still needs its notice.
     */
    private static Position archived(KeeperStream source) {
        if (source.id().generation().isAdopted()) {
            return source.newestKnown();
        }
        return IntStream.range(0, source.stripes())
                .mapToObj(stripe -> source.published(stripe).folded)
                .reduce(Position.ZERO, Position::max);
    }
}
