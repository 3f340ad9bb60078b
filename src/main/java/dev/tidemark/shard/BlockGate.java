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
 * Decides whether a shard may write packs and blocks. Any thread.
 *
 * <p>Older releases can't read blocks. So a marker with their {@link StoredFormat} must be stored first, which locks
 * those releases out. Storing it is called <i>beginning</i> the format. The first call of {@link #isOpen} starts that
 * in the background, and the gate is <i>open</i> once it has succeeded.
 *
 * <p>Until then, events are written one by one, so no append waits for the marker. An attempt can fail, for example
 * while an older node is running. A call after {@link #RETRY_MS} then starts another.
 */
final class BlockGate {
    private static final Logger LOG = LoggerFactory.getLogger(BlockGate.class);
    private static final long RETRY_MS = 10_000;
    /** Longest time that a fold waits for the first attempt to begin the format. */
    private static final long WAIT_MS = 1_000;

    private final Machine machine;
    private final Context context;
    private final FormatGate formats;
    /** True from the start of an attempt on. After a failure, it is cleared when the next attempt is allowed. */
    private final AtomicBoolean asked = new AtomicBoolean();
    /** Released when the first attempt has ended, or when a fold has given up waiting for it. */
    private final CountDownLatch tried = new CountDownLatch(1);

    private volatile boolean open;
    /** True once a refusal was logged. Used only on {@link #context}. */
    private boolean reported;

    /**
     * @param context the event loop that runs the attempts. A fold's thread can't run one, because it may be blocked in
     *     {@link #isOpenSoon} until the attempt ends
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
        // After the marker is stored, prepare() loads the compression library on a worker. Otherwise the first block
        // would have to wait some milliseconds for that.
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
