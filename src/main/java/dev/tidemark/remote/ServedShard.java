package dev.tidemark.remote;

import dev.tidemark.event.id.Problem;
import dev.tidemark.remote.wire.Operation;
import dev.tidemark.runtime.CallerContext;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Runs the calls to a shard while this node serves the shard. Any thread. */
public final class ServedShard {
    /** The failure of a call whose shard isn't here, or has left before it responded. */
    @SuppressWarnings("StaticAssignmentOfThrowable") // it has no stack trace
    public static final NotHere NOT_HERE = new NotHere();

    private final Map<Class<?>, Object> calls;

    /**
     * The results that callers wait for. The keys are numbers, so that the results fail in the same order in each run.
     */
    private final Map<Long, Promise<?>> open = new ConcurrentHashMap<>();

    private final AtomicLong numbers = new AtomicLong();

    private volatile boolean left;

    /** See {@link #NOT_HERE}. */
    public static final class NotHere extends RuntimeException {
        private static final long serialVersionUID = 1L;

        private NotHere() {
            super("its owner has changed", null, false, false);
        }
    }

    /** @param calls an implementation of each registered interface */
    public ServedShard(Map<Class<?>, Object> calls) {
        this.calls = Map.copyOf(calls);
    }

    /** The shard's implementation of a registered interface. */
    public <T> T own(Class<T> registered) {
        return registered.cast(Objects.requireNonNull(calls.get(registered)));
    }

    /** Converts a failure to the problem that callers get. */
    public static Problem problem(Throwable failure) {
        return failure instanceof Problem problem
                ? problem
                : new Problem(Problem.Kind.INTERNAL, "a call to a shard failed; see the log of its node")
                        .causedBy(failure);
    }

    /** Fails the calls in progress, because a shard that stops may never complete them. */
    public void leave() {
        left = true;
        open.values().forEach(result -> result.tryFail(NOT_HERE));
    }

    /** Runs a call. The result comes on the caller's context. */
    Future<?> call(Operation operation, @Nullable Object[] arguments, CallerContext callers) {
        Object target = calls.get(operation.owner());
        if (target == null) {
            return Future.failedFuture(
                    new Problem(Problem.Kind.NOT_IMPLEMENTED, "the shard doesn't take " + operation.name()));
        }
        Future<?> called = operation.invoke(target, arguments);
        Promise<Object> result = callers.promise();
        Long number = numbers.incrementAndGet();
        if (!called.isComplete()) {
            open.put(number, result);
        }
        called.onComplete(done -> {
            open.remove(number);
            var unused = done.succeeded()
                    ? result.tryComplete(done.result())
                    : result.tryFail(left ? NOT_HERE : done.cause());
        });
        if (left) {
            open.remove(number);
            result.tryFail(NOT_HERE);
        }
        return result.future();
    }

    /**
     * Runs a call that is marked with {@link RunsOnce}. Fails with {@link #NOT_HERE} only if the call had no effect.
     *
     * @param patience starts the timer within which a shard that has left may still respond
     */
    Future<?> callOnce(
            Operation operation, @Nullable Object[] arguments, CallerContext callers, Supplier<Future<?>> patience) {
        Promise<Void> leaving = Promise.promise();
        Long number = numbers.incrementAndGet();
        open.put(number, leaving);
        if (left) {
            open.remove(number);
            return Future.failedFuture(NOT_HERE);
        }
        Promise<Object> result = callers.promise();
        operation.invoke(own(operation.owner()), arguments).onComplete(done -> {
            open.remove(number);
            var unused = done.succeeded()
                    ? result.tryComplete(done.result())
                    : result.tryFail(left && storedNothing(done.cause()) ? NOT_HERE : done.cause());
        });
        leaving.future()
                .onFailure(unreachable -> patience.get()
                        .onComplete(over -> result.tryFail(Problem.unavailable(
                                Problem.Stored.UNKNOWN, "the shard has moved before it answered"))));
        return result.future();
    }

    /** True for a refusal that stored nothing, so that another owner of the shard might accept the call. */
    static boolean storedNothing(Throwable failure) {
        return failure instanceof Problem problem
                && problem.kind() == Problem.Kind.UNAVAILABLE
                && Problem.Stored.NO.text().equals(problem.fields().get("stored"));
    }
}
