package dev.tidemark.fold;

import dev.tidemark.archive.Archive;
import dev.tidemark.archive.ArchiveException;
import dev.tidemark.archive.StreamRecords;
import dev.tidemark.archive.store.StreamArchive;
import dev.tidemark.catalog.CatalogEntry;
import dev.tidemark.catalog.RecordStore;
import dev.tidemark.catalog.RecordText;
import dev.tidemark.catalog.StreamRecord;
import dev.tidemark.event.id.Problem;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.livelog.LiveLogAdmin;
import dev.tidemark.livelog.LiveLogException;
import dev.tidemark.stream.AdoptedKeyState;
import dev.tidemark.stream.LiveStream;
import io.vertx.core.Future;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executors;
import java.util.function.BiConsumer;
import java.util.function.ObjIntConsumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Creates, changes and deletes the streams that have their own folder. A stream's record is the file {@code
 * stream.json} in that folder, and Redis has a copy. Disk writes run on the stream's lane, which owns the archive.
 */
public final class ArchiveStreamStore implements RecordStore, AdoptedKeyState.Store {
    private static final Logger LOG = LoggerFactory.getLogger(ArchiveStreamStore.class);
    static final long REMOVE_RETRY_MS = 1_000;

    private final Archive archive;
    private final StreamRecords records;
    private final LiveLogAdmin liveLog;
    private final FoldWorkers fold;
    private final BiConsumer<StreamRecord, Runnable> creating;
    private final ObjIntConsumer<StreamId> removed;
    /**
     * The streams that have a folder. A deleted stream stays until its files are removed. A young stream may be absent,
     * because its row in the shared queue names its folder.
     */
    private final Map<StreamId, CatalogEntry> known = new ConcurrentHashMap<>();

    /**
     * Deleted streams whose removal is unfinished. Their ids can't be used yet, which matters for members of spread
     * streams: a member may be created again under the same id.
     */
    private final Set<StreamId> removing = ConcurrentHashMap.newKeySet();

    /**
     * @param creating wraps the write of each new stream's record, and must run that write; called on the stream's lane
     * @param removed called on the stream's lane when only the tombstone of a deleted stream is left, with the stream's
     *     number of stripes
     */
    public ArchiveStreamStore(
            Archive archive,
            StreamRecords records,
            LiveLogAdmin liveLog,
            FoldWorkers fold,
            BiConsumer<StreamRecord, Runnable> creating,
            ObjIntConsumer<StreamId> removed) {
        this.creating = creating;
        this.removed = removed;
        this.archive = archive;
        this.records = records;
        this.liveLog = liveLog;
        this.fold = fold;
    }

    /** Registers a stream that has a folder, such as one that was found on disk at the start. */
    public void found(CatalogEntry stream) {
        known.put(stream.id(), stream);
    }

    /** True if a stream has a folder. Any thread. */
    boolean has(StreamId stream) {
        return known.containsKey(stream);
    }

    /**
     * The archive of a stream. Any thread.
     *
     * @throws Problem NOT_FOUND if the stream was deleted, maybe since the caller found it
     */
    public StreamArchive archive(StreamId stream) {
        CatalogEntry entry = known.get(stream);
        if (entry == null) {
            throw Problem.noStream(stream.name());
        }
        return archive.stream(entry.record());
    }

    /**
     * Checks a stream's archive for missing files. Returns true if the newest files were lost while the server was
     * running. Blocking I/O.
     *
     * @see Archive#quickCheck
     */
    boolean checkFiles(StreamRecord record) {
        return archive.quickCheck(record);
    }

    /** Forgets an idle stream. Its row in the shared queue still names its folder. Call this on the stream's lane. */
    void forget(StreamId stream) {
        known.remove(stream);
    }

