package dev.tidemark.archive.shared;

import dev.tidemark.archive.ArchiveReader;
import dev.tidemark.archive.QueueCopy;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.StreamId;
import java.util.Objects;
import java.util.function.BiPredicate;
import org.jspecify.annotations.Nullable;

/** Compares a shared queue with its copy in the tier, and says which entries the copy needs. Any thread. */
public final class QueueInTier {
    private final SharedQueue queue;
    private final Rows rows;

    QueueInTier(SharedQueue queue) {
        this.queue = queue;
        rows = queue.rows;
    }

    /** Lets entries that the disk lacks come from the tier. */
    public void copiedTo(QueueCopy copy) {
        queue.log().copy = copy;
    }

    /** False if the tier has entries that this queue never had, as after an older copy of the data directory. Blocks. */
    public boolean continuesCopy() {
        return !queue.exists() || queue.log().continuesCopy();
    }

    /**
     * The position up to which a copy of the queue has a stream, also one that is moving; {@link Position#ZERO} for others.
     *
     * @param copied the end of that copy
     * @param hasFolder true if a folder's copy reaches a position. The recent part is worth nothing after a hole
     */
    public Position copiedOf(StreamId stream, Position copied, BiPredicate<StreamId, Position> hasFolder) {
        // Before the first look at the tier, the end of the restored queue stands.
        if (!copied.equals(Position.ZERO)) {
            rows.copiedThrough = copied.ms();
        }
        RowState state = queue.state(stream);
        if (state == null) {
            return Position.ZERO;
        }
        Position base = Objects.requireNonNullElse(state.base(), Base.EMPTY).last();
        return base.equals(Position.ZERO) || hasFolder.test(stream, base) ? state.copied(copied.ms()) : Position.ZERO;
    }

    /** True if a copy of the queue that ends there has the newest entry of a stream, and so its record and its losses too. */
    public boolean isCopied(StreamId stream, Position copied) {
        Row row = queue.row(stream);
        return row != null && row.state().entry() <= copied.ms();
    }

    /** The archive that has the entries; null if there is no queue. */
    public @Nullable ArchiveReader entries() {
        return queue.exists() ? queue.log().entries() : null;
    }

    /** The entries up to here are outdated, also in a copy. */
    public Position cut() {
        return SharedLog.at(queue.log().pruned());
    }

    /**
     * The entries up to here should reach the tier at once, because a compaction waits for that, or because they tell which streams
     * there are.
     */
    public Position awaited() {
        return SharedLog.at(Math.max(queue.upkeep().compactedThrough, rows.awaitedThrough));
    }
}
