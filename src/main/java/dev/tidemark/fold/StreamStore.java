package dev.tidemark.fold;

import dev.tidemark.archive.ArchiveAppender;
import dev.tidemark.archive.shared.SharedQueue;
import dev.tidemark.catalog.CatalogEntry;
import dev.tidemark.catalog.RecordStore;
import dev.tidemark.catalog.RecordText;
import dev.tidemark.catalog.StreamRecord;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.livelog.LiveLogAdmin;
import dev.tidemark.runtime.CallerContext;
import dev.tidemark.stream.AdoptedKeyState;
import dev.tidemark.stream.LiveStream;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Creates, changes and deletes streams, wherever they are stored: in the shared queue, in their own folder, or in both.
 * Callers needn't know which. Any thread.
 *
 * <p>A young stream's move to its folder runs on the stream's lane. Each change of a young stream is submitted on that
 * lane too, so that it can't overlap with a move. The change then waits for its fsync without holding the lane.
 *
 * <p>A young stream has a <i>row</i> in the shared queue's catalog, and may also have a folder with older events. A
 * direct stream has a folder. To <i>bury</i> a stream is to write its tombstone.
 */
public final class StreamStore implements RecordStore, AdoptedKeyState.Store {
    private static final Logger LOG = LoggerFactory.getLogger(StreamStore.class);

    private final SharedQueue queue;
    private final ArchiveStreamStore folders;
    private final LiveLogAdmin liveLog;
    private final FoldWorkers fold;
    private final Runnable removed;
    private final CallerContext callers;

    /** @param removed called each time a deleted young stream has been removed from Redis and from the shared queue */
    public StreamStore(
            SharedQueue queue,
            ArchiveStreamStore folders,
            LiveLogAdmin liveLog,
            FoldWorkers fold,
            Runnable removed,
            CallerContext callers) {
        this.queue = queue;
        this.folders = folders;
        this.liveLog = liveLog;
        this.fold = fold;
        this.removed = removed;
        this.callers = callers;
    }

    /**
     * The whole archive of a stream: its folder and its part in the shared queue. Fails like {@link
     * ArchiveStreamStore#archive}.
     */
    public ArchiveAppender archive(StreamId stream) {
        // Ask the shared queue first, because the store of folders forgets a young stream that becomes idle.
        ArchiveAppender young = queue.catalog().has(stream) ? queue.archive(stream) : null;
        return young == null ? queue.archive(stream, folders.archive(stream)) : young;
    }

    /** The part of a stream's archive that lies in its own folder, without the shared queue. */
    public ArchiveAppender folder(StreamId stream) {
        ArchiveAppender ofYoung = queue.catalog().hasFolder(stream) ? queue.findFolder(stream) : null;
        return ofYoung == null ? folders.archive(stream) : ofYoung;
    }

    /**
     * Checks a stream for missing files. Returns true if its folder has lost its newest files, or if the shared queue
     * has lost events of the stream. Blocking I/O.
     */
    public boolean checkFiles(StreamRecord record) {
        StreamId stream = record.id();
        boolean hasChanged = (folders.has(stream) || queue.catalog().hasFolder(stream)) && folders.checkFiles(record);
        if (hasChanged) {
            queue.changes().requireFolderCheck(stream);
        }
        return hasChanged || (queue.catalog().has(stream) && queue.catalog().hasLost(stream));
    }

    /**
     * Moves a young stream's events from the shared queue to its folder, if that is due. Runs between the stream's
     * folds.
     */
    public Future<Void> tend(StreamId stream) {
        return fold.of(stream)
                .exclusively(stream, Executors.callable(() -> queue.moves().tend(stream)))
                .mapEmpty();
    }

    /** True if a stream has files of its own. */
    public boolean hasFolder(StreamId stream) {
        return !queue.catalog().has(stream) || queue.catalog().hasFolder(stream);
    }

