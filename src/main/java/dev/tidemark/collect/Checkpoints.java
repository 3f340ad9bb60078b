package dev.tidemark.collect;

import dev.tidemark.event.chunk.Slice;
import dev.tidemark.event.id.Generation;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.Problem;
import dev.tidemark.keeper.JournalDirectory;
import dev.tidemark.keeper.KeeperStream;
import dev.tidemark.read.PositionRange;
import dev.tidemark.stream.Appends;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Stores and finds the checkpoints of one collection or member, and lets retention prune up to the newest one. On the
 * collector's loop.
 */
final class Checkpoints {
    private static final Logger LOG = LoggerFactory.getLogger(Checkpoints.class);
    private static final long HOUR_NS = 3_600_000_000_000L;
    private static final long RETRY_NS = 10_000_000_000L;
    private static final long POLL_MS = 1_000;
    private static final int PARTS_AT_ONCE = 16;
    /**
     * A checkpoint is due early when the new copies exceed both these bytes and {@link #SIZES_MIN} times a checkpoint's
     * size.
     */
    private static final long BYTES_MIN = 16 << 20;

    private static final long SIZES_MIN = 8;

    private final KeeperStream collection;
    private final CollectPorts ports;
    private final Appends appends;
    private long dueNs;
    private long newBytes;
    private boolean isStoring;

    Checkpoints(KeeperStream collection, CollectPorts ports, Appends appends) {
        this.collection = collection;
        this.ports = ports;
        this.appends = appends;
        dueNs = ports.clock().monotonicNs();
    }

    /** The newest whole checkpoint, if the collection fits it; otherwise an empty one. */
    Future<Checkpoint.Search> find() {
        Generation generation = collection.id().generation();
        KeeperStream journal = ports.streams().find(collection.name().checkpoints());
        Checkpoint.Search search = new Checkpoint.Search(generation);
        Future<Void> read = journal == null
                ? Future.succeededFuture()
                : ports.read(journal, Position.ZERO, true, page -> {
                    for (int s = page.events().size() - 1; s >= 0; s--) {
                        Slice slice = page.events().get(s);
                        for (int i = slice.to() - 1; i >= slice.from(); i--) {
                            search.take(slice.chunk().payload(i));
                        }
                    }
                    return !search.isWhole;
                });
        return read.recover(failure ->
                        failure instanceof Problem problem && !problem.kind().retryable()
                                ? Future.succeededFuture()
                                : Future.failedFuture(failure))
                .compose(ended -> search.isWhole ? hasHad(search.through) : Future.succeededFuture(false))
                .map(fits -> fits ? search : new Checkpoint.Search(generation));
    }

    /**
     * True if the collection has a copy, or a gap or an erasure in its place. A restore may have a checkpoint that is
     * newer than its collection. The collection's end doesn't show that once further copies have followed.
     */
    private Future<Boolean> hasHad(Position copy) {
        if (collection.erasure().covers(copy)) {
            return Future.succeededFuture(true);
        }
        return collection
                .open()
                .compose(opened -> ports.page(collection, new PositionRange(copy.previous(), copy, 1, false), 1))
                .map(page -> !page.events().isEmpty() || !page.gaps().isEmpty());
    }

    void copied(long bytes) {
        newBytes += bytes;
    }

    /** @param isCurrent false once the positions are outdated */
    void storeIfDue(Positions positions, Position lastCopy, BooleanSupplier isCurrent) {
        long nowNs = ports.clock().monotonicNs();
        boolean isDue = nowNs - dueNs >= 0
                || collection.pruning.checkpointWanted.isAfter(collection.prunableThrough())
                || newBytes > Math.max(BYTES_MIN, SIZES_MIN * Checkpoint.ENTRY_BYTES * positions.size());
        if (isStoring || !isDue || !lastCopy.isAfter(collection.prunableThrough())) {
            return;
        }
        isStoring = true;
        collection.pruning.checkpointWanted = Position.ZERO;
        newBytes = 0;
        Checkpoint next = new Checkpoint(collection.id().generation(), lastCopy, nowNs, positions.copy());
        awaitDurable(collection, lastCopy, isCurrent)
                .compose(kept -> new JournalDirectory(ports.streams())
                        .open(collection.id(), collection.name().checkpoints()))
                .compose(journal -> journal.open().compose(opened -> store(journal, next, isCurrent)))
                .onComplete(stored -> {
                    isStoring = false;
                    dueNs = ports.clock().monotonicNs() + (stored.succeeded() ? HOUR_NS : RETRY_NS);
                    if (stored.failed() && isCurrent.getAsBoolean()) {
                        LOG.info(
                                "the checkpoint of {} comes later: {}",
                                collection.id(),
                                stored.cause().getMessage());
                    }
                });
    }

    private Future<Void> store(KeeperStream journal, Checkpoint next, BooleanSupplier isCurrent) {
        Position outdated = journal.newest();
        return append(journal, next, 0)
                .compose(last -> awaitDurable(journal, last, isCurrent))
                .onSuccess(kept -> {
                    journal.pruning.cutAt(outdated);
                    collection.pruning.checkpointAt(next.through());
                });
    }

    private Future<Position> append(KeeperStream journal, Checkpoint next, int first) {
        int end = Math.min(next.parts(), first + PARTS_AT_ONCE);
        return appends.append(
                        journal,
                        0,
                        IntStream.range(first, end).mapToObj(next::part).toList(),
                        null,
                        null)
                .compose(stored ->
                        end == next.parts() ? Future.succeededFuture(stored.highest()) : append(journal, next, end));
    }

    /** Completes when archive and tier have an event. */
    private Future<Void> awaitDurable(KeeperStream stream, Position through, BooleanSupplier isCurrent) {
        Promise<Void> kept = Promise.promise();
        ports.awaitAllDurable()
                .apply(stream)
                .onComplete(folded -> ports.loop().post(() -> {
                    if (folded.failed() || folded.result().isBefore(through)) {
                        kept.fail(folded.failed() ? folded.cause().getMessage() : "its last event isn't archived");
                    } else {
                        awaitTier(stream, through, isCurrent, kept);
                    }
                }));
        return kept.future();
    }

    private void awaitTier(KeeperStream stream, Position through, BooleanSupplier isCurrent, Promise<Void> kept) {
        if (!isCurrent.getAsBoolean() || stream.isDeleted()) {
            kept.fail("the collector has ended");
        } else if (ports.durableThrough().apply(stream).isBefore(through)) {
            ports.loop().schedule(POLL_MS, () -> awaitTier(stream, through, isCurrent, kept));
        } else {
            kept.complete();
        }
    }
}
