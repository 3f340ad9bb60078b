package dev.tidemark.archive.shared;

import dev.tidemark.archive.ArchiveException;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.StreamId;
import java.util.Comparator;
import java.util.Objects;
import java.util.Set;
import java.util.function.Function;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The work that a shared queue does by itself: extends the index, drops the entries of streams that have moved, and compacts. Calls may block. */
public final class QueueUpkeep {
    private static final Logger LOG = LoggerFactory.getLogger(QueueUpkeep.class);

    /** Spare bytes below which a compaction removes the files one by one. That costs a search and an upload for each file. */
    static final long SHORT_BYTES = 256L << 20;

    /** On a full disk, a compaction is worth it for this part of a file. */
    static final int FILE_PART = 16;
    /** So many joins cost as much as a file of copied bodies. Without this weight, small streams would be joined after each piece. */
    private static final int JOINS_A_FILE = 4_096;

    private final SharedQueue queue;
    private final Rows rows;
    private final QueueOptions options;
    private final LongSupplier wallMs;

    /** The last entry of the newest compaction. */
    volatile long compactedThrough;

    /** Of the one thread that tends the queue. */
    private @Nullable Compaction compaction;

    private final CompactionPace pace;
    /** The clock at the last look for a due compaction. */
    private long lookedMs;
    /** True if memory knows more than the files. */
    private volatile boolean needsCompaction;

    // Numbers of compactions: the last that began, the last that was complete, and the last before a sweep.
    private long compactions;
    private volatile long completed;
    private volatile long sweepsAfter;

    QueueUpkeep(SharedQueue queue, QueueOptions options) {
        this.queue = queue;
        this.options = options;
        rows = queue.rows;
        wallMs = queue::wallMs;
        pace = new CompactionPace(options.erasesMs());
    }

    /** True if unreadable entries have cost events since the last call. */
    public boolean takeLoss() {
        return queue.hasLostEvents.getAndSet(false);
    }

    /** Finds out whether files were lost. Blocks. */
    public void prove() {
        long unused = queue.log().prove();
    }

    /** Bytes on disk. */
    public long bytes() {
        return queue.exists() ? queue.log().bytes() : 0;
    }

    /** Notes that retention has removed events which outdated entries may still have. */
    void pruned() {
        if (queue.hasPieces() && queue.writer().locked(() -> rows.removedMs == Long.MAX_VALUE)) {
            var unused = queue.writer().later(Change.of(Head.of(Head.Kind.MARK).gone(queue.wallMs())));
        }
    }

    /** Asks for a compaction. Blocks. */
    public void sweep() {
        sweepsAfter = queue.writer().locked(() -> {
            needsCompaction = true;
            return compactions;
        });
    }

    /** True once a compaction that began after {@link #sweep} has removed the older files. */
    public boolean isSwept() {
        return completed > sweepsAfter;
    }

    /** True while a direct stream has a row, whose record and events are outdated. */
    public boolean isLeaving(StreamId stream) {
        Row row = queue.row(stream);
        return row != null && !row.isYoung();
    }

    /** Has the files brought up to what memory knows. */
    void compactSoon() {
        needsCompaction = true;
    }

    /** Brings the index up to date, which may have been lost. Until then, a loss of the queue's end would go unnoticed. */
    public void completeIndex() {
        if (!queue.exists()) {
            return;
        }
        try {
            while (queue.log().indexed() < queue.log().end()) {
                long before = queue.log().indexed();
                extendIndex();
                if (queue.log().indexed() == before) {
                    return;
                }
            }
        } catch (ArchiveException e) {
            LOG.warn("the index of the shared queue is completed later: {}", e.getMessage());
        }
    }

    /**
     * Does a bounded part of the work.
     *
     * @param copied gives the position up to which the tier has a folder, and the queue itself; {@link Position#MAX} if nothing waits for it
     * @param spareBytes room on the disk beyond that which appends and folds need; negative if some is lacking
     * @return true if there is more to do at once
     */
    public boolean tend(Function<StreamId, Position> copied, Position queueCopied, long spareBytes) {
        if (!queue.exists()) {
            return false;
        }
        boolean isDue = queue.writer().locked(() -> {
            dropMoved(copied);
            extendIndex();
            if (rows.hasBuried) {
                // The events of a deleted stream go on time, also if Redis is away and its tombstone stays.
                rows.hasBuried = false;
                rows.removedMs = Math.min(rows.removedMs, wallMs.getAsLong());
            }
            return compaction != null || beginCompaction(spareBytes);
        });
        boolean goesOn = isDue && compact(queueCopied.ms(), spareBytes);
        return goesOn || queue.log().indexed() < queue.log().end() - 1_000;
    }

    private void extendIndex() {
        if (queue.log().indexed() < queue.log().end() && !queue.log().extendIndex()) {
            needsCompaction = true;
        }
    }

    private void dropMoved(Function<StreamId, Position> copied) {
        Set<Row> moved = queue.moves.direct;
        moved.removeIf(row -> row.kind() != Head.Kind.STREAM);
        queue.writer()
                .first(moved.stream()
                        .filter(row -> !copied.apply(row.head().id())
                                .isBefore(row.summary().last()))
                        .sorted(Comparator.comparingLong(row -> row.generation))
                        .map(row -> Change.of(
                                row.name, row.generation, head -> head == null ? null : head.gone(wallMs.getAsLong())))
                        .toList());
    }

    /** True if one was due. */
    private boolean beginCompaction(long spareBytes) {
        if (queue.log().usedCopy.get()) {
            needsCompaction = true;
        }
        boolean erases = isErasureDue();
        long outdatedBytes = rows.writtenBytes - rows.liveBytes;
        boolean makesRoom = outdatedBytes > Math.max(spareBytes, options.fileBytes() / FILE_PART);
        long joinBytes = rows.withPieces * (options.fileBytes() / JOINS_A_FILE);
        boolean halfOutdated = outdatedBytes >= Math.max(rows.liveBytes + joinBytes, options.fileBytes());
        if (!erases && !halfOutdated && !makesRoom && !needsCompaction) {
            return false;
        }
        compaction = new Compaction(queue);
        pace.began(wallMs.getAsLong(), rows.liveBytes);
        compactions++;
        needsCompaction = false;
        return true;
    }

    /** A clock that was set back, while this process ran or before, must not put an erasure off. */
    private boolean isErasureDue() {
        long nowMs = wallMs.getAsLong();
        long setBackMs = Math.max(0, lookedMs - nowMs);
        lookedMs = nowMs;
        if (rows.removedMs == Long.MAX_VALUE) {
            return false;
        }
        rows.removedMs -= setBackMs;
        return Math.abs(nowMs - rows.removedMs) >= pace.waitMs(rows.liveBytes);
    }

    private boolean compact(long copied, long spareBytes) {
        Compaction running = Objects.requireNonNull(compaction);
        boolean more = running.step(copied, spareBytes < SHORT_BYTES);
        compactedThrough = Math.max(compactedThrough, running.end);
        if (running.isDone()) {
            compaction = null;
            queue.log().usedCopy.set(false);
            if (running.isComplete) {
                completed = compactions;
                pace.completed(wallMs.getAsLong());
            } else {
                needsCompaction = true;
            }
        }
        return more;
    }
}
