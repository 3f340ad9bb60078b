package dev.tidemark.shard.storage;

import dev.tidemark.catalog.CatalogEntry;
import dev.tidemark.catalog.RecordStore;
import dev.tidemark.catalog.RecordText;
import dev.tidemark.catalog.StreamRecord;
import dev.tidemark.event.id.Problem;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.keeper.StreamDirectory;
import dev.tidemark.livelog.LiveLog;
import dev.tidemark.livelog.LiveLogException;
import dev.tidemark.livelog.LiveLogException.Kind;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * Stores the records of a cluster's streams. The next owner never sees this disk, so each change is in Redis first, where
 * a take-over finds it. An old owner can't write there, and so changes nothing. Any thread.
 */
final class RedisRecords implements RecordStore {
    private static final long RETRY_MS = 200;

    private final Vertx vertx;
    private final RecordStore local;
    private final LiveLog liveLog;
    private final Supplier<StreamDirectory> streams;
    private final Function<StreamId, Future<Boolean>> isLeavingTier;
    private final BiFunction<StreamRecord, Future<Void>, Future<Void>> afterRemoval;
    private final Function<StreamName, Future<Void>> confirmation;

    /**
     * The texts of the tombstones that this owner has written to Redis. Each stays until the tier has nothing of its
     * stream.
     */
    private final Map<StreamId, String> tombstones = new ConcurrentHashMap<>();

    /**
     * @param local this node's own records, which change after Redis
     * @param afterRemoval gets a record and its removal from this node, and adds the removal from the tier
     * @param isLeavingTier true while a deleted stream's removal from the tier is unfinished
     * @param confirmation implements {@link #confirmDeletion}
     */
    RedisRecords(
            Storage.Dependencies dependencies,
            RecordStore local,
            Supplier<StreamDirectory> streams,
            BiFunction<StreamRecord, Future<Void>, Future<Void>> afterRemoval,
            Function<StreamId, Future<Boolean>> isLeavingTier,
            Function<StreamName, Future<Void>> confirmation) {
        this.confirmation = confirmation;
        this.isLeavingTier = isLeavingTier;
        vertx = dependencies.vertx();
        liveLog = dependencies.liveLog();
        this.local = local;
        this.streams = streams;
        this.afterRemoval = afterRemoval;
    }

    @Override
    public Future<Void> create(CatalogEntry stream) {
        // A member other than the head always has its head's id, so an earlier member with that id may have left
        // traces. `false` says that nothing is in doubt before the first write.
        return stream.record().followsAHead()
                ? writeUntilKnown(() -> checkRemoved(stream.record()).compose(free -> createMember(stream)), false)
                : local.create(stream);
    }

    /**
     * Refuses to recreate a member of a spread stream whose removal hasn't ended, because the rest of that removal
     * would hit the new member. This can happen if Redis has lost the deletion of the head, which then recreates its
     * missing members.
     */
    private Future<Void> checkRemoved(StreamRecord member) {
        // madeAnewMs() is 0 unless the member replaces a lost one.
        if (member.madeAnewMs() == 0) {
            return Future.succeededFuture();
        }
        StreamId id = member.id();
        return isLeavingTier
                .apply(id)
                .compose(leaves -> leaves || tombstones.containsKey(id)
                        ? Future.failedFuture(Problem.unavailable(
                                Problem.Stored.NO, "a member of stream '" + id.name() + "' is still being deleted"))
                        : liveLog.dropTombstone(id));
    }

    /**
     * Creates a member. Its creation in Redis is never undone, so one without a response must be repeated. The future
     * fails with Redis's own exception, by which the caller decides that.
     */
    private Future<Void> createMember(CatalogEntry member) {
        return local.create(member)
                .recover(failure -> Future.failedFuture(
                        failure.getCause() instanceof LiveLogException ofRedis ? ofRedis : failure));
    }

    @Override
    public Future<Void> replace(StreamRecord record) {
        return streams.get()
                .whileOpen(
                        record.id(),
                        () -> writeUntilKnown(
                                        () -> liveLog.register(record.id(), RecordText.description(record)), false)
                                .compose(registered -> local.replace(record)));
    }

    @Override
    public Future<Void> rename(StreamRecord from, CatalogEntry history, CatalogEntry next) {
        return Future.failedFuture("a shard has no adopted streams");
    }

    @Override
    public Future<Void> markDeleted(StreamRecord record) {
        String text = RecordText.file(record.tombstone());
        // Redis gets the tombstone first. If the local step then fails, the tombstone is taken back. That is retried
        // until it is certain (`true`), because Redis already differs from this server.
        return writeUntilKnown(() -> liveLog.storeTombstone(record.id(), text), false)
                .compose(buried -> local.markDeleted(record)
                        .recover(failure -> writeUntilKnown(() -> liveLog.dropTombstone(record.id()), true)
                                .compose(undone -> Future.failedFuture(failure))))
                .onSuccess(buried -> tombstones.put(record.id(), text));
    }

    @Override
    public Future<Void> remove(StreamRecord record) {
        return afterRemoval.apply(record, local.remove(record));
    }

    @Override
    public Future<Void> confirmDeletion(StreamName name) {
        return confirmation.apply(name);
    }

    /** True if Redis has a tombstone for a stream of this name. */
    boolean hasTombstone(StreamName name) {
        return tombstones.keySet().stream().anyMatch(stream -> stream.name().equals(name));
    }

    /** Adopts a tombstone of the previous owner. */
    void inherit(StreamRecord tombstone) {
        tombstones.put(tombstone.id(), RecordText.file(tombstone));
    }

    /**
     * Writes this owner's tombstones to Redis again, which may have lost them. A tombstone that is dropped during this
     * call may come back. That is harmless, because the next owner drops it again.
     */
    Future<?> buryAgain() {
        return Future.join(tombstones.entrySet().stream()
                .map(one -> liveLog.storeTombstone(one.getKey(), one.getValue()))
                .toList());
    }

    Future<Void> dropTombstone(StreamId stream) {
        tombstones.remove(stream);
        return liveLog.dropTombstone(stream);
    }

    /**
     * Writes to Redis. A write without a response is repeated for as long as this owner has the shard. Otherwise this
     * server might continue with a stream that its successor treats as deleted.
     *
     * @param inDoubt true if Redis may differ from this server already
     */
    private Future<Void> writeUntilKnown(Supplier<Future<Void>> write, boolean inDoubt) {
        return write.get().recover(failure -> {
            if (failure instanceof Problem) {
                return Future.failedFuture(failure);
            }
            Kind kind = failure instanceof LiveLogException typed ? typed.kind() : Kind.UNKNOWN;
            boolean unknown = inDoubt || !kind.notExecuted();
            if (unknown && kind.retryable() && !liveLog.isClosed() && !liveLog.isFenced()) {
                return vertx.timer(RETRY_MS).compose(passed -> writeUntilKnown(write, true));
            }
            return Future.failedFuture(Problem.unavailable(
                            unknown ? Problem.Stored.UNKNOWN : Problem.Stored.NO,
                            "the stream can't be changed now: " + failure.getMessage())
                    .causedBy(failure));
        });
    }
}