    /** Runs blocking work between the folds of a stream. */
    public <T> Future<T> betweenFolds(StreamId stream, Callable<T> work) {
        return fold.of(stream).exclusively(stream, work);
    }

    private Future<Void> written(StreamId stream, CompletableFuture<Void> write) {
        Promise<Void> done = callers.promise();
        var unused = write.whenComplete(done::complete);
        return done.future().recover(failure -> ArchiveStreamStore.notWritten(stream, failure));
    }

    /**
     * Applies a change to the stream's row in the shared queue if the stream has no folder, and otherwise to the
     * folder.
     */
    private Future<Void> change(
            StreamId stream, Supplier<CompletableFuture<Void>> young, Supplier<Future<Void>> folder) {
        BooleanSupplier lacksFolder =
                () -> queue.catalog().has(stream) && !queue.catalog().hasFolder(stream);
        return lacksFolder.getAsBoolean() ? onLane(stream, lacksFolder, young, folder) : folder.get();
    }

    /**
     * Submits {@code young} on the stream's lane if {@code isForQueue} holds there, and waits for its fsync. Runs
     * {@code otherwise} if it doesn't.
     */
    private Future<Void> onLane(
            StreamId stream,
            BooleanSupplier isForQueue,
            Supplier<CompletableFuture<Void>> young,
            Supplier<Future<Void>> otherwise) {
        return fold.of(stream)
                .exclusively(stream, () -> Optional.ofNullable(isForQueue.getAsBoolean() ? young.get() : null))
                .compose(asked -> asked.map(write -> written(stream, write)).orElseGet(otherwise));
    }

    @Override
    public Future<Void> create(CatalogEntry stream) {
        StreamRecord record = stream.record();
        // The stream is direct unless the queue accepts it. For a young one, store the row and then create the keys in
        // Redis. If that fails, bury the row, and remove the rest later.
        if (!queue.takes(record, stream.settings())) {
            return folders.create(stream);
        }
        return written(record.id(), queue.changes().create(record))
                .compose(stored -> liveLog.create(record.id(), 1, RecordText.description(record))
                        .recover(failure -> written(record.id(), queue.changes().bury(record.id()))
                                .transform(buried -> {
                                    removeLater(record.id());
                                    return Future.failedFuture(ArchiveStreamStore.asProblem(failure));
                                })));
    }

    @Override
    public Future<Void> replace(StreamRecord record) {
        // Each change of a young stream repeats its record in the shared queue, so a stream with a large record moves
        // to its folder. If the move fails, as on a full disk, the record is written to the queue anyway.
        return record.staysDirect() && queue.catalog().has(record.id())
                ? leaveQueue(record.id()).transform(tried -> write(record))
                : write(record);
    }

    private Future<Void> leaveQueue(StreamId stream) {
        return fold.of(stream)
                .exclusively(stream, Executors.callable(() -> queue.moves().leave(stream)))
                .mapEmpty();
    }

    private Future<Void> write(StreamRecord record) {
        StreamId id = record.id();
        // A stream with a folder may also have a row, or get one meanwhile. That row needs the new record too.
        Supplier<Future<Void>> row = () -> queue.exists()
                ? onLane(
                        id,
                        () -> queue.catalog().has(id),
                        () -> queue.changes().replace(record),
                        Future::succeededFuture)
                : Future.succeededFuture();
        return change(
                id,
                () -> queue.changes().replace(record),
                () -> folders.replace(record).compose(written -> row.get()));
    }

    /**
     * Gives the events of an adopted stream another name, after its key was created anew. A young stream first moves to
     * its folder, because only folders can be renamed.
     */
    @Override
    public Future<Void> rename(StreamRecord from, CatalogEntry history, CatalogEntry next) {
        StreamId id = from.id();
        return leaveQueue(id)
                .recover(failure -> ArchiveStreamStore.notWritten(id, failure))
                .compose(moved -> written(id, queue.changes().remove(id)))
                .compose(left -> folders.rename(from, history, next));
    }

