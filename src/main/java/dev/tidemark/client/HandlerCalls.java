package dev.tidemark.client;

import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;

/** Calls a worker's handler. With a time limit, each call gets a thread of its own, because a handler may ignore an interrupt. */
final class HandlerCalls {
    /** Time for an interrupted call to end, before its event is released. */
    private static final long GRACE_MS = 3_000;

    private static final int HANGING_MAX = 16;

    private final Handler handler;
    private final @Nullable Duration limit;
    /** The threads of calls with a time limit. Written by the worker's thread, read by any. */
    private final Set<Thread> running = ConcurrentHashMap.newKeySet();

    HandlerCalls(Handler handler, @Nullable Duration limit) {
        this.handler = handler;
        this.limit = limit;
    }

    /** True on the thread of a call with a time limit. */
    boolean isInside() {
        return running.contains(Thread.currentThread());
    }

    /** True if a call with a time limit waits in {@code System.exit}. */
    boolean exits() {
        return running.stream().anyMatch(HandlerCalls::exits);
    }

    static boolean exits(Thread thread) {
        return Arrays.stream(thread.getStackTrace())
                .anyMatch(frame -> frame.getClassName().equals("java.lang.Runtime")
                        && frame.getMethodName().equals("exit"));
    }

    /** Calls the handler. An error that concerns only this event, such as a failed assertion, becomes an exception. */
    private void call(List<Event> events) throws Exception {
        try {
            if (handler instanceof BatchHandler batches) {
                batches.handleAll(events);
            } else {
                handler.handle(events.get(0));
            }
        } catch (Error e) {
            if (e instanceof VirtualMachineError && !(e instanceof StackOverflowError)) {
                throw e;
            }
            throw new ExecutionException(e);
        } finally {
            // A handler's interrupt flag would fail the worker's next request.
            boolean unused = Thread.interrupted();
        }
    }

    /** Calls the handler. Throws the handler's exception, or {@link TimeoutException} at the time limit. */
    void handle(List<Event> events) throws Exception {
        if (limit == null) {
            call(events);
            return;
        }
        FutureTask<List<Event>> call = new FutureTask<>(() -> {
            call(events);
            return events;
        });
        Thread thread = start(call);
        try {
            var unused = call.get(limit.toMillis(), TimeUnit.MILLISECONDS);
            running.remove(thread);
        } catch (ExecutionException e) {
            running.remove(thread);
            if (e.getCause() instanceof Error fatal) {
                throw fatal;
            }
            throw e.getCause() instanceof Exception thrown ? thrown : e;
        } catch (TimeoutException e) {
            TimeoutException late = new TimeoutException("timed out after " + Reasons.time(limit));
            late.setStackTrace(thread.getStackTrace());
            thread.interrupt();
            thread.join(GRACE_MS);
            throw late;
        }
    }

    /** Reports to the handler that its call has thrown. */
    void failed(List<Event> events, Exception why) throws Exception {
        if (handler instanceof BatchHandler batches) {
            batches.failedAll(events, why);
        } else {
            handler.failed(events.get(0), why);
        }
    }

    private Thread start(Runnable call) {
        running.removeIf(thread -> !thread.isAlive());
        if (running.size() >= HANGING_MAX) {
            throw new NotTried(
                    new IllegalStateException(HANGING_MAX + " calls of the handler have timed out, and still run"));
        }
        Thread thread = new Thread(call, "tidemark-handler");
        thread.setDaemon(true);
        running.add(thread);
        thread.start();
        return thread;
    }
}
