package dev.tidemark.archive.shared;

import dev.tidemark.archive.ArchiveException;
import dev.tidemark.archive.shared.SharedWriter.Change;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.StreamId;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The work that a shared queue does by itself: extends the index, drops the entries of streams that have moved, and compacts. All calls block. */
final class QueueUpkeep {
    private static final Logger LOG = LoggerFactory.getLogger(QueueUpkeep.class);

    /** Spare bytes below which a compaction removes the files one by one. That costs a search and an upload for each file. */
    private static final long SHORT_BYTES = 256L << 20;

    /** On a full disk, a compaction is worth it for this part of a file. */
    private static final int FILE_PART = 16;

    private final SharedLog log;
    private final Rows rows;
    private final SharedWriter writer;
    private final SharedQueue.Options options;
    private final LongSupplier wallMs;

    /** Streams that have a folder, and still an entry. */
    final Set<Row> moved = ConcurrentHashMap.newKeySet();
    /** The last entry of the newest compaction. */
    volatile long compactedThrough;

    // Guarded by the writer's lock.
    private @Nullable Compaction compaction;
    /** True if memory knows more than the files. */
    boolean needsCompaction;

    QueueUpkeep(SharedLog log, Rows rows, SharedWriter writer, SharedQueue.Options options, LongSupplier wallMs) {
        this.log = log;
        this.rows = rows;
        this.writer = writer;
        this.options = options;
        this.wallMs = wallMs;
    }

    /** See {@link SharedQueue#completeIndex}. */
    void completeIndex() {
        try {
            while (log.indexed() < log.end()) {
                long before = log.indexed();
                needsCompaction |= !log.extendIndex();
                if (log.indexed() == before) {
                    return;
                }
            }
        } catch (ArchiveException e) {
            LOG.warn("the index of the shared queue is completed later: {}", e.getMessage());
        }
    }

    /** See {@link SharedQueue#tend}. */
    boolean tend(Function<StreamId, Position> copied, Position queueCopied, long spareBytes) {
        writer.writing.lock();
        try {
            dropMoved(copied);
            if (log.indexed() < log.end()) {
                needsCompaction |= !log.extendIndex();
            }
            return compact(queueCopied.ms(), spareBytes) || log.indexed() < log.end() - 1_000;
        } finally {
            writer.writing.unlock();
        }
    }

    private void dropMoved(Function<StreamId, Position> copied) {
        moved.removeIf(row -> row.kind != Head.Kind.STREAM);
        writer.first(moved.stream()
                .filter(row -> !copied.apply(row.head().id())
                        .isBefore(Summary.decode(row.summary).last()))
                .map(row -> new Change(
                        row.name, row.generation, head -> head == null ? null : head.gone(wallMs.getAsLong()), null))
                .toList());
    }

    private boolean compact(long copied, long spareBytes) {
        Compaction running = compaction;
        if (rows.hasBuried) {
            // The events of a deleted stream go on time, also if Redis is away and its tombstone stays.
            rows.hasBuried = false;
            rows.removedMs = Math.min(rows.removedMs, wallMs.getAsLong());
        }
        if (running == null) {
            long removedMs = rows.removedMs;
            // A clock that was set back must not put an erasure off.
            boolean erases = removedMs != Long.MAX_VALUE
                    && Math.abs(wallMs.getAsLong() - removedMs) >= options.eraseWithinMs() / 4;
            long outdatedBytes = rows.writtenBytes - rows.liveBytes;
            boolean makesRoom = outdatedBytes > Math.max(spareBytes, options.fileBytes() / FILE_PART);
            boolean halfOutdated = outdatedBytes >= Math.max(rows.liveBytes, options.fileBytes());
            if (!erases && !halfOutdated && !makesRoom && !needsCompaction) {
                return false;
            }
            running = new Compaction(log, rows, writer);
            compaction = running;
            needsCompaction = false;
        }
        boolean more = running.step(copied, spareBytes < SHORT_BYTES);
        compactedThrough = Math.max(compactedThrough, running.end);
        if (running.isDone()) {
            needsCompaction |= !running.isComplete;
            compaction = null;
        }
        return more;
    }
}
