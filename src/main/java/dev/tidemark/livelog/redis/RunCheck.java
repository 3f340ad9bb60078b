package dev.tidemark.livelog.redis;

import dev.tidemark.livelog.LiveLogException;
import dev.tidemark.livelog.LiveLogException.Kind;
import dev.tidemark.livelog.redis.PrefixOwner.Commands;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Holds a shard's connections back after a change of Redis, until a witness has been asked for a later owner. Our own claim in that Redis
 * proves nothing, because a copy or a replica may have forgotten the claim that followed. One connection asks at a time, and the others wait
 * for it. Any thread.
 */
final class RunCheck {
    private static final Logger LOG = LoggerFactory.getLogger(RunCheck.class);

    private static final String WAITS =
            "Redis has changed, so the shard waits for object storage to rule out another owner";

    /** Longest wait of a connection's user. The witness's check continues after that. */
    private static final long PATIENCE_MS = 3_000;

    /** Pause after a check that has failed. */
    private static final long ASK_AGAIN_MS = 500;

    /** The last run of Redis on which we were the newest owner; empty if Redis doesn't report its run. */
    private volatile String known = "";

    /** True if a connection has found another run since. The tier may have recorded that one. */
    private volatile boolean hasLeft;

    private volatile boolean waits;

    // Guarded by this.
    private Future<Void> pendingCheck = Future.succeededFuture();
    private @Nullable Commands asker;
    private boolean isLogged;

    /** True if a connection that finds our claim on this run needn't ask. */
    boolean knows(String run) {
        return !run.isEmpty() && run.equals(known) && !hasLeft;
    }

    /** Records the run of a new connection. True if this is the first connection that finds another run than the known one. */
    synchronized boolean leaves(String run) {
        boolean isFirst = !hasLeft && !run.isEmpty() && !run.equals(known);
        hasLeft |= isFirst;
        return isFirst;
    }

    /** Records a run on which we have just made our claim, or have had no successor since the run began. */
    synchronized void accept(String run) {
        known = run;
        hasLeft = false;
    }

    /** True from a change of Redis until the witness has responded. */
    boolean waits() {
        return waits;
    }

    /**
     * Asks the witness, or waits for the connection that is asking. That connection's check may have begun before this one read from Redis.
     *
     * @param hasChanged false if Redis only doesn't report its run
     * @param ask asks, and acts on the response
     * @return true if this connection has asked; otherwise the connection must check Redis again
     */
    Future<Boolean> ask(Commands redis, boolean hasChanged, Supplier<Future<Void>> ask) {
        Promise<Void> ours = Promise.promise();
        Future<Void> present;
        boolean asks;
        synchronized (this) {
            asks = asker == null;
            if (asks) {
                asker = redis;
                pendingCheck = ours.future();
            }
            present = pendingCheck;
            waits |= hasChanged;
        }
        if (asks) {
            ask.get().onComplete(done -> {
                if (done.succeeded()) {
                    endWait();
                    letNextAsk();
                } else {
                    redis.pause(ASK_AGAIN_MS).onComplete(passed -> letNextAsk());
                }
                ours.handle(done);
            });
        }
        return redis.within(PATIENCE_MS, present).map(asks).recover(failure -> refuse(redis, failure));
    }

    /** Ends the wait for the witness. Also called after a successful heartbeat, whose connection has passed its check. */
    synchronized void endWait() {
        waits = false;
        isLogged = false;
    }

    private synchronized void letNextAsk() {
        asker = null;
    }

    private synchronized Future<Boolean> refuse(Commands redis, Throwable failure) {
        if (failure instanceof LiveLogException) {
            return Future.failedFuture(failure);
        }
        waits |= asker != null;
        String why =
                known.isEmpty() ? WAITS + " (Redis forbids INFO, so each new connection counts as a change)" : WAITS;
        if (!isLogged) {
            isLogged = true;
            LOG.warn("{}: {}: {}", redis.keys().prefix(), why, failure.getMessage());
        }
        return Future.failedFuture(new LiveLogException(Kind.NOT_NOW, why));
    }

    /** Completes once a connection that was refused may be closed. The one that asks may still have to write a lost claim. */
    synchronized Future<?> released(Commands redis) {
        return redis.equals(asker) ? pendingCheck : Future.succeededFuture();
    }
}
