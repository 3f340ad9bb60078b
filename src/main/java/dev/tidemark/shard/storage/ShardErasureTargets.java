package dev.tidemark.shard.storage;

import dev.tidemark.archive.ArchiveReader;
import dev.tidemark.archive.shared.SharedQueue;
import dev.tidemark.archive.store.FolderSweep;
import dev.tidemark.archive.store.StreamArchive;
import dev.tidemark.erase.ErasureTargets;
import dev.tidemark.event.Erasure;
import dev.tidemark.event.Event;
import dev.tidemark.event.chunk.Chunk;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.fold.StreamStore;
import dev.tidemark.livelog.process.AofScrubber;
import dev.tidemark.runtime.CallerContext;
import dev.tidemark.runtime.KeyedSerializer;
import dev.tidemark.stream.LiveStream;
import dev.tidemark.stream.SafeMark;
import dev.tidemark.tier.sync.TierSync;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Removes the payloads of erased events from a shard's storage. To <i>sweep</i> a place is to rewrite it with blanks
 * for those events. The places are Redis's append-only file, the shared queue, the streams' folders, and their segments
 * in the tier. {@link ErasureTargets} describes each operation.
 */
final class ShardErasureTargets implements ErasureTargets {
    private static final long POLL_MS = 500;
    private static final int PAGE_BYTES = 1 << 20;

    /** Shortest time limit of a wait for a background rewrite. */
    private static final long WAIT_MS_MIN = 60_000;

    private final Storage storage;
    private final StreamStore store;
    private final SharedQueue queue;
    private final Storage.Dependencies dependencies;

    /** Has Redis rewrite its append-only file; null if Redis is external. */
    private final @Nullable AofScrubber scrubber;

    /**
     * Sweeps one folder at a time, because each rewritten file needs space. All tasks use the same key, {@code true}.
     */
    private final KeyedSerializer<Boolean> folders;
    /** Sweeps one stream's segments at a time, so that uploads can run in between. */
    private final KeyedSerializer<Boolean> segments;

    ShardErasureTargets(
            Storage storage, Storage.Dependencies dependencies, StreamStore store, @Nullable AofScrubber scrubber) {
        this.storage = storage;
        this.scrubber = scrubber;
        this.dependencies = dependencies;
        this.store = store;
        queue = dependencies.opened().young().queue();
        folders = new KeyedSerializer<>(CallerContext.of(dependencies.vertx()));
        segments = new KeyedSerializer<>(CallerContext.of(dependencies.vertx()));
    }

    /** Runs a call on the tier, or succeeds at once if there is none. */
    private Future<?> inTier(Function<TierSync, Future<?>> call) {
        return storage.tier().map(call).orElse(Future.succeededFuture());
    }

    @Override
    public Future<?> store(LiveStream stream) {
        // Fold, and upload even if the tier isn't required. The second fold trims what the upload has released.
        return storage.awaitAllDurable(stream)
                .compose(folded -> inTier(tier -> tier.awaitUpload(stream, folded)))
                .compose(kept -> storage.folds().foldAll(stream));
    }

    @Override
    public Future<Position> fold(LiveStream stream) {
        return storage.folds().foldAll(stream);
    }

    @Override
    public Future<?> uploadRecord(LiveStream stream) {
        return Future.join(dependencies.ids().erased(), inTier(tier -> tier.uploadRecord(stream)));
    }

    /** Folds, so that Redis is trimmed. Uploads first if trims wait for the tier, and the tier responds. */
    @Override
    public Future<?> trim(LiveStream stream) {
        boolean uploads = storage.tier()
                .filter(tier -> tier.trimmable() != SafeMark.NOT_NEEDED
                        && tier.metrics().isReached())
                .isPresent();
        // If the upload fails, still trim as far as is allowed without it.
        return uploads
                ? store(stream)
                        .transform(stored -> stored.succeeded()
                                ? Future.succeededFuture()
                                : storage.folds().foldAll(stream))
                : storage.folds().foldAll(stream);
    }

    @Override
    public Future<?> rewriteRedisFile() {
        // erased() requests a rewrite, and returns a check for its end.
        BooleanSupplier scrubbed = scrubber == null ? () -> true : scrubber.erased();
        return until("Redis hasn't written its file anew", () -> Future.succeededFuture(scrubbed.getAsBoolean()));
    }

    @Override
    public boolean knowsSegments() {
        return storage.tier().map(TierSync::isListed).orElse(true);
    }

    @Override
    public boolean hasUnsweptSegment(StreamId stream, Erasure erasure) {
        return storage.tier().filter(tier -> tier.isUnswept(stream, erasure)).isPresent();
    }

    @Override
    public boolean isLeavingQueue(StreamId stream) {
        return queue.upkeep().isLeaving(stream);
    }

