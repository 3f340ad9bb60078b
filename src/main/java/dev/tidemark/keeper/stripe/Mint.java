package dev.tidemark.keeper.stripe;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import dev.tidemark.catalog.StoredLoss;
import dev.tidemark.event.id.EventId;
import dev.tidemark.event.id.Position;

/**
 * Generates the ids of one stripe, strictly rising. Owned by the stripe's keeper.
 *
 * <p>An id has three fields: a millisecond, a <i>node number</i> of 10 bits, and a <i>sequence</i> of 12 bits. The node
 * number is no server. It is the index of the stripe, or of the member in a spread stream, and keeps their ids apart.
 * The sequence counts the ids within a millisecond. {@link Position#seq} holds both: {@code node * 4096 + sequence}.
 *
 * <p>If a millisecond's sequences are used up, the mint continues in the next millisecond. So a burst borrows from the
 * future, and a clock that steps back neither stops the mint nor makes an id repeat.
 *
 * <p>The mint also makes the positions for <i>fences</i>. After a kill or a lost connection, old appends may still be
 * on their way to Redis. So the keeper raises the last id of the stripe's Redis key to such a position, without adding
 * an entry. Redis then refuses every entry at or below it.
 */
public final class Mint {
    private static final int SEQUENCES = 1 << EventId.SEQUENCE_BITS;
    /**
     * The last sequence of a millisecond, 4095, which only fences get. Suppose that a Redis key's last id lies above
     * its newest entry. With this sequence, the id comes from a fence. With another, it stands for an entry that is
     * gone. The value also serves as the bit mask of the sequence.
     */
    private static final int FENCE = SEQUENCES - 1;

    /** The node number in all ids of this mint. */
    private final int node;

    /**
     * The <i>cell</i> is the pair from which the mint counts on: this millisecond, and {@link #cellSequence}. They are
     * those of the last id. The sequence {@link #FENCE} means that the millisecond is used up, so that the next id lies
     * in a later one.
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
     * The position for an ordinary fence: above all assigned ids, at a time of at least {@code atLeastMs}. No entry
     * ever has such a position. Later ids lie above it.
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
        // LOW_MASK covers node number and sequence. A larger value can't come from a mint.
        return position.seq() <= EventId.LOW_MASK && (position.seq() & FENCE) == FENCE;
    }

    /**
     * The position for the fence of a stripe whose newest events are lost. A fence overwrites the key's last id, which
     * may be the only evidence of the loss. An ordinary fence would show the next opening that nothing is missing. So
     * this one looks like the id of an entry that is gone.
     *
     * <p>The next opening must not report the same loss as a second one, though. So the fence's sequence is a
     * <i>fingerprint</i>, a hash of the loss's end. If the stream's record has a loss with that fingerprint, the
     * opening reports only that loss. Without the record, it reports a loss up to this fence.
     *
     * @param through the end of the loss
     */
    Position fenceAfterLoss(long atLeastMs, Position through) {
        last = new Position(fence(Math.max(atLeastMs, last.ms() + 1)).ms(), sequenceAfterLoss(through));
        return last;
    }

    /**
     * True if this loss explains {@code position}, the last id of a Redis key, so that the id indicates no further
     * loss. Either the id doesn't lie beyond the loss, or it has the loss's fingerprint.
     */
    public static boolean isFenceOf(StoredLoss loss, Position position) {
        return !position.isAfter(loss.through()) || position.seq() == sequenceAfterLoss(loss.through());
    }

    /** The fingerprint of a loss that ends at {@code through}, as a value for {@link Position#seq}. */
    private static long sequenceAfterLoss(Position through) {
        // LOW_MASK is node number 1023, which no stripe has, with sequence 4095. The hash is 0 to 4092. Subtracting it
        // and 2 more gives a sequence from 4093 down to 1. So the node number stays 1023, and the sequence is never
        // that of an ordinary fence.
        return EventId.LOW_MASK - 2 - Math.floorMod(through.ms() + through.seq(), FENCE - 2);
    }

    /** Builds the id for the current millisecond and sequence, and makes it the last one. */
    private Position at() {
        last = new Position(cellMs, ((long) node << EventId.SEQUENCE_BITS) | cellSequence);
        return last;
    }

    /**
     * A time that the next {@code count} ids don't reach if they begin at {@code clockMs}. The id reservation must
     * reach up to there before they are assigned.
     */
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
