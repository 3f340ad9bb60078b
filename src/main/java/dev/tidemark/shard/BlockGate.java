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
 * Decides whether a shard may write packs and blocks. The first call begins their {@link StoredFormat}. Until the
 * format has begun, which an older node can prevent, events are written one by one. So no append waits for the format.
 * Any thread.
 *
 * <p>To <i>begin</i> a format is to store its marker, which locks older versions out. The gate is <i>open</i> from then
 * on.
 */
final class BlockGate {
    private static final Logger LOG = LoggerFactory.getLogger(BlockGate.class);
    private static final long RETRY_MS = 10_000;
    /** Longest time that a fold waits for the first attempt to begin the format. */
    private static final long WAIT_MS = 1_000;

    private final Machine machine;
    private final Context context;
    private final FormatGate formats;
    private final AtomicBoolean asked = new AtomicBoolean();
    private final CountDownLatch tried = new CountDownLatch(1);
    private volatile boolean open;
    /** True once a refusal was logged. Used only on {@link #context}. */
    private boolean reported;

    /**
     * @param context the event loop on which the format is begun, because a fold's own thread may be waiting for that
     */
    BlockGate(Machine machine, Context context, FormatGate formats) {
        this.machine = machine;
        this.context = context;
        this.formats = formats;
    }

    /** True if blocks may be written now. Never waits. */
    boolean isOpen() {
        if (!open && asked.compareAndSet(false, true)) {
            context.runOnContext(none -> begin());
        }
        return open;
    }

    /**
     * Like {@link #isOpen}, but waits briefly for the first attempt, so that a server's first fold writes blocks too.
     */
    boolean isOpenSoon() {
        try {
            // If the wait is in vain, open the latch, so that later folds don't wait again.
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
                        LOG.atLevel(reported ? Level.DEBUG : Level.INFO)
                                .log(
                                        "events aren't compressed yet: {}",
                                        done.cause().getMessage());
                        reported = true;
                        context.owner().setTimer(RETRY_MS, timer -> asked.set(false));
                    }
                });
    }
}