    @Override
    public Future<?> sweepQueue() {
        // Request a compaction, wait for its end, and then wait until the tier has dropped the queue's old segments.
        return !queue.exists()
                ? Future.succeededFuture()
                : dependencies
                        .work()
                        .onWorker(queue.upkeep()::sweep)
                        .compose(asked -> until(
                                "the shared queue isn't compacted",
                                () -> Future.succeededFuture(queue.upkeep().isSwept())))
                        .compose(compacted -> inTier(
                                tier -> until("the tier has old parts of the shared queue", tier::isQueueSwept)));
    }

    /**
     * Polls until a condition holds. Fails with the message {@code otherwise} after a time limit, or when the shard
     * stops.
     */
    private Future<Void> until(String otherwise, Supplier<Future<Boolean>> holds) {
        Promise<Void> done = Promise.promise();
        // Wait for an eighth of the time within which erased bytes must be gone, and at least WAIT_MS_MIN.
        check(otherwise, holds, Math.max(WAIT_MS_MIN, dependencies.options().eraseWithinMs() / 8), done);
        return done.future();
    }

    private void check(String otherwise, Supplier<Future<Boolean>> holds, long leftMs, Promise<Void> done) {
        holds.get().otherwise(false).onSuccess(does -> {
            if (does) {
                done.complete();
            } else if (leftMs <= 0 || dependencies.work().isStopping()) {
                done.fail(otherwise);
            } else {
                dependencies.vertx().setTimer(POLL_MS, timer -> check(otherwise, holds, leftMs - POLL_MS, done));
            }
        });
    }

    @Override
    public Future<List<Event>> newestInFolder(StreamId stream, Position from, Position last, int eventsMax) {
        return !store.hasFolder(stream)
                ? Future.succeededFuture(List.of())
                : onWorker(() -> {
                    ArchiveReader folder = store.folder(stream);
                    folder.open();
                    Chunk page = folder.readReverse(last.next(), from, eventsMax, PAGE_BYTES)
                            .events();
                    return IntStream.range(0, page.count())
                            .mapToObj(page::event)
                            .toList();
                });
    }

    @Override
    public Future<?> sweepFolder(LiveStream stream, Erasure erasure) {
        return afterPruning(stream, erasure, () -> folders.run(true, () -> rewriteFiles(stream.id(), erasure)));
    }

    @Override
    public Future<?> sweepSegments(LiveStream stream, Erasure erasure) {
        return inTier(tier ->
                afterPruning(stream, erasure, () -> segments.run(true, () -> tier.sweep(stream, erasure))));
    }

    /** Prunes wholly erased files before a sweep, so that neither they nor their segments are rewritten. */
    private Future<?> afterPruning(LiveStream stream, Erasure erasure, Supplier<Future<?>> sweep) {
        if (!store.hasFolder(stream.id())) {
            return Future.succeededFuture();
        }
        // through() is the end of the erased history; ZERO if only single events are erased. MAX_VALUE sets no size
        // limit.
        Future<?> pruned = erasure.through().equals(Position.ZERO)
                ? Future.succeededFuture()
                : storage.folds().prune(stream, erasure.through().next(), Long.MAX_VALUE);
        return pruned.transform(tried -> sweep.get());
    }

    /** Rewrites the files of a stream's folder that have erased payloads. Fails if some couldn't be rewritten. */
    private Future<Void> rewriteFiles(StreamId stream, Erasure erasure) {
        FolderSweep sweep = ((StreamArchive) store.folder(stream)).sweep(erasure);
        Promise<Void> done = Promise.promise();
        // A fold that began before the erasure may still write payloads.
        store.betweenFolds(stream, () -> FolderSweep.Next.STEP)
                .onComplete(first -> runSteps(stream, sweep, first, done), done::fail);
        return done.future()
                .eventually(() -> onWorker(() -> {
                    sweep.close();
                    return sweep;
                }))
                .compose(closed -> onWorker(sweep::trouble))
                .compose(trouble -> trouble.isEmpty() ? Future.succeededFuture() : Future.failedFuture(trouble));
    }

    /**
     * Runs the sweep's steps until it is done; each step returns the next. A STEP does a bounded part of the work on a
     * worker, while folds continue. A SWAP puts a rewritten file in place, and so runs between folds.
     */
    private void runSteps(StreamId stream, FolderSweep sweep, FolderSweep.Next next, Promise<Void> done) {
        if (next == FolderSweep.Next.CLOSE) {
            done.complete();
        } else if (dependencies.work().isStopping()) {
            done.fail("the server is stopping");
        } else {
            (next == FolderSweep.Next.SWAP ? store.betweenFolds(stream, sweep::swap) : onWorker(sweep::step))
                    .onComplete(then -> runSteps(stream, sweep, then, done), done::fail);
        }
    }

    private <T> Future<T> onWorker(Callable<T> work) {
        Future<T> run = dependencies.vertx().executeBlocking(work, false);
        var unused = dependencies.work().awaited(run);
        return run;
    }
}
