package dev.tidemark.http.follow;

import dev.tidemark.event.id.Problem;
import dev.tidemark.runtime.Clock;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/**
 * Makes calls to groups for the consumers of one event loop, and retries those that fail temporarily, as during a take-over. Counts the calls that haven't
 * ended, so that a shutdown can wait for them.
 */
final class GroupCalls {
    /** Time from a call's first failure until it is given up. */
    static final long RETRY_FOR_NS = 30_000_000_000L;

    private final Clock clock;
    private final List<Runnable> repeats = new ArrayList<>();
    private int open;

    GroupCalls(Clock clock) {
        this.clock = clock;
    }

    /**
     * Makes a call with retries.
     *
     * @param isWanted checked before each retry
     */
    <T> Future<T> make(Supplier<Future<T>> call, BooleanSupplier isWanted) {
        Call<T> made = new Call<>(call, isWanted);
        open++;
        made.run();
        return made.result.future().onComplete(ended -> open--);
    }

    /** Makes a call without retries, because the client retries by itself. */
    <T> Future<T> once(Supplier<Future<T>> call) {
        open++;
        return Future.succeededFuture().compose(v -> call.get()).andThen(ended -> open--);
    }

    /** Makes a call that releases events. If that fails, they are due after {@code ack_wait}. */
    <T> void releaseEvents(Supplier<Future<T>> call) {
        var unused = make(call, () -> true);
    }

    /** Retries the calls that have failed since the last round. */
    void repeat() {
        List<Runnable> due = List.copyOf(repeats);
        repeats.clear();
        due.forEach(Runnable::run);
    }

    boolean isBusy() {
        return open > 0;
    }

    private final class Call<T> implements Runnable {
        final Promise<T> result = Promise.promise();
        private final Supplier<Future<T>> call;
        private final BooleanSupplier isWanted;
        private boolean hasFailed;
        private long failedNs;

        Call(Supplier<Future<T>> call, BooleanSupplier isWanted) {
            this.call = call;
            this.isWanted = isWanted;
        }

        @Override
        public void run() {
            try {
                call.get().onComplete(result::complete, this::failed);
            } catch (RuntimeException e) {
                result.tryFail(e);
            }
        }

        private void failed(Throwable failure) {
            long nowNs = clock.monotonicNs();
            // An overload doesn't count toward the time limit, because a busy server will get to the call.
            boolean busy = failure instanceof Problem refusal && refusal.kind() == Problem.Kind.OVERLOADED;
            failedNs = hasFailed && !busy ? failedNs : nowNs;
            hasFailed = true;
            if (failure instanceof Problem problem && problem.kind().retryable() && nowNs - failedNs < RETRY_FOR_NS) {
                repeats.add(() -> runIfWanted(failure));
            } else {
                result.fail(failure);
            }
        }

        private void runIfWanted(Throwable failure) {
            if (isWanted.getAsBoolean()) {
                run();
            } else {
                result.fail(failure);
            }
        }
    }
}
