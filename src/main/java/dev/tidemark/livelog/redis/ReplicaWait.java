package dev.tidemark.livelog.redis;

import dev.tidemark.runtime.Clock;
import io.vertx.core.Future;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * Waits for the replicas after the writes of one connection, with one count at a time. Redis executes nothing else on
 * that connection meanwhile, so the next count covers all writes that arrive until then. On the connection's event loop.
 */
final class ReplicaWait {
    private final Replicas replicas;
    private final Replicas.Commands redis;
    private final Supplier<Future<Boolean>> majority;
    private final Consumer<Replicas.Verdict> settle;
    private final Executor loop;
    private final Clock clock;

    private boolean isCounting;
    private long sinceNs;

    /**
     * @param majority true if most Sentinels name the connection's primary
     * @param settle applies a verdict to the writes that have a response, and calls {@link #begin} if any still waits
     */
    ReplicaWait(
            Replicas replicas,
            Replicas.Commands redis,
            Supplier<Future<Boolean>> majority,
            Consumer<Replicas.Verdict> settle,
            Executor loop,
            Clock clock) {
        this.replicas = replicas;
        this.redis = redis;
        this.majority = majority;
        this.settle = settle;
        this.loop = loop;
        this.clock = clock;
    }

    Replicas replicas() {
        return replicas;
    }

    /** Begins a count after the writes of this iteration of the event loop, unless one is under way. */
    void begin() {
        if (!isCounting) {
            isCounting = true;
            sinceNs = clock.monotonicNs();
            loop.execute(this::count);
        }
    }

    /** True if writes may soon pass, and a count is under way that has begun within that time. */
    boolean isAdvancing(long ms) {
        return isCounting
                && replicas.mayGoOnSoon()
                && clock.monotonicNs() - sinceNs <= TimeUnit.MILLISECONDS.toNanos(ms);
    }

    private void count() {
        int required = replicas.required();
        // A replica that connects later gets the writes in its first copy.
        if (replicas.mustNoticeAtOnce()) {
            redis.attached().onSuccess(replicas::notice);
        }
        new ReplicaCount(replicas, redis, required, replicas.waitMs(required))
                .run()
                .onComplete(done -> {
                    isCounting = false;
                    Replicas.Verdict verdict = replicas.judge(done.failed() ? 0 : done.result(), required);
                    replicas.voteUnlessAsked(majority);
                    settle.accept(verdict);
                });
    }
}
