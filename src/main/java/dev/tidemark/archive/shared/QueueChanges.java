package dev.tidemark.archive.shared;

import dev.tidemark.archive.ArchiveAppender;
import dev.tidemark.archive.shared.RowState.Mark;
import dev.tidemark.catalog.StreamRecord;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.StreamId;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Creates, changes and deletes the streams of a shared queue. Any thread. Futures complete on any thread, once the
 * change is fsynced.
 *
 * <p>Each change is one <i>entry</i> of the queue. A stream's <i>folder</i> is the directory with its own roll files,
 * and a <i>move</i> copies a young stream's events there. To <i>bury</i> a stream is to write its tombstone.
 *
 * <p>The deletion of a stream without a folder calls these methods in order:
 *
 * <ol>
 *   <li>{@link #bury} writes the tombstone. The caller then deletes the stream's keys in Redis.
 *   <li>{@link #removeFailedMove} deletes a partial folder, if there is one.
 *   <li>{@link #remove} drops the tombstone.
 * </ol>
 *
 * <p>If the stream has a folder, the folder's tombstone is written first, and decides. The calls are then:
 *
 * <ol>
 *   <li>{@link #buryWithFolder} writes a tombstone into the queue too. The deletion goes on if that fails.
 *   <li>{@link #finishBurying} makes up for such a failure, before the folder's copy in the tier is deleted.
 *   <li>{@link #removeWithFolder} drops the queue's tombstone, just before the folder's is removed.
 * </ol>
 */
public final class QueueChanges {
    private final SharedQueue queue;
    private final Rows rows;

    QueueChanges(SharedQueue queue) {
        this.queue = queue;
        rows = queue.rows;
    }

    public CompletableFuture<Void> create(StreamRecord record) {
        return change(record.id(), none -> EntryHeader.of(record));
    }

    public CompletableFuture<Void> replace(StreamRecord record) {
        return change(
                record.id(), header -> SharedQueue.living(header, record.id()).with(record));
    }

    public CompletableFuture<Void> storeKeyState(StreamId stream, String keyState) {
        return change(stream, header -> SharedQueue.living(header, stream).withKeyState(keyState));
    }

    /** Makes the next fold of a young stream verify its folder, whose files have changed unexpectedly. */
    public void requireFolderCheck(StreamId stream) {
        Optional.ofNullable(queue.row(stream)).ifPresent(row -> rows.mark(row, Mark.FOLDER_DOUBTED));
    }

    /**
     * Prepares a stream for becoming idle. A direct stream gets a row if it qualifies. Blocks; runs on the stream's
     * lane.
     *
     * @param lostThrough end of a loss that no event follows, which the next opening must find again; {@link Position#ZERO} for none
     */
    public CompletableFuture<Void> prepareIdle(StreamId stream, Position lostThrough) {
        ArchiveAppender folder = queue.findFolder(stream);
        if (folder != null && !queue.catalog().has(stream)) {
            queue.moves.enter(stream, folder);
        }
        Row row = queue.row(stream);
        if (row == null || !row.isYoung()) {
            return CompletableFuture.completedFuture(null);
        }
        if (row.is(Mark.FOLDER_BEGUN) && !row.hasFolder()) {
            // A failed first move has left a partial folder; remove it. The next start would take that folder for a
            // direct stream. An idle stream has no keys in Redis, and for a direct stream that would look like a loss.
            queue.folders.remove(stream);
            rows.unmark(row, Mark.FOLDER_BEGUN);
        }
        // Make sure that the newest entry is readable, while Redis still has the stream.
        new ArchiveParts(queue, row, stream).checkEnd();
        rows.makeIdle(row);
        Summary now = row.summary();
        // Events were moved to the folder, but the base isn't raised yet. Queue the stream for that step.
        if (queue.moves.hasUnfinishedMove(row, now)) {
            queue.moves.queueIfDue(row, now);
        }
        // An idle stream has only its row, so the summary must have the folder's current size and any loss at the
        // stream's end. Write an entry only if one of the two is new. A finished stream can't have such a loss.
        Base base = now.base();
        Base.Size size = base == null || folder == null ? null : queue.moves.size(stream, folder, now);
        boolean hasNewLoss = now.end().finish() == null && lostThrough.isAfter(now.mayReachThrough());
        if (!hasNewLoss && (base == null || size == null || size.equals(base.size()))) {
            return CompletableFuture.completedFuture(null);
        }
        return queue.writer().writeLater(Change.ofSummary(row, before -> {
            Base known = before.base();
            Summary sized = known == null || size == null ? before : before.with(known.with(size));
            return hasNewLoss ? sized.withSuspectedLoss(lostThrough) : sized;
        }));
    }

    /** Records that a stream is idle, so that its next use checks its newest entry again. */
    public void becameIdle(StreamId stream) {
        Optional.ofNullable(queue.row(stream)).ifPresent(row -> rows.unmark(row, Mark.CHECKED));
    }

    /** Deletes a stream. Its tombstone stays until {@link #remove}. */
    public CompletableFuture<Void> bury(StreamId stream) {
        return change(stream, header -> header == null ? null : header.tombstone());
    }

    /**
     * Writes a tombstone for a stream whose folder has just got one, if the stream still has a row. The tier may have
     * only a part of the folder. Without a tombstone in the tier's copy of the queue, a start from the tier could bring
     * that part back. So this tombstone stays until {@link #removeWithFolder}.
     */
    public CompletableFuture<Void> buryWithFolder(StreamId stream) {
        Row row = queue.row(stream);
        if (row == null) {
            return CompletableFuture.completedFuture(null);
        }
        rows.mark(row, Mark.ENDED_IN_FOLDER);
        return bury(stream);
    }

    /**
     * Removes the entry of a deleted stream, if there is one. Call this before removing the folder's tombstone.
     * Blocking I/O.
     */
    public void removeWithFolder(StreamId stream) {
        if (queue.row(stream) != null) {
            queue.writer()
                    .writeNow(Change.of(
                            stream.name().value(),
                            stream.generation().number(),
                            header -> header == null ? null : header.gone(queue.wallMs())));
        }
    }

    /**
     * Writes the tombstone that {@link #buryWithFolder} failed to write. Call this before deleting the folder's copy in
     * the tier. Blocking I/O.
     */
    public void finishBurying(StreamId stream) {
        Row row = queue.row(stream);
        if (row != null
                && row.is(Mark.ENDED_IN_FOLDER)
                && (row.kind() == EntryHeader.Kind.STREAM || row.is(Mark.LACKS_TOMBSTONE))) {
            queue.writer()
                    .writeNow(
                            Change.of(row.name, row.generation, header -> header == null ? null : header.tombstone()));
            rows.unmark(row, Mark.LACKS_TOMBSTONE);
        }
    }

    /**
     * Removes the partial folder that a failed move has left of a deleted stream. Call this before {@link #remove}.
     * Blocking I/O.
     */
    public void removeFailedMove(StreamId stream) {
        Row row = queue.row(stream);
        if (row != null && row.is(Mark.FOLDER_BEGUN)) {
            queue.folders.remove(stream);
        }
    }

    /** Takes a stream or its tombstone out of the queue. No error if there is neither. */
    public CompletableFuture<Void> remove(StreamId stream) {
        return queue.row(stream) == null
                ? CompletableFuture.completedFuture(null)
                : change(stream, header -> header == null ? null : header.gone(queue.wallMs()));
    }

    private CompletableFuture<Void> change(
            StreamId stream, Function<@Nullable EntryHeader, @Nullable EntryHeader> next) {
        return queue.writer()
                .writeLater(Change.of(stream.name().value(), stream.generation().number(), next));
    }
}
