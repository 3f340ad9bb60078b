package dev.tidemark.keeper.stripe;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import dev.tidemark.catalog.StoredLoss;
import dev.tidemark.event.id.EventId;
import dev.tidemark.event.id.Position;

/**
 * Generates the ids of one stripe, strictly rising. An id is a millisecond, a fixed node and a sequence. A full
 * sequence carries into the millisecond, never into the node. So a burst borrows from the next millisecond, and a clock
 * that steps back neither stops the mint nor makes an id repeat. Owned by the stripe's keeper.
 */
public final class Mint {
    private static final int SEQUENCES = 1 << EventId.SEQUENCE_BITS;
    /**
     * The last sequence of a millisecond is reserved for fences. So a key's last id shows whether it comes from a
     * fence, or from an entry that is gone.
     */
    private static final int FENCE = SEQUENCES - 1;

    private final int node;

    /**
     * The millisecond and the sequence of the last id. The sequence {@link #FENCE} means that the millisecond is used
     * up, so that the next id lies in a later one.
     */
    private long cellMs = EventId.EPOCH_MS - 1;

    private int cellSequence = FENCE;
    private Position last = Position.ZERO;

    public Mint(int node) {
        this.node = node;
    }

    /** The next id: the smallest one above the last id, at a time of at least {@code clockMs}. */
    public Position next(long clockMs) {
        if (clockMs > cellMs) {
            cellMs = clockMs;
            cellSequence = 0;
        } else if (cellSequence + 1 < FENCE) {
            cellSequence++;
        } else {
            cellMs++;
            cellSequence = 0;
        }
        return at();
    }

    /**
     * A position above all assigned ids, at a time of at least {@code atLeastMs}. No entry ever has such a position.
     */
    Position fence(long atLeastMs) {
        if (atLeastMs > cellMs) {
            cellMs = atLeastMs;
        } else if (cellSequence == FENCE) {
            cellMs++;
        }
        cellSequence = FENCE;
        return at();
    }

    /** True for a position that {@link #fence} made, in any stripe. */
    public static boolean isFence(Position position) {
        return position.seq() <= EventId.LOW_MASK && (position.seq() & FENCE) == FENCE;
    }

    /**
     * A fence for a stripe that ends with a loss. Unlike an ordinary fence, it looks like the id of an entry that is
     * gone, so Redis keeps evidence of the loss. Its sequence is a fingerprint of the loss's end.
     *
     * <p>The next opening recognizes the fingerprint if the stream's record has that loss, and reports no further one.
     * Without the record, or in an older version, it reports a loss up to this fence.
     */
    Position fenceAfterLoss(long atLeastMs, Position through) {
        last = new Position(fence(Math.max(atLeastMs, last.ms() + 1)).ms(), sequenceAfterLoss(through));
        return last;
    }

    /** True if a key's last id is explained by this loss, and so indicates no further one. */
    public static boolean isFenceOf(StoredLoss loss, Position position) {
        return !position.isAfter(loss.through()) || position.seq() == sequenceAfterLoss(loss.through());
    }

    /** The sequence that identifies a loss by its end. It belongs to the highest node number, which no stripe has. */
    private static long sequenceAfterLoss(Position through) {
        // LOW_MASK has all bits of node number and sequence set. Subtract 2 and a hash of the end: the result keeps the
        // highest node number, and never has the sequence of an ordinary fence.
        return EventId.LOW_MASK - 2 - Math.floorMod(through.ms() + through.seq(), FENCE - 2);
    }

    /** Builds the id for the current millisecond and sequence, and makes it the last one. */
    private Position at() {
        last = new Position(cellMs, ((long) node << EventId.SEQUENCE_BITS) | cellSequence);
        return last;
    }

    /** A time that the next {@code count} ids don't reach if they begin at {@code clockMs}. */
    public long endMs(long clockMs, int count) {
        // A millisecond has FENCE ids. Add one millisecond for the started one, and one for the exclusive bound.
        return Math.max(clockMs, cellMs) + count / FENCE + 2;
    }

    /** Puts new ids into a later millisecond than {@code position}, because others may have used the ids up to there. */
    public void startAfter(Position position) {
        last = Position.max(last, position);
        if (position.ms() >= cellMs) {
            cellMs = position.ms();
            cellSequence = FENCE;
        }
    }

    /** Takes an imported id as the last one, and returns it. The id must be above {@link #last}. */
    @CanIgnoreReturnValue
    public Position imported(Position id) {
        last = id;
        boolean ours = id.seq() >>> EventId.SEQUENCE_BITS == node;
        cellMs = id.ms();
        // An id of another node number can't be continued within its millisecond, so that one counts as used up.
        cellSequence = ours ? (int) (id.seq() & FENCE) : FENCE;
        return id;
    }

    /** The last id that was assigned, imported or skipped; {@link Position#ZERO} at first. */
    public Position last() {
        return last;
    }
}
