package dev.tidemark.fold;

import dev.tidemark.archive.Archive;
import dev.tidemark.archive.ArchiveException;
import dev.tidemark.archive.StreamRecord;
import dev.tidemark.archive.StreamRecords;
import dev.tidemark.archive.store.StreamArchive;
import dev.tidemark.event.id.Generation;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.Problem;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.event.settings.Adoption;
import dev.tidemark.event.settings.Setting;
import dev.tidemark.keeper.StreamStore;
import dev.tidemark.livelog.LiveLogAdmin;
import dev.tidemark.livelog.LiveLogException;
import dev.tidemark.stream.KeyNote;
import dev.tidemark.stream.LiveStream;
import io.vertx.core.Future;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executors;
import java.util.function.ObjIntConsumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Stores streams in {@code stream.json} beside their archives, with a copy in Redis. Everything that touches the disk runs on the stream's
 * lane of the fold, which owns the archive.
 */
public final class ArchiveStreamStore implements StreamStore, KeyNote.Store {
    private static final Logger LOG = LoggerFactory.getLogger(ArchiveStreamStore.class);
    private static final long REMOVE_RETRY_MS = 1_000;

    private final Archive archive;
    private final StreamRecords records;
    private final LiveLogAdmin liveLog;
    private final FoldWorkers fold;
    private final ObjIntConsumer<StreamId> removed;
    /** Records of streams by incarnation. A record decides the roll period and the settings of its archive. */
    private final Map<StreamId, StreamRecord> known = new ConcurrentHashMap<>();

    /** @param removed is told, on the stream's lane, of each deleted stream of which only the tombstone is left, with its number of stripes */
    public ArchiveStreamStore(
            Archive archive,
            StreamRecords records,
            LiveLogAdmin liveLog,
            FoldWorkers fold,
            ObjIntConsumer<StreamId> removed) {
        this.removed = removed;
        this.archive = archive;
        this.records = records;
        this.liveLog = liveLog;
        this.fold = fold;
    }

    /** Adds a stream that was found on disk at the start. */
    public void found(StreamRecord record) {
        known.put(record.id(), record);
    }

    /** Adds a stream that the live log knows, but whose folder was missing at the start. */
    public void absent(StreamRecord record) {
        archive.isAbsent(record);
        found(record);
    }

    /**
     * The archive of a stream. Any thread.
     *
     * @throws Problem NOT_FOUND if the stream was deleted, maybe since the caller found it
     */
    public StreamArchive archive(StreamId stream) {
        StreamRecord record = known.get(stream);
        if (record == null) {
            throw Problem.noStream(stream.name());
        }
        return archive.stream(record);
    }

    /**
     * Looks for missing files of a stream's archive. True if the newest ones were lost while the server runs. False also if the stream is
     * gone. Blocks.
     *
     * @see Archive#look
     */
    public boolean look(StreamId stream) {
        StreamRecord record = known.get(stream);
        return record != null && archive.look(record);
    }

    @Override
    public Future<Void> create(
            StreamId stream, Map<Setting, Long> settings, long createdMs, @Nullable Adoption adoption) {
        StreamRecord record = new StreamRecord(stream, settings, createdMs, false, adoption);
        return written(record, () -> {
                    throwIfAllAreAbsent();
                    records.create(record);
                    return record;
                })
                .compose(written -> {
                    known.put(stream, record);
                    return liveLog.create(stream, stripes(record), record.describe())
                            .recover(failure -> undo(record, failure));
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
                            + " perhaps its disk wasn't mounted. Put it back and restart the server");
        }
    }

    /** Writes a record on the stream's lane. If the disk is missing or full, fails with a problem that tells the client to retry. */
    private Future<StreamRecord> written(StreamRecord record, Callable<StreamRecord> write) {
        return fold.of(record.id())
                .exclusively(record.id(), write)
                .recover(failure -> Future.failedFuture(
                        failure instanceof ArchiveException
                                ? Problem.unavailable(
                                                Problem.Stored.NO,
                                                "the record of stream '"
                                                        + record.id().name() + "' can't be written: "
                                                        + failure.getMessage())
                                        .causedBy(failure)
                                : failure));
    }

    /** Buries the record of a half-created stream, so that it doesn't come back as a second stream of the same name. */
    private Future<Void> undo(StreamRecord record, Throwable failure) {
        return fold.of(record.id())
                .exclusively(record.id(), () -> records.bury(record))
                .transform(buried -> {
                    fold.of(record.id()).later(REMOVE_RETRY_MS, () -> removeInBackground(record.id(), stripes(record)));
                    return Future.failedFuture(asProblem(failure));
                });
    }

    private static Throwable asProblem(Throwable failure) {
        // Another server may have the prefix by now: then the client's next attempt reaches that one.
        boolean retryable = failure instanceof LiveLogException refused
                && (refused.kind().retryable() || refused.kind() == LiveLogException.Kind.REFUSED);
        return retryable
                ? Problem.unavailable(
                                Problem.Stored.NO,
                                "the stream can't be created: the live log refused: " + failure.getMessage())
                        .causedBy(failure)
                : failure;
    }

    private static int stripes(StreamRecord record) {
        return record.settings().getOrDefault(Setting.STRIPES, 1L).intValue();
    }

    /** The record that {@link #update} would write now. */
    public StreamRecord revised(
            StreamId stream, Map<Setting, Long> settings, long createdMs, @Nullable Adoption adoption) {
        StreamRecord before = known.get(stream);
        return new StreamRecord(
                stream,
                settings,
                createdMs,
                false,
                adoption,
                before == null ? 1 : before.revision() + 1,
                before == null ? null : before.keyEnds());
    }

