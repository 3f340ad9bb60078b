package dev.tidemark.client;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the calls of one producer in order. One batch at a time has the <em>turn</em>, which is the exclusive use of the {@link ProducerState}. The calls that
 * come meanwhile form the next batch. Thread-safe.
 *
 * <p>A blocking call that is alone in its batch runs on its caller's thread. Other batches run on the client's threads, so that interrupting one caller doesn't
 * fail the others.
 */
final class CallQueue {
    private final ProducerState state;
    private final ProducerResources resources;
    private final Predicate<AppendCall> joins;

    // guarded by this
    private final Deque<AppendCall> waiting = new ArrayDeque<>(2);
    private boolean taken;

    /** The thread that has the turn. That thread may call the producer again, from a retry predicate or a supplier of tokens. */
    private volatile @Nullable Thread holder;

    /** @param joins false for a call that must have a number of its own */
    CallQueue(ProducerState state, ProducerResources resources, Predicate<AppendCall> joins) {
        this.state = state;
        this.resources = resources;
        this.joins = joins;
    }

    /** Queues a call, and starts it if no other call has the turn. */
    void add(AppendCall call) {
        synchronized (this) {
            waiting.add(call);
            if (taken) {
                return;
            }
            taken = true;
        }
        passTurn();
    }

    /** Runs a task after all earlier calls, and before all later ones. */
    <T> T alone(Supplier<T> task) {
        if (holder == Thread.currentThread()) {
            return task.get();
        }
        AppendCall call = new AppendCall(AppendCall.Kind.STATE, "", new byte[0], 0, Expect.anything());
        add(call);
        var unused = call.turn.join();
        return inTurn(task);
    }

    private <T> T inTurn(Supplier<T> task) {
        holder = Thread.currentThread();
        try {
            return task.get();
        } finally {
            holder = null;
            passTurn();
        }
    }

    /** Queues a call, and waits for its outcome. */
    Appended await(AppendCall call) {
        if (holder == Thread.currentThread()) {
            throw new IllegalStateException("an append can't wait within another one of the same producer; use send()");
        }
        add(call);
        if (awaitTurn(call)) {
            AppendBatch batch = new AppendBatch(call);
            var unused = inTurn(() -> {
                state.store(batch, state.offer(batch));
                return batch;
            });
        } else if (call.failure instanceof TidemarkException failure) {
            throw state.reportedToCaller(call, failure.with(failure.stored(), ""));
        }
        state.forgetCaller();
        return call.result();
    }

    private boolean awaitTurn(AppendCall call) {
        try {
            return call.turn.get();
        } catch (ExecutionException never) {
            throw new IllegalStateException(never);
        } catch (InterruptedException e) {
            TidemarkException failure = Http.interrupted(e);
            synchronized (this) {
                if (waiting.remove(call)) {
                    throw failure.in(call.mayBeStored ? Doubt.REFUSED : Doubt.NONE, "");
                }
            }
            if (call.turn.complete(false)) {
                throw state.reportedToCaller(call, failure.with(TidemarkException.Stored.UNKNOWN, ""));
            }
            return call.turn.join();
        }
    }

    private synchronized @Nullable AppendBatch nextBatch() {
        AppendCall first = waiting.poll();
        if (first == null) {
            taken = false;
            return null;
        }
        AppendBatch batch = new AppendBatch(first);
        while (!waiting.isEmpty()
                && joins.test(first)
                && joins.test(waiting.element())
                && batch.takes(waiting.element(), resources.sharedRequests.size.bytesMax())) {
            waiting.remove();
        }
        return batch;
    }

    /** Removes the next call if it has got its outcome while it waited, as a part of an earlier batch. */
    private synchronized @Nullable AppendCall nextEnded() {
        return !waiting.isEmpty() && waiting.element().hasOutcome() ? waiting.remove() : null;
    }

    private void passTurn() {
        for (AppendCall ended = nextEnded(); ended != null; ended = nextEnded()) {
            ended.end();
        }
        AppendBatch batch = nextBatch();
        if (batch == null || (!batch.isJoined() && batch.first.sent == null && batch.first.turn.complete(true))) {
            return;
        }
        if (!offer(batch)) {
            // The server may announce shared requests while the batch waits for a thread.
            resources.threads(batch, false).execute(() -> {
                if (!offer(batch)) {
                    store(batch, null);
                }
            });
        }
    }

    /** Offers the batch for a shared request, and returns true if it was accepted. The batch then needs no thread, unless that try fails. */
    private boolean offer(AppendBatch batch) {
        SharedRequests.Part part = state.offer(batch);
        if (part != null) {
            part.whenEnded(() -> {
                if (part.needsOwnRoute()) {
                    resources.threads(batch, true).execute(() -> store(batch, part));
                } else {
                    store(batch, part);
                }
            });
        }
        return part != null;
    }

    private void store(AppendBatch batch, SharedRequests.@Nullable Part part) {
        var unused = inTurn(() -> {
            try {
                state.store(batch, part);
            } catch (RuntimeException e) {
                batch.failed(e);
            } catch (Error e) {
                batch.failed(new IllegalStateException("the client's thread failed", e));
            }
            if (batch.last().hasOutcome()) {
                batch.calls.forEach(AppendCall::end);
            } else {
                putBack(batch.calls);
            }
            return batch;
        });
    }

    private synchronized void putBack(List<AppendCall> calls) {
        for (int i = calls.size() - 1; i >= 0; i--) {
            waiting.addFirst(calls.get(i));
        }
    }
}
