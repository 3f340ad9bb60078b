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

/**
 * The background work of a shared queue: extends the index, drops the rows of streams that have become direct, and
 * compacts. Calls may block.
 *
 * <p>The <i>index</i> is a second archive that repeats the header of each entry, so that a start needn't read the
 * events. A <i>join</i> makes one body of a stream's old body and its pieces.
 */
public final class QueueUpkeep {
    private static final Logger LOG = LoggerFactory.getLogger(QueueUpkeep.class);

    /** Spare bytes below which a compaction removes the files one by one. That costs a search and an upload for each file. */
    static final long SHORT_BYTES = 256L << 20;

    /** On a nearly full disk, a compaction begins once the outdated bytes exceed 1/16 of a file's size. */
    static final int FILE_PART = 16;
    /**
     * Joining one stream's pieces is assumed to cost as much as copying 1/4,096 of a file. That cost delays a
     * compaction for space. Without it, small streams would be joined after each piece.
     */
    private static final int JOINS_A_FILE = 4_096;

    private final SharedQueue queue;
    private final Rows rows;
    private final QueueOptions options;
    private final LongSupplier wallMs;

    /** The last entry of the newest compaction. */
    volatile long compactedThrough;

    /** The running compaction. Used only by the thread that calls {@link #tend}. */
    private @Nullable Compaction compaction;

    private final CompactionPace pace;
    /** Wall-clock time of the last check for a due compaction. */
    private long checkedMs;
    /** True if a compaction was requested, for example because the rows have changes that the files lack. */
    private volatile boolean needsCompaction;

    // Compactions are numbered from 1. `compactions` is the number of the last one that began, and `completed` that of
    // the last one that removed all its old files. `sweepsAfter` is the value of `compactions` when a sweep was
    // requested. A compaction that was running then may have copied erased events already, so only a later one finishes
    // the sweep.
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

    /** Verifies the queue's files, so that lost ones are noticed. Blocks. */
    public void verify() {
        long unused = queue.log().verify();
    }

    /** Bytes on disk. */
    public long bytes() {
        return queue.exists() ? queue.log().bytes() : 0;
    }

    /**
     * Records that retention has pruned events which outdated entries may still hold, so that a compaction removes them
     * in time.
     */
    void recordPruning() {
        // If removedMs is set, a compaction is scheduled already. Otherwise write a GONE entry that belongs to no
        // stream. Applying that entry sets removedMs, also after a restart.
        if (queue.hasPieces() && queue.writer().locked(() -> rows.removedMs == Long.MAX_VALUE)) {
            var unused = queue.writer()
                    .writeLater(Change.of(EntryHeader.of(EntryHeader.Kind.MARK).gone(queue.wallMs())));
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

    /** Requests a compaction, which writes the rows' current state to the files. */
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
     * @param copied returns the position up to which the tier has a folder; {@link Position#MAX} if nothing waits for
     *     the tier
     * @param queueCopied that position for the queue itself
     * @param spareBytes free disk space beyond the needs of appends and folds; negative if some is lacking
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
                // A stream was deleted. Its events must leave the files within the promised time, so start that clock
                // now. The entry that removes the stream would start it too, but can't be written while Redis is
                // unreachable.
                rows.hasBuried = false;
                rows.removedMs = Math.min(rows.removedMs, wallMs.getAsLong());
            }
            return compaction != null || beginCompaction(spareBytes);
        });
        boolean goesOn = isDue && compact(queueCopied.ms(), spareBytes);
        // Also continue at once while the index lags by many entries.
        return goesOn || queue.log().indexed() < queue.log().end() - 1_000;
    }

    private void extendIndex() {
        // extendIndex() returns false if entries are unreadable. A compaction then writes all streams anew.
        if (queue.log().indexed() < queue.log().end() && !queue.log().extendIndex()) {
            needsCompaction = true;
        }
    }

    /** Takes the direct streams out of the queue whose folders the tier has. */
    private void dropMoved(Function<StreamId, Position> copied) {
        Set<Row> moved = queue.moves.direct;
        moved.removeIf(row -> row.kind() != EntryHeader.Kind.STREAM);
        queue.writer()
                .writeAhead(moved.stream()
                        .filter(row -> !copied.apply(row.header().id())
                                .isBefore(row.summary().last()))
                        .sorted(Comparator.comparingLong(row -> row.generation))
                        .map(row -> Change.of(
                                row.name,
                                row.generation,
                                header -> header == null ? null : header.gone(wallMs.getAsLong())))
                        .toList());
    }

    /** Begins a compaction if one is due, and then returns true. */
    private boolean beginCompaction(long spareBytes) {
        // Entries had to be read from the tier. A compaction writes them back to the disk.
        if (queue.log().usedCopy.get()) {
            needsCompaction = true;
        }
        // Besides a request, there are three reasons for a compaction. Removed events have waited long enough (erases).
        // The outdated bytes exceed the disk's spare room (makesRoom). Or the outdated bytes fill at least one file,
        // and outweigh the work of copying and joining everything else (halfOutdated).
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

    /**
     * True if removed events have waited long enough for a compaction. A clock that was set back, during this process
     * or before it, doesn't prolong the wait.
     */
    private boolean isErasureDue() {
        long nowMs = wallMs.getAsLong();
        long setBackMs = Math.max(0, checkedMs - nowMs);
        checkedMs = nowMs;
        if (rows.removedMs == Long.MAX_VALUE) {
            return false;
        }
        // If the clock was set back since the last check, move the time of the removal back as well. A time from an
        // earlier process may still lie in the future, which abs() handles.
        rows.removedMs -= setBackMs;
        return Math.abs(nowMs - rows.removedMs) >= pace.waitMs(rows.liveBytes);
    }

    private boolean compact(long copied, long spareBytes) {
        Compaction running = Objects.requireNonNull(compaction);
        boolean more = running.step(copied, spareBytes < SHORT_BYTES);
        compactedThrough = Math.max(compactedThrough, running.rewrittenThrough);
        if (running.isDone()) {
            compaction = null;
            queue.log().usedCopy.set(false);
            if (running.isComplete) {
                completed = compactions;
                pace.completed(wallMs.getAsLong());
            } else {
                // Some old files had to stay, so try again with another compaction.
                needsCompaction = true;
            }
        }
        return more;
    }
}
