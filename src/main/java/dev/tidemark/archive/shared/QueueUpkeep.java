package dev.tidemark.archive.shared;

import dev.tidemark.archive.ArchiveException;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.StreamId;
import java.util.Objects;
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
    /** So many joins cost as much as a file of copied bodies. Without this weight, small streams would be joined after each piece. */
    private static final int JOINS_A_FILE = 4_096;

    private final SharedQueue queue;
    private final SharedLog log;
    private final Rows rows;
    private final SharedWriter writer;
    private final QueueOptions options;
    private final LongSupplier wallMs;

    /** Direct streams that still have a row. */
    final Set<Row> moved = ConcurrentHashMap.newKeySet();
    /** The last entry of the newest compaction. */
    volatile long compactedThrough;

    /** Of the one thread that tends the queue. */
    private @Nullable Compaction compaction;
    /** True if memory knows more than the files. */
    volatile boolean needsCompaction;

    QueueUpkeep(SharedQueue queue, QueueOptions options) {
        this.queue = queue;
        this.options = options;
        log = queue.log();
        rows = queue.rows;
        writer = queue.writer();
        wallMs = queue::wallMs;
    }

    /** See {@link SharedQueue#completeIndex}. */
    void completeIndex() {
        try {
            while (log.indexed() < log.end()) {
                long before = log.indexed();
                extendIndex();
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
        boolean isDue = writer.locked(() -> {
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
        return goesOn || log.indexed() < log.end() - 1_000;
    }

    private void extendIndex() {
        if (log.indexed() < log.end() && !log.extendIndex()) {
            needsCompaction = true;
        }
    }

    private void dropMoved(Function<StreamId, Position> copied) {
        moved.removeIf(row -> row.kind != Head.Kind.STREAM);
        writer.first(moved.stream()
                .filter(row -> !copied.apply(row.head().id())
                        .isBefore(Summary.decode(row.summary).last()))
                .map(row -> Change.of(
                        row.name, row.generation, head -> head == null ? null : head.gone(wallMs.getAsLong())))
                .toList());
    }

    /** True if one was due. */
    private boolean beginCompaction(long spareBytes) {
        if (log.usedCopy.get()) {
            needsCompaction = true;
        }
        long removedMs = rows.removedMs;
        // A clock that was set back must not put an erasure off.
        boolean erases =
                removedMs != Long.MAX_VALUE && Math.abs(wallMs.getAsLong() - removedMs) >= options.erasesMs() / 4;
        long outdatedBytes = rows.writtenBytes - rows.liveBytes;
        boolean makesRoom = outdatedBytes > Math.max(spareBytes, options.fileBytes() / FILE_PART);
        long joinBytes = rows.withPieces * (options.fileBytes() / JOINS_A_FILE);
        boolean halfOutdated = outdatedBytes >= Math.max(rows.liveBytes + joinBytes, options.fileBytes());
        if (!erases && !halfOutdated && !makesRoom && !needsCompaction) {
            return false;
        }
        compaction = new Compaction(queue);
        needsCompaction = false;
        return true;
    }

    private boolean compact(long copied, long spareBytes) {
        Compaction running = Objects.requireNonNull(compaction);
        boolean more = running.step(copied, spareBytes < SHORT_BYTES);
        compactedThrough = Math.max(compactedThrough, running.end);
        if (running.isDone()) {
            compaction = null;
            log.usedCopy.set(false);
            if (!running.isComplete) {
                needsCompaction = true;
            }
        }
        return more;
    }
}