    @Override
    public Future<Void> create(CatalogEntry stream) {
        StreamRecord record = stream.record();
        if (removing.contains(record.id())) {
            return Future.failedFuture(Problem.unavailable(
                    Problem.Stored.NO, "stream '" + record.id().name() + "' is still being deleted"));
        }
        return written(record, () -> {
                    throwIfAllAreAbsent();
                    records.throwIfFull();
                    creating.accept(record, () -> records.create(record));
                })
                .compose(written -> {
                    found(stream);
                    // The record is on disk. Now create the keys in Redis, and undo the record if that fails.
                    // followsAHead() is true for the members of a spread stream other than the head.
                    return liveLog.create(record.id(), record.stripes(), RecordText.description(record))
                            .recover(failure ->
                                    record.followsAHead() ? undoNow(record, failure) : undo(record, failure));
                });
    }

    /**
     * Refuses new streams while the archives of all known streams are missing. Their disk may not be mounted, and would later hide
     * everything written to the directory in its place.
     */
    private void throwIfAllAreAbsent() {
        int absent = archive.absentCount();
        if (absent > 0 && absent == known.size()) {
            throw new ArchiveException(
                    ArchiveException.Kind.IO,
                    "none of the " + absent + " streams that Redis knows was in the archive when the server started:"
                            + " the data directory is an older or partial copy, or a disk wasn't mounted. Put the archive back and restart the server");
        }
    }

    /** Writes a record on the stream's lane. If the disk is missing or full, fails with an error that the client may retry. */
    private Future<Void> written(StreamRecord record, Runnable write) {
        return fold.of(record.id())
                .exclusively(record.id(), Executors.callable(write))
                .<Void>mapEmpty()
                .recover(failure -> notWritten(record.id(), failure));
    }

    static Future<Void> notWritten(StreamId stream, Throwable failure) {
        return Future.failedFuture(
                failure instanceof ArchiveException
                        ? Problem.unavailable(
                                        Problem.Stored.NO,
                                        "the record of stream '" + stream.name() + "' can't be written: "
                                                + failure.getMessage())
                                .causedBy(failure)
                        : failure);
    }

    /**
     * Undoes a failed creation. Writes a tombstone, so that the half-created stream doesn't come back as a second
     * stream of the same name, and removes the rest later.
     */
    private Future<Void> undo(StreamRecord record, Throwable failure) {
        // bury() writes the tombstone.
        return fold.of(record.id())
                .exclusively(record.id(), () -> records.bury(record))
                .transform(buried -> {
                    fold.of(record.id()).later(REMOVE_RETRY_MS, () -> removeInBackground(record));
                    return Future.failedFuture(asProblem(failure));
                });
    }

    /**
     * Undoes the failed creation of a member, whose next attempt will use the same id. A tombstone or a delayed removal
     * would hit that attempt, so only the record is removed, at once. The keys in Redis stay, because a deletion could
     * arrive late.
     */
    private Future<Void> undoNow(StreamRecord record, Throwable failure) {
        known.remove(record.id());
        return written(record, () -> records.remove(record.id()))
                .transform(gone -> Future.failedFuture(asProblem(failure)));
    }

    /** Converts a failure to create a stream's keys in Redis into the error for the client. */
    public static Throwable asProblem(Throwable failure) {
        // Another server may own the key prefix by now. The client's retry then reaches that server.
        boolean retryable = failure instanceof LiveLogException refused
                && (refused.kind().retryable() || refused.kind() == LiveLogException.Kind.REFUSED);
        return retryable
                ? Problem.unavailable(
                                Problem.Stored.NO,
                                "the stream can't be created: the live log refused: " + failure.getMessage())
                        .causedBy(failure)
                : failure;
    }

    @Override
    public Future<Void> replace(StreamRecord record) {
        return written(record, () -> {
            archive.verify(record);
            records.update(record);
        });
    }

    @Override
    public Future<@Nullable AdoptedKeyState> keyState(LiveStream stream) {
        StreamId id = stream.id();
        return fold.of(id)
                .exclusively(
                        id,
                        () -> Optional.ofNullable(KeyStateFile.read(archive(id).path())))
                .<@Nullable AdoptedKeyState>map(keyState -> keyState.orElse(null));
    }

