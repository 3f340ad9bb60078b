package dev.tidemark.spread;

import dev.tidemark.catalog.RecordText;
import dev.tidemark.catalog.StreamRecord;
import dev.tidemark.event.id.Problem;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.remote.Shards;
import dev.tidemark.runtime.CallerContext;
import dev.tidemark.runtime.ClientMemory;
import dev.tidemark.runtime.Clock;
import dev.tidemark.runtime.EventLoop;
import io.vertx.core.AsyncResult;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.io.IOException;
import java.util.Optional;
import java.util.function.Supplier;

/**
 * The dependencies of the code for spread streams.
 *
 * @param holdMs longest time that a request waits for a member: {@code cluster.hold}
 * @param tailTimeoutMs longest time that a tail waits for a member: {@code tail_timeout}
 */
public record SpreadPorts(
        Shards shards,
        EventLoop.Current loops,
        CallerContext callers,
        Clock clock,
        long holdMs,
        long tailTimeoutMs,
        ClientMemory memory) {
    /**
     * Longest wait for a page of a range, which a member may have to fetch from the tier. The call fails sooner if the
     * member has no owner.
     */
    public static final long PAGE_MS = 60_000;

    /** Lower limit of {@code holdMs}, because even reachable members need some time. */
    private static final long HOLD_MS_MIN = 1_000;

    public SpreadPorts {
        holdMs = Math.max(holdMs, HOLD_MS_MIN);
    }

    /** Fetches the record of a name from a shard; empty if there is none. */
    Future<Optional<StreamRecord>> record(int shard, StreamName name) {
        return shards.at(shard, MemberCalls.class).describe(name).compose(SpreadPorts::parse);
    }

    /** The record in a text of {@link MemberCalls#describe}. Releases write different texts for the same record. */
    static Future<Optional<StreamRecord>> parse(String text) {
        try {
            return Future.succeededFuture(text.isEmpty() ? Optional.empty() : Optional.of(RecordText.parse(text)));
        } catch (IOException e) {
            return Future.failedFuture(e);
        }
    }

    /** The result of {@code future} if it completes in time, and otherwise the result of {@code otherwise}. */
    <T> Future<T> within(long timeoutMs, Future<T> future, Supplier<Future<T>> otherwise) {
        if (future.isComplete()) {
            return future;
        }
        Promise<T> first = Promise.promise();
        Runnable cancel = loops.loop()
                .schedule(Math.max(1, timeoutMs), () -> otherwise.get().onComplete(late -> settle(first, late)));
        callers.here(future).onComplete(result -> {
            cancel.run();
            settle(first, result);
        });
        return first.future();
    }

    private static <T> void settle(Promise<T> promise, AsyncResult<T> result) {
        if (!promise.future().isComplete()) {
            promise.handle(result);
        }
    }

    Future<Void> pause(long ms) {
        Promise<Void> over = Promise.promise();
        loops.loop().schedule(Math.max(1, ms), over::complete);
        return over.future();
    }

    /** Milliseconds that are left of a time that began at {@code sinceNs}. */
    public long leftMs(long sinceNs, long ms) {
        return ms - (clock.monotonicNs() - sinceNs) / 1_000_000;
    }

    /** True if a later attempt may succeed. */
    public static boolean isRetryable(Throwable failure) {
        return failure instanceof Problem problem && problem.kind().retryable();
    }

    public static boolean is(Problem.Kind kind, Throwable failure) {
        return failure instanceof Problem problem && problem.kind() == kind;
    }
}
