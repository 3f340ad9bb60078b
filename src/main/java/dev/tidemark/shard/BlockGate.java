package dev.tidemark.shard;

import dev.tidemark.block.BlockWriter;
import dev.tidemark.catalog.FormatGate;
import dev.tidemark.event.StoredFormat;
import io.vertx.core.Context;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicBoolean;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * Tells whether a shard may write packs and blocks. The first question begins their {@link StoredFormat}. Until that is done, and while an
 * older node keeps it from beginning, events are written one by one. Any thread.
 */
final class BlockGate {
    private static final Logger LOG = LoggerFactory.getLogger(BlockGate.class);
    private static final long RETRY_MS = 10_000;
    /** Longest wait of a fold for the first try. */
    private static final long WAIT_MS = 1_000;

    private final Machine machine;
    private final Context context;
    private final FormatGate formats;
    private final AtomicBoolean asked = new AtomicBoolean();
    private final CountDownLatch tried = new CountDownLatch(1);
    private volatile boolean open;
    /** True once a refusal was logged; on the context. */
    private boolean told;

    /** @param context an event loop, because a fold's own thread may be waiting */
    BlockGate(Machine machine, Context context, FormatGate formats) {
        this.machine = machine;
        this.context = context;
        this.formats = formats;
    }

    /** Never waits. */
    boolean isOpen() {
        if (!open && asked.compareAndSet(false, true)) {
            context.runOnContext(none -> begin());
        }
        return open;
    }

    /** Waits a little for the first try, so that the first fold of a server has blocks too. */
    boolean isOpenSoon() {
        try {
            if (!isOpen() && !machine.await(tried, WAIT_MS)) {
                tried.countDown();
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        return open;
    }

    private void begin() {
        formats.begin(StoredFormat.BLOCKS)
                .compose(begun -> context.executeBlocking(Executors.callable(BlockWriter::prepare), false))
                .onComplete(done -> {
                    open = done.succeeded();
                    tried.countDown();
                    if (done.failed()) {
                        LOG.atLevel(told ? Level.DEBUG : Level.INFO)
                                .log(
                                        "events aren't compressed yet: {}",
                                        done.cause().getMessage());
                        told = true;
                        context.owner().setTimer(RETRY_MS, timer -> asked.set(false));
                    }
                });
    }
}
