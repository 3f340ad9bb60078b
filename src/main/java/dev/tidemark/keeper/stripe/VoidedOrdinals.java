package dev.tidemark.keeper.stripe;

import dev.tidemark.event.id.OrdinalRange;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;

/**
 * Remembers the ordinals of refused appends, so that they aren't mistaken for a loss. Ordinals at the end are simply
 * assigned again. Others are marked as void in the next append, because a separate write could disagree with the
 * appends. Owned by the stripe's keeper.
 *
 * <p>Example: appends with the ordinals 5 to 6 and 7 to 8 are in flight, and Redis refuses the first. The range 5 to 6
 * is <i>unwritten</i> until the next append carries it in its first event. From then on it is <i>written</i>, and it is
 * forgotten once the archive has recorded it. If Redis refuses both appends, the next event gets ordinal 5, and nothing
 * is void.
 */
public final class VoidedOrdinals {
    private final List<OrdinalRange> unwritten = new ArrayList<>();
    private final List<OrdinalRange> written = new ArrayList<>();
    private long archivedCount;

    public void add(OrdinalRange range) {
        unwritten.add(range);
    }

    /**
     * Takes back the ranges that end right below {@code next}, and returns the ordinal to assign next. Call it only
     * while nothing is in flight.
     */
    public long takeBack(long next) {
        unwritten.sort(Comparator.comparingLong(OrdinalRange::first));
        long first = next;
        while (!unwritten.isEmpty() && unwritten.get(unwritten.size() - 1).last() == first - 1) {
            first = unwritten.remove(unwritten.size() - 1).first();
        }
        return first;
    }

    /** The ranges that the next append must carry. They count as written from now on. */
    public List<OrdinalRange> takeUnwritten() {
        if (unwritten.isEmpty()) {
            return List.of();
        }
        List<OrdinalRange> taken = List.copyOf(unwritten);
        written.addAll(taken);
        unwritten.clear();
        return taken;
    }

    /**
     * Takes back the ranges of an append that wasn't stored itself. The next append carries them, unless the archive already accounts for
     * them.
     */
    public void giveBack(List<OrdinalRange> taken) {
        for (OrdinalRange range : taken) {
            if (written.remove(range)) {
                unwritten.add(range);
            }
        }
    }

    /** Forgets the ranges from {@code next} on, because these ordinals will be assigned again. */
    public void forgetFrom(long next) {
        unwritten.removeIf(range -> range.first() >= next);
    }

    /** All ranges that the archive doesn't account for yet, written or not. */
    public List<OrdinalRange> all() {
        return written.isEmpty() && unwritten.isEmpty()
                ? List.of()
                : Stream.concat(written.stream(), unwritten.stream()).toList();
    }

    /** Forgets the ranges at or below {@code ordinal}, because the archive accounts for them. */
    public void archived(long ordinal) {
        written.removeIf(range -> {
            boolean accounted = range.last() <= ordinal;
            archivedCount += accounted ? range.count() : 0;
            return accounted;
        });
    }

    /** Number of ordinals that the archive doesn't account for yet. */
    long count() {
        return all().stream().mapToLong(OrdinalRange::count).sum();
    }

    /** Number of ordinals that {@link #archived} has forgotten. */
    long archivedCount() {
        return archivedCount;
    }
}
