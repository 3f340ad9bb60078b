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
 *
 * @param after exclusive
 * @param through inclusive. Any later event is wanted
 * @param newest the newest events of their keys, in rising order
 * @param keyless covers the events without a key
 * @param damage the parts that the index couldn't read. Their events are all wanted, in case they have come back
 */
record KeyWindow(Position after, Position through, List<Position> newest, Spans keyless, List<Gap> damage, KeyPath path)
        implements Selection {
    /** Most events of {@link #newest}. */
    static final int EVENTS_MAX = 8_192;

    private static final int POSITION_BYTES = 40;

    long heapBytes() {
        return (long) newest.size() * POSITION_BYTES;
    }

    @Override
    public boolean wants(long ms, long seq, String type, byte[] source, int from, int length) {
        Position id = new Position(ms, seq);
        return id.isAfter(through)
                || ReservedType.is(type)
                || Collections.binarySearch(newest, id) >= 0
                || (keyless.meet(id, id) && path.exactKey(type, source, from, length) == null)
                || isDamaged(id);
    }

    @Override
    public boolean mayWant(Position first, Position last) {
        int found = Collections.binarySearch(newest, first);
        int next = found < 0 ? -found - 1 : found;
        return last.isAfter(through)
                || (next < newest.size() && !newest.get(next).isAfter(last))
                || keyless.meet(first, last)
                || !damage.isEmpty();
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
