package dev.tidemark.shard.storage;

import dev.tidemark.archive.shared.SharedFiles;
import dev.tidemark.archive.shared.SharedQueue;
import dev.tidemark.keeper.StreamDirectory;
import dev.tidemark.shard.BackgroundWork;
import dev.tidemark.shard.state.OpenedState;
import io.vertx.core.Context;
import java.util.concurrent.atomic.AtomicBoolean;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/** Creates a shard's shared queue under {@code archive.young_bytes: auto}, once the shard has many streams. One event loop. */
final class QueueAdmission {
    private static final Logger LOG = LoggerFactory.getLogger(QueueAdmission.class);

    private final Storage.Dependencies dependencies;
    private final SharedQueue queue;
    private final StreamDirectory streams;
    private final Context context;
    /** Called when the queue exists. */
    private final Runnable begun;

    private final AtomicBoolean isAsked = new AtomicBoolean();
    /** True once a failure was logged. */
    private boolean reported;

    QueueAdmission(Storage.Dependencies dependencies, StreamDirectory streams, Runnable begun) {
        this.dependencies = dependencies;
        this.streams = streams;
        this.begun = begun;
        queue = dependencies.opened().young().queue();
        context = dependencies.vertx().getOrCreateContext();
    }

    void start() {
        if (!queue.exists()) {
            streams.watch(created -> askIfDue());
            askIfDue();
        }
    }

    /** Any thread. */
    private void askIfDue() {
        if (!isAsked.get() && isDue() && isAsked.compareAndSet(false, true)) {
            context.runOnContext(there -> attempt());
        }
    }

    private boolean isDue() {
        // The threshold is for all shards together.
        return streams.count()
                >= dependencies.machine().fleetStreams()
                        / dependencies.options().shards();
    }

    private void attempt() {
        if (dependencies.work().isStopping()) {
            return;
        }
        OpenedState opened = dependencies.opened();
        SharedFiles files = new SharedFiles(opened.data(), opened.records(), opened.archive());
        dependencies
                .work()
                .onWorker(() -> files.create(queue, opened.young().own()))
                .onSuccess(written -> {
                    begun.run();
                    LOG.info("small folds share one queue from now on (archive.young_bytes)");
                })
                .onFailure(failure -> {
                    LOG.atLevel(reported ? Level.DEBUG : Level.INFO).log("{}; it is tried again", failure.getMessage());
                    reported = true;
                    dependencies.vertx().setTimer(BackgroundWork.SELDOM_MS, timer -> attempt());
                });
    }
}
