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
 *
 * <p>The queue has two stored formats. {@link StoredFormat#SHARED_QUEUE} admits streams to it.
 * {@link StoredFormat#PIECES} lets each fold add only its new events. To <i>begin</i> a format is to store its marker,
 * which locks older versions out.
 *
 * <p>A queue that exists already, as after a take-over, still needs its format before it takes new streams.
 */
final class QueueAdmission {
    private static final Logger LOG = LoggerFactory.getLogger(QueueAdmission.class);

    private final Storage.Dependencies dependencies;
    private final SharedQueue queue;
    private final StreamDirectory streams;
    private final Context context;
    /** Called whenever the queue has got a format. */
    private final Runnable begun;

    private final AtomicBoolean isAsked = new AtomicBoolean();
    /** True once a refusal was logged. */
    private boolean reported;

    QueueAdmission(Storage.Dependencies dependencies, StreamDirectory streams, Runnable begun) {
        this.dependencies = dependencies;
        this.streams = streams;
        this.begun = begun;
        queue = dependencies.opened().young().queue();
        context = dependencies.vertx().getOrCreateContext();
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
        // The threshold is for all shards together.
        int many =
                dependencies.machine().fleetStreams() / dependencies.options().shards();
        return queue.exists() || streams.count() >= many;
    }

    private void attempt() {
        if (dependencies.work().isStopping()) {
            return;
        }
        admit().compose(admitted -> beginPieces()).onFailure(failure -> {
            LOG.atLevel(reported ? Level.DEBUG : Level.INFO)
                    .log("the shared queue waits for its format: {}", failure.getMessage());
            reported = true;
            dependencies.vertx().setTimer(BackgroundWork.SELDOM_MS, timer -> attempt());
        });
    }

    private Future<?> admit() {
        return queue.isAdmitted() || !queue.exists()
                ? Future.succeededFuture()
                : dependencies.formats().begin(StoredFormat.SHARED_QUEUE).onSuccess(marked -> queue.admit(true));
    }

    private Future<?> beginPieces() {
        if (!queue.options().wantsPieces() || queue.writesPieces()) {
            return Future.succeededFuture();
        }
        SharedFiles files = new SharedFiles(
                dependencies.opened().data(),
                dependencies.opened().records(),
                dependencies.opened().archive());
        return dependencies
                .formats()
                .begin(StoredFormat.PIECES)
                .compose(marked -> dependencies
                        .work()
                        .onWorker(() -> files.beginPieces(
                                queue, dependencies.opened().young().own())))
                .onSuccess(written -> {
                    begun.run();
                    queue.admit(true);
                    queue.beginPieces();
                    LOG.info("small folds share one queue from now on (archive.young_bytes)");
                });
    }
}
