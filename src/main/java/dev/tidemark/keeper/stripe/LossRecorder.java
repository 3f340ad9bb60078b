package dev.tidemark.keeper.stripe;

import dev.tidemark.stream.Loss;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Writes the loss that an opening has found to the stream's record. So the next opening reports the gap with the same
 * ends. The stripe opens after the write, or after a short timeout, because a full disk must not stop reads. A failed
 * write is repeated until it succeeds. Owned by the {@link StripeKeeper}; on the keeper's event loop.
 */
final class LossRecorder {
    private static final Logger LOG = LoggerFactory.getLogger(LossRecorder.class);

    /** Longest wait for the first write, and the pause between two attempts. */
    private static final long WAIT_MS = 1_000;

    private final StripeContext context;
    private final StripeMemory memory;

    /** The loss that the record lacks; null if there is none. */
    private @Nullable Loss due;

    /** Lets the opening continue when it completes; null unless an opening waits for the write. */
    private @Nullable Promise<Void> awaited;

    private boolean isWriting;
    private long triedNs;

    LossRecorder(StripeContext context, StripeMemory memory) {
        this.memory = memory;
        this.context = context;
    }

    /** Stores the opening's loss, if it found one. Completes when the stripe may open, and never fails. */
    Future<Void> storeLoss(StripeOpening opening) {
        List<Loss> found = opening.losses.all();
        due = found.stream()
                .filter(loss -> loss.state() == Loss.State.FOUND)
                .findFirst()
                .orElse(null);
        context.published.isStoringLoss = isDue();
        if (!isDue()) {
            return Future.succeededFuture();
        }
        return awaitWrite();
    }

    /** Stores the loss of an import. Completes after the first try, and never fails. */
    Future<Void> store(Loss imported) {
        due = imported;
        context.published.isStoringLoss = true;
        return awaitWrite();
    }

    private Future<Void> awaitWrite() {
        Promise<Void> written = Promise.promise();
        awaited = written;
        write();
        return written.future();
    }

    /** True while the record lacks the loss. */
    boolean isDue() {
        return due != null;
    }

    void tick() {
        if (isDue() && context.sinceMs(triedNs) >= WAIT_MS) {
            endWait();
            write();
        }
    }

    private void write() {
        Loss loss = due;
        if (isWriting || loss == null) {
            return;
        }
        isWriting = true;
        triedNs = context.clock.monotonicNs();
        context.stream.losses.store(LossRules.stored(loss)).onComplete(written -> {
            isWriting = false;
            if (written.succeeded()) {
                due = null;
                context.published.isStoringLoss = false;
                memory.recorded();
            } else if (awaited != null) {
                LOG.warn(
                        "stripe {}: its gap is stored later: {}",
                        context.stripe,
                        written.cause().getMessage());
            }
            endWait();
        });
    }

    private void endWait() {
        Promise<Void> waiting = awaited;
        awaited = null;
        if (waiting != null) {
            waiting.complete();
        }
    }
}