    @Override
    public Future<Void> update(
            StreamId stream, Map<Setting, Long> settings, long createdMs, @Nullable Adoption adoption) {
        StreamRecord record = revised(stream, settings, createdMs, adoption);
        return written(record, () -> {
                    // The ends of an adopted stream may have been recorded since.
                    StreamRecord newest = revised(stream, settings, createdMs, adoption);
                    archive.prove(newest);
                    records.update(newest);
                    known.put(stream, newest);
                    return newest;
                })
                .mapEmpty();
    }

    @Override
    public Future<@Nullable KeyNote> note(LiveStream stream) {
        StreamId id = stream.id();
        return fold.of(id)
                .exclusively(
                        id,
                        () -> Optional.ofNullable(KeyNoteFile.read(archive(id).path())))
                .<@Nullable KeyNote>map(note -> note.orElseGet(() -> copiedNote(id)));
    }

    private @Nullable KeyNote copiedNote(StreamId stream) {
        StreamRecord record = known.get(stream);
        StreamRecord.KeyEnds ends = record == null ? null : record.keyEnds();
        return ends == null ? null : new KeyNote(ends.began(), ends.lostThrough(), null, true);
    }

    @Override
    public Future<Void> recordEnds(LiveStream stream, long began, Position lostThrough) {
        StreamId id = stream.id();
        return fold.of(id)
                .exclusively(id, () -> {
                    StreamRecord before = known.get(id);
                    // A record must not take the place of a tombstone.
                    StreamRecord stored = before == null
                            ? null
                            : StreamRecords.read(archive(id).path());
                    if (stored == null || stored.deleted()) {
                        throw Problem.noStream(id.name());
                    }
                    StreamRecord.KeyEnds ends =
                            new StreamRecord.KeyEnds(began, Position.max(lostThrough, stored.lostThrough()));
                    if (!ends.equals(stored.keyEnds())) {
                        StreamRecord record = new StreamRecord(
                                id,
                                stored.settings(),
                                stored.createdMs(),
                                false,
                                stored.adoption(),
                                stored.revision() + 1,
                                ends);
                        records.update(record);
                        known.put(id, record);
                    }
                    return id;
                })
                .mapEmpty();
    }

    /** Number of changes of a stream's record; 0 if the stream is gone. Any thread. */
    public long revision(StreamId stream) {
        StreamRecord record = known.get(stream);
        return record == null ? 0 : record.revision();
    }

    @Override
    public Future<Void> note(LiveStream stream, KeyNote note) {
        StreamId id = stream.id();
        return fold.of(id)
                .exclusively(id, () -> {
                    StreamArchive own = archive(id);
                    own.proveFolder();
                    KeyNoteFile.write(own.path(), note);
                    return note;
                })
                .mapEmpty();
    }

    @Override
    public Future<Position> fold(LiveStream stream) {
        return fold.foldAll(stream);
    }

    @Override
    public Future<Void> tombstone(StreamId stream, Map<Setting, Long> settings, long createdMs) {
        StreamRecord record = new StreamRecord(stream, settings, createdMs, false);
        return written(record, () -> {
                    archive.proveUnlessGone(record);
                    return records.bury(record);
                })
                .mapEmpty();
    }

    @Override
    public Future<Void> rename(StreamId from, StreamName to, Generation next, long nowMs) {
        StreamRecord record = known.get(from);
        if (record == null) {
            return Future.failedFuture(Problem.noStream(from.name()));
        }
        StreamRecord history = new StreamRecord(
                new StreamId(to, from.generation()),
                record.settings(),
                record.createdMs(),
                false,
                null,
                0,
                record.keyEnds());
        StreamRecord anew =
                new StreamRecord(new StreamId(from.name(), next), record.settings(), nowMs, false, record.adoption());
        return written(record, () -> {
                    archive.prove(record);
                    archive.release(from);
                    fold.of(from).forget(from);
                    records.rename(history, anew);
                    known.put(history.id(), history);
                    known.put(anew.id(), anew);
                    known.remove(from);
                    return record;
                })
                .mapEmpty();
    }

    /**
     * Removes a deleted stream. The tombstone is final, so anything that can't be removed now is removed later, by this process or the
     * next.
     */
    @Override
    public Future<Void> remove(StreamId stream, int stripes) {
        return removeNow(stream, stripes).recover(failure -> {
            LOG.warn("the rest of the deleted stream {} is removed later: {}", stream, failure.getMessage());
            fold.of(stream).later(REMOVE_RETRY_MS, () -> removeInBackground(stream, stripes));
            return Future.succeededFuture();
        });
    }

    private void removeInBackground(StreamId stream, int stripes) {
        removeNow(stream, stripes).onFailure(failure -> {
            LOG.debug("the rest of the deleted stream {} is still there: {}", stream, failure.getMessage());
            fold.of(stream).later(REMOVE_RETRY_MS, () -> removeInBackground(stream, stripes));
        });
    }

    private Future<Void> removeNow(StreamId stream, int stripes) {
        return fold.of(stream)
                .quiet(stream)
                .compose(quiet -> liveLog.delete(stream, stripes))
                .compose(deleted -> fold.of(stream).exclusively(stream, () -> {
                    archive.delete(stream);
                    removed.accept(stream, stripes);
                    known.remove(stream);
                    fold.of(stream).forget(stream);
                    return stream;
                }))
                .mapEmpty();
    }

    /** Removes the last trace of a deleted stream. */
    public Future<Void> dropTombstone(StreamId stream) {
        return fold.of(stream)
                .exclusively(stream, Executors.callable(() -> records.remove(stream)))
                .mapEmpty();
    }

    /** Finishes a deletion that a dead process had begun. */
    public Future<Void> finish(StreamRecord unfinished) {
        LOG.info("finishing the removal of stream {}", unfinished.id());
        return remove(unfinished.id(), stripes(unfinished));
    }
}
