package dev.tidemark.shard.storage;

import dev.tidemark.archive.shared.SharedFiles;
import dev.tidemark.archive.shared.SharedQueue;
import dev.tidemark.event.StoredFormat;
import dev.tidemark.keeper.StreamDirectory;
import dev.tidemark.shard.BackgroundWork;
import io.vertx.core.Context;
import io.vertx.core.Future;
import java.util.concurrent.atomic.AtomicBoolean;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * Begins the formats of a shard's shared queue: at once if a size is set, and under {@code auto} when the shard has many streams. In a cluster
 * they wait until all nodes know them. One event loop.
 */
final class QueueAdmission {
    private static final Logger LOG = LoggerFactory.getLogger(QueueAdmission.class);

    private final Storage.Dependencies ground;
    private final SharedQueue queue;
    private final StreamDirectory streams;
    private final Context context;
    /** Called whenever the queue has got a format. */
    private final Runnable begun;

    private final AtomicBoolean isAsked = new AtomicBoolean();
    /** True once a refusal was logged. */
    private boolean told;

    QueueAdmission(Storage.Dependencies ground, StreamDirectory streams, Runnable begun) {
        this.ground = ground;
        this.streams = streams;
        this.begun = begun;
        queue = ground.found().young().queue();
        context = ground.vertx().getOrCreateContext();
    }

    void start() {
        streams.watch(created -> askIfDue());
        askIfDue();
    }

    /** Any thread. */
    private void askIfDue() {
        if (!isAsked.get() && isDue() && isAsked.compareAndSet(false, true)) {
            context.runOnContext(there -> attempt());
        }
    }

    private boolean isDue() {
        int many = ground.machine().fleetStreams() / ground.options().shards();
        return queue.exists() || streams.count() >= many;
    }

    private void attempt() {
        if (ground.work().isStopping()) {
            return;
        }
        admit().compose(admitted -> beginPieces()).onFailure(failure -> {
            LOG.atLevel(told ? Level.DEBUG : Level.INFO)
                    .log("the shared queue waits for its format: {}", failure.getMessage());
            told = true;
            ground.vertx().setTimer(BackgroundWork.SELDOM_MS, timer -> attempt());
        });
    }

    private Future<?> admit() {
        return queue.isAdmitted() || !queue.exists()
                ? Future.succeededFuture()
                : ground.formats().begin(StoredFormat.SHARED_QUEUE).onSuccess(marked -> queue.admit(true));
    }

    private Future<?> beginPieces() {
        if (!queue.options().wantsPieces() || queue.writesPieces()) {
            return Future.succeededFuture();
        }
        SharedFiles files = new SharedFiles(
                ground.found().data(), ground.found().records(), ground.found().archive());
        return ground.formats()
                .begin(StoredFormat.PIECES)
                .compose(marked -> ground.work()
                        .onWorker(() ->
                                files.beginPieces(queue, ground.found().young().own())))
                .onSuccess(written -> {
                    LOG.info("small folds share one queue from now on (archive.young_bytes)");
                    begun.run();
                    queue.admit(true);
                    queue.beginPieces();
                });
    }
}
