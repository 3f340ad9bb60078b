package dev.tidemark.shard.state;

import dev.tidemark.catalog.CatalogEntry;
import dev.tidemark.catalog.RecordStore;
import dev.tidemark.catalog.RecordText;
import dev.tidemark.catalog.StreamRecord;
import dev.tidemark.event.id.Problem;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.livelog.LiveLog;
import dev.tidemark.livelog.LiveLogException;
import dev.tidemark.livelog.LiveLogException.Kind;
import dev.tidemark.tier.sync.TierSync;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.util.function.BiConsumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Stores the descriptions of a shard's streams. The next owner never sees this disk, so each change is in Redis first, where
 * {@link TakeOver} finds it. An old owner can't write there, and so changes nothing. Any thread.
 */
final class SharedStreamStore implements RecordStore {
    private static final long RETRY_MS = 200;

    private final Vertx vertx;
    private final RecordStore local;
    private final ShardState.Awake awake;
    private final LiveLog liveLog;
    private final @Nullable TierSync tier;
    private final BiConsumer<StreamId, String> onBuried;

    /** @param onBuried is told of each tombstone that counts, with its text */
    SharedStreamStore(
            Vertx vertx,
            RecordStore local,
            ShardState.Awake awake,
            LiveLog liveLog,
            @Nullable TierSync tier,
            BiConsumer<StreamId, String> onBuried) {
        this.onBuried = onBuried;
        this.vertx = vertx;
        this.local = local;
        this.awake = awake;
        this.liveLog = liveLog;
        this.tier = tier;
    }

    @Override
    public Future<Void> create(CatalogEntry stream) {
        return local.create(stream);
    }

    @Override
    public Future<Void> replace(StreamRecord record) {
        return awake.during(
                record.id(),
                () -> written(() -> liveLog.register(record.id(), RecordText.description(record)), false)
                        .compose(registered -> local.replace(record)));
    }

    @Override
    public Future<Void> rename(StreamRecord from, CatalogEntry history, CatalogEntry next) {
        return Future.failedFuture("a shard has no adopted streams");
    }

    @Override
    public Future<Void> bury(StreamRecord record) {
        String text = RecordText.file(record.tombstone());
        return written(() -> liveLog.bury(record.id(), text), false)
                .compose(buried -> local.bury(record)
                        .recover(failure -> written(() -> liveLog.dropTombstone(record.id()), true)
                                .compose(undone -> Future.failedFuture(failure))))
                .onSuccess(buried -> onBuried.accept(record.id(), text));
    }

    @Override
    public Future<Void> remove(StreamRecord record) {
        TierSync tier = this.tier;
        // An interim owner leaves the tier to the next one, which finds the tombstone in Redis.
        return tier == null
                ? local.remove(record)
                : local.remove(record)
                        .onComplete(removed -> tier.purgeLater(record.id(), record.stripes()))
                        .compose(removed -> tier.bury(record.id()));
    }

    /**
     * Writes to Redis. A write without an answer is repeated for as long as the shard is ours. Otherwise this server might go on with a
     * stream that its successor takes for deleted.
     *
     * @param inDoubt true if Redis may differ from this server already
     */
    private Future<Void> written(Supplier<Future<Void>> write, boolean inDoubt) {
        return write.get().recover(failure -> {
            Kind kind = failure instanceof LiveLogException typed ? typed.kind() : Kind.UNKNOWN;
            boolean unknown = inDoubt || !kind.notExecuted();
            if (unknown && kind.retryable() && !liveLog.isClosed() && !liveLog.isFenced()) {
                return vertx.timer(RETRY_MS).compose(passed -> written(write, true));
            }
            return Future.failedFuture(Problem.unavailable(
                            unknown ? Problem.Stored.UNKNOWN : Problem.Stored.NO,
                            "the stream can't be changed now: " + failure.getMessage())
                    .causedBy(failure));
        });
    }
}