    /**
     * Writes the tombstone of a deleted stream. A tombstone in the folder is final, so the deletion succeeds even if
     * the shared queue can't store its own.
     */
    @Override
    public Future<Void> markDeleted(StreamRecord record) {
        StreamId id = record.id();
        return change(
                id,
                () -> queue.changes().bury(id),
                () -> folders.markDeleted(record)
                        .compose(buried ->
                                written(id, queue.changes().buryWithFolder(id)).otherwiseEmpty()));
    }

    @Override
    public Future<Void> removeOlder(StreamRecord newer) {
        return folders.removeOlder(newer);
    }

    @Override
    public Future<Void> remove(StreamRecord record) {
        return queue.catalog().hasTombstone(record.id()) ? removeYoung(record.id()) : folders.remove(record);
    }

    /** Finishes a deletion that a dead process had begun. */
    public Future<Void> finish(StreamRecord unfinished) {
        return queue.catalog().hasTombstone(unfinished.id())
                ? removeYoung(unfinished.id())
                : folders.finish(unfinished);
    }

    private Future<Void> removeYoung(StreamId stream) {
        FoldVerticle lane = fold.of(stream);
        // Wait until the fold has nothing under way. Then remove the keys in Redis, any folder from a failed move, the
        // row, and the fold's state.
        return lane.awaitNoWork(stream)
                .compose(quiet -> liveLog.delete(stream, 1))
                .compose(deleted -> lane.exclusively(
                        stream, Executors.callable(() -> queue.changes().removeFailedMove(stream))))
                .compose(alone -> written(stream, queue.changes().remove(stream)))
                .compose(gone -> lane.exclusively(stream, Executors.callable(() -> lane.forget(stream))))
                .onSuccess(forgotten -> removed.run())
                .<Void>mapEmpty()
                .otherwise(failure -> {
                    LOG.debug("the rest of the deleted stream {} is removed later: {}", stream, failure.getMessage());
                    removeLater(stream);
                    return null;
                });
    }

    private void removeLater(StreamId stream) {
        fold.of(stream).later(ArchiveStreamStore.REMOVE_RETRY_MS, () -> {
            var unused = removeYoung(stream);
        });
    }

    @Override
    public Future<@Nullable AdoptedKeyState> keyState(LiveStream stream) {
        String text = queue.catalog().keyState(stream.id());
        return queue.catalog().has(stream.id())
                ? Future.<@Nullable AdoptedKeyState>succeededFuture(text.isEmpty() ? null : KeyStateFile.parse(text))
                : folders.keyState(stream);
    }

    @Override
    public Future<Void> keyState(LiveStream stream, AdoptedKeyState keyState) {
        return change(
                stream.id(),
                () -> queue.changes().storeKeyState(stream.id(), KeyStateFile.text(keyState)),
                () -> folders.keyState(stream, keyState));
    }

    /**
     * Prepares a stream for becoming idle; a direct stream gets a row if it qualifies. Completes when the stream's fold
     * has nothing under way.
     *
     * @param lostThrough end of a loss that no event follows, which the next opening must find again;
     *     {@link Position#ZERO} for none
     */
    public Future<Void> prepareIdle(StreamId stream, Position lostThrough) {
        return onLane(
                        stream,
                        () -> true,
                        () -> queue.changes().prepareIdle(stream, lostThrough),
                        Future::succeededFuture)
                .compose(noted -> fold.of(stream).awaitNoWork(stream));
    }

    /** Drops the state that the fold and the stores keep in memory for an idle stream. */
    public void forget(LiveStream stream) {
        StreamId id = stream.id();
        fold.of(id).forgetIdle(stream, () -> {
            if (queue.catalog().has(id)) {
                queue.changes().becameIdle(id);
                folders.forget(id);
            }
        });
    }
}
