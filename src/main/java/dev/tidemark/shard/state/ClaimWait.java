package dev.tidemark.shard.state;

import dev.tidemark.livelog.LiveLogException;
import dev.tidemark.runtime.Clock;
import dev.tidemark.tier.StoreUrl;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Paces a take-over's attempts to store its claim in the tier, and reports the wait. Written on the start's context;
 * any thread reads.
 */
final class ClaimWait {
    private static final Logger LOG = LoggerFactory.getLogger(ClaimWait.class);

    /** Time between two attempts. */
    private static final long ATTEMPT_MS = 1_000;

    /** Time after which a start gives up, so that a node that reaches the tier can try. */
    private static final long GIVE_UP_MS = 10_000;

    private final Vertx vertx;
    private final Clock clock;
    private final StoreUrl tier;
    private long beganNs;
    private int attempts;

    /** True once the tier has been slow, or has failed. */
    private volatile boolean waits;

    /** True once the owner may serve. */
    private volatile boolean isOver;

    ClaimWait(Vertx vertx, Clock clock, StoreUrl tier) {
        this.tier = tier;
        this.vertx = vertx;
        this.clock = clock;
    }

    /** True if the start waits for the tier, or has failed because the tier was unreachable. */
    boolean waits() {
        return waits && !isOver;
    }

    /** Ends the wait, because the owner may serve now. */
    void end() {
        isOver = true;
    }

    /**
     * Completes when the next attempt is due. Fails with the claim's failure if the start should give up.
     *
     * @param claim the current attempt
     * @param mayRetry false to give up as soon as this attempt fails; true to retry for {@link #GIVE_UP_MS}
     */
    Future<Void> next(Future<?> claim, boolean mayRetry) {
        if (attempts++ == 0) {
            beganNs = clock.monotonicNs();
        }
        boolean isLast = !mayRetry || clock.monotonicNs() - beganNs >= TimeUnit.MILLISECONDS.toNanos(GIVE_UP_MS);
        Promise<Void> due = Promise.promise();
        // A failure of Redis ends the start at once. A failure of the tier does so only in the last attempt.
        claim.onFailure(failure -> {
            if (failure instanceof LiveLogException) {
                due.tryFail(failure);
            } else if (isLast && due.tryFail(failure)) {
                waits = true;
            }
        });
        vertx.setTimer(ATTEMPT_MS, timer -> {
            if (!isOver && !claim.succeeded() && !due.future().failed()) {
                report(claim);
            }
            due.tryComplete();
        });
        return due.future();
    }

    private void report(Future<?> claim) {
        if (!waits) {
            waits = true;
            LOG.warn(
                    "the take-over of a shard waits for its claim in object storage, at {}: {}",
                    tier,
                    claim.failed() ? claim.cause().getMessage() : "no response yet");
        }
    }
}
