package dev.tidemark.search;

import dev.tidemark.event.ReservedType;
import dev.tidemark.event.chunk.Slice;
import dev.tidemark.event.filter.KeyPath;
import dev.tidemark.event.filter.Selection;
import dev.tidemark.event.id.EventId;
import dev.tidemark.event.id.Gap;
import dev.tidemark.event.id.Position;
import dev.tidemark.read.ReadPage;
import java.util.Collections;
import java.util.List;

/**
 * One reader's copy of a part of an index. It decides on the events between two positions, so the index may change or
 * go meanwhile. One thread at a time.
 */
final class KeyWindow implements Selection {
    /** Most events of {@link #newest}. */
    static final int EVENTS_MAX = 8_192;

    private static final int POSITION_BYTES = 40;

    /** Exclusive. */
    final Position after;

    /** Inclusive. Any later event is wanted. */
    final Position through;

    /** The newest events of their keys, in rising order. */
    private final List<Position> newest;

    /** Covers the events without a key. */
    private final Spans keyless;

    /** The parts that the index couldn't read. Their events are all wanted, in case they have come back. */
    private final List<Gap> damage;

    private final KeyPath path;

    /** The last result of {@link #newestFrom}, as an index. It mostly holds for the next event too. */
    private int next;

    KeyWindow(Position after, Position through, List<Position> newest, Spans keyless, List<Gap> damage, KeyPath path) {
        this.after = after;
        this.through = through;
        this.newest = newest;
        this.keyless = keyless;
        this.damage = damage;
        this.path = path;
    }

    long heapBytes() {
        return (long) newest.size() * POSITION_BYTES;
    }

    @Override
    public boolean wants(long ms, long seq, String type, byte[] source, int from, int length) {
        Position id = new Position(ms, seq);
        return id.isAfter(through)
                || ReservedType.is(type)
                || newestFrom(id).equals(id)
                || (keyless.meet(id, id) && path.exactKey(type, source, from, length) == null)
                || isDamaged(id);
    }

    @Override
    public boolean mayWant(Position first, Position last) {
        return last.isAfter(through)
                || !newestFrom(first).isAfter(last)
                || keyless.meet(first, last)
                || !damage.isEmpty();
    }

    /** The first of the newest events at or after a position; {@link Position#MAX} if there is none. */
    private Position newestFrom(Position first) {
        if (newestAt(next).isBefore(first) || (next > 0 && !newest.get(next - 1).isBefore(first))) {
            int found = Collections.binarySearch(newest, first);
            next = found < 0 ? -found - 1 : found;
        }
        return newestAt(next);
    }

    private Position newestAt(int index) {
        return index < newest.size() ? newest.get(index) : Position.MAX;
    }

    private boolean isDamaged(Position id) {
        return !damage.isEmpty()
                && damage.stream()
                        .anyMatch(gap -> id.isAfter(gap.from())
                                && !id.isAfter(gap.to())
                                && (gap.member() == Gap.NO_MEMBER
                                        || gap.member() == EventId.of(id).node()));
    }

    /** True if a page shows that files were damaged or repaired since the index was built. */
    boolean isOutdatedBy(ReadPage page) {
        for (Slice slice : damage.isEmpty() ? List.<Slice>of() : page.events()) {
            for (int i = slice.from(); i < slice.to(); i++) {
                if (!ReservedType.is(slice.chunk().type(i)) && isDamaged(slice.position(i))) {
                    return true;
                }
            }
        }
        return page.gaps().stream()
                .filter(gap -> gap.reason() == Gap.Reason.DAMAGED && gap.from().isBefore(through))
                .anyMatch(gap -> damage.stream()
                        .noneMatch(known -> known.within(gap.from(), gap.to()).isPresent()));
    }
}
