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
 * The background work of a shared queue. The shard calls {@link #tend} periodically, and each call does three things:
 *
 * <ol>
 *   <li>It removes the rows of streams that have become direct, once the tier has their folders.
 *   <li>It extends the <i>index</i>, a second archive that repeats the header of each of the queue's entries, so that a
 *       start needn't read the events.
 *   <li>It begins a {@link Compaction} if one is due, or does the next step of the running one.
 * </ol>
 *
 * <p>A compaction writes each stream anew, and deletes the older files. On the way it <i>joins</i> each stream's body
 * and pieces into one body. That frees space, and it is also the only way in which deleted, pruned or erased events
 * leave the queue's files. The server promises a time for their removal, so {@link #beginCompaction} watches both space
 * and time. Calls may block.
 */
public final class QueueUpkeep {
    private static final Logger LOG = LoggerFactory.getLogger(QueueUpkeep.class);

    /**
     * With less spare disk space than this, a compaction removes the old files one by one. That frees space sooner, but
     * for each file it must scan all rows, and wait for an upload.
     */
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

    /** The last entry that a compaction has written. The compaction waits for the upload of the entries up to here. */
    volatile long compactedThrough;

    /** The running compaction. Used only by the thread that calls {@link #tend}. */
    private @Nullable Compaction compaction;

    /** True if the running compaction only saves space, and so pauses after each step. */
    private boolean isUnhurried;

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

    /** Verifies the queue's files, so that lost ones are noticed. Blocking I/O. */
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
        // rows.removedMs is the time of the first removal since the last compaction began, and the next one is timed
        // from there. If it is set, nothing more is needed. Otherwise write an entry of the kind GONE ("removed") that
        // belongs to no stream. Applying that entry sets removedMs, now and also after a restart.
        if (queue.exists() && queue.writer().locked(() -> rows.removedMs == Long.MAX_VALUE)) {
            var unused = queue.writer()
                    .writeLater(Change.of(EntryHeader.of(EntryHeader.Kind.MARK).gone(queue.wallMs())));
        }
    }

    /**
     * Requests a compaction for the sweep of an erasure. A compaction blanks the erased events that it copies. Blocking
     * I/O.
     */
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

    /**
     * Extends the index to the queue's end, for example after the index was lost. A start notices missing entries at
     * the queue's end by comparing it with the index, so a short index would hide such a loss.
     */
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
     * @param copied returns the position up to which the tier has a stream's folder; {@link Position#MAX} if nothing
     *     has to wait for the tier, as on a server without one
     * @param queueCopied that position for the queue itself
     * @param spareBytes free disk space beyond the needs of appends and folds; negative if some is lacking
     * @return true if there is more to do at once
     */
    public boolean tend(Function<StreamId, Position> copied, Position queueCopied, long spareBytes) {
        if (!queue.exists()) {
            return false;
        }
        boolean isDue = queue.writer().locked(() -> {
            dropDirectRows(copied);
            extendIndex();
            if (rows.hasBuried) {
                // A stream was deleted, and its events must leave the files within the promised time. Count that time
                // from now. The GONE entry that later removes the stream's row sets removedMs too. But that entry is
                // written only after the stream's keys in Redis are deleted, and Redis may be unreachable for long.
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

    /**
     * Writes an entry that removes the row of each direct stream whose folder in the tier has all events of that row.
     */
    private void dropDirectRows(Function<StreamId, Position> copied) {
        Set<Row> moved = queue.moves.direct;
        moved.removeIf(row -> row.kind() != EntryHeader.Kind.STREAM);
        queue.writer()
                .writeAhead(moved.stream()
                        .filter(row -> !copied.apply(row.header().id())
                                .isBefore(row.summary().last()))
                        // `copied` also passes events that the folder has lost. Those are uploaded from the row.
                        .filter(row ->
                                queue.host().isCopied(row.id(), row.summary().last()))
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
        // Besides a request, there are three reasons for a compaction:
        // - erases: removed events have waited long enough.
        // - makesRoom: the disk is nearly full, so that the outdated bytes exceed its spare space.
        // - halfOutdated: the outdated bytes fill at least one file, and outweigh the work of copying and joining
        //   everything else.
        boolean erases = isErasureDue();
        long outdatedBytes = rows.writtenBytes - rows.liveBytes;
        boolean makesRoom = outdatedBytes > Math.max(spareBytes, options.fileBytes() / FILE_PART);
        long joinBytes = rows.withPieces * (options.fileBytes() / JOINS_A_FILE);
        boolean halfOutdated = outdatedBytes >= Math.max(rows.liveBytes + joinBytes, options.fileBytes());
        if (!erases && !halfOutdated && !makesRoom && !needsCompaction) {
            return false;
        }
        isUnhurried = !erases && !makesRoom && !needsCompaction;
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

    /**
     * Does one step of the running compaction. Returns true if there is more to do at once.
     *
     * @param copied the queue's last entry that the tier has
     */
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
        boolean mayPause = isUnhurried && !needsCompaction && spareBytes >= SHORT_BYTES && running.isCopying();
        return more && !mayPause;
    }
}