    @Override
    public Future<Void> keyState(LiveStream stream, AdoptedKeyState keyState) {
        StreamId id = stream.id();
        return fold.of(id)
                .exclusively(id, () -> {
                    StreamArchive own = archive(id);
                    own.verifyFolder();
                    KeyStateFile.write(own.path(), keyState);
                    return keyState;
                })
                .mapEmpty();
    }

    @Override
    public Future<Void> markDeleted(StreamRecord record) {
        return written(record, () -> {
            archive.verifyUnlessGone(record);
            archive.writeTombstone(() -> {
                var unused = records.bury(record);
            });
        });
    }

    @Override
    public Future<Void> rename(StreamRecord from, CatalogEntry history, CatalogEntry next) {
        // An adopted key was deleted and created anew. The events so far become the read-only stream `history`, and the
        // empty stream `next` gets the old name. So close the old archive, rename its folder to that of `history`, and
        // create the folder of `next`.
        return written(from, () -> {
            archive.verify(from);
            archive.release(from.id(), () -> {
                fold.of(from.id()).forget(from.id());
                records.rename(history.record(), next.record());
                found(history);
                found(next);
                known.remove(from.id());
            });
        });
    }

    /**
     * Removes a deleted stream. The tombstone is final, so anything that can't be removed now is removed later, by this process or the
     * next.
     */
    @Override
    public Future<Void> remove(StreamRecord record) {
        return removeNow(record.id(), record.stripes()).recover(failure -> {
            LOG.warn("the rest of the deleted stream {} is removed later: {}", record.id(), failure.getMessage());
            fold.of(record.id()).later(REMOVE_RETRY_MS, () -> removeInBackground(record));
            return Future.succeededFuture();
        });
    }

    @Override
    public Future<Void> removeOlder(StreamRecord newer) {
        return written(newer, () -> records.removeOlder(newer));
    }

    private void removeInBackground(StreamRecord record) {
        removeNow(record.id(), record.stripes()).onFailure(failure -> {
            LOG.debug("the rest of the deleted stream {} is still there: {}", record.id(), failure.getMessage());
            fold.of(record.id()).later(REMOVE_RETRY_MS, () -> removeInBackground(record));
        });
    }

    private Future<Void> removeNow(StreamId stream, int stripes) {
        removing.add(stream);
        // awaitNoWork() waits until the fold has nothing under way for the stream. Then the keys go, and then the
        // files. These also go while Redis is unreachable, because the server's own Redis ends on a full disk.
        return fold.of(stream)
                .awaitNoWork(stream)
                .compose(quiet -> liveLog.delete(stream, stripes)
                        .recover(failure -> fold.of(stream)
                                .exclusively(stream, Executors.callable(() -> deleteFiles(stream)))
                                .transform(freed -> Future.failedFuture(failure))))
                .compose(deleted -> fold.of(stream).exclusively(stream, () -> {
                    deleteFiles(stream);
                    removed.accept(stream, stripes);
                    known.remove(stream);
                    fold.of(stream).forget(stream);
                    removing.remove(stream);
                    return stream;
                }))
                .mapEmpty();
    }

    private void deleteFiles(StreamId stream) {
        archive.delete(stream);
        archive.keepRoom();
    }

    /** Removes the tombstone of a deleted stream, which is its last trace on disk. */
    public Future<Void> dropTombstone(StreamId stream) {
        return fold.of(stream)
                .exclusively(stream, Executors.callable(() -> records.remove(stream)))
                .mapEmpty();
    }

    /** Finishes a deletion that a dead process had begun. */
    public Future<Void> finish(StreamRecord unfinished) {
        LOG.info("finishing the removal of stream {}", unfinished.id());
        return remove(unfinished);
    }
}
