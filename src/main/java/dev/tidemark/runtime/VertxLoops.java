package dev.tidemark.runtime;

import io.netty.util.concurrent.EventExecutor;
import io.vertx.core.Context;
import io.vertx.core.Vertx;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/**
 * The event loops of a Vert.x instance. There is one object for each thread, and all contexts of that thread share it, also those of single
 * requests.
 */
public final class VertxLoops implements EventLoop.Current {
    private final Vertx vertx;
    /** Not a thread local, because the threads would then keep the loops of every shard that ever ran here. */
    private final Map<EventExecutor, EventLoop> loops = new ConcurrentHashMap<>();

    public VertxLoops(Vertx vertx) {
        this.vertx = vertx;
    }

    /** @throws IllegalStateException if the caller isn't on an event loop */
    @Override
    public EventLoop loop() {
        if (!Context.isOnEventLoopThread()) {
            throw new IllegalStateException("this is done on an event loop, not on " + Thread.currentThread());
        }
        return loops.computeIfAbsent(VertxContexts.nettyLoop(vertx.getOrCreateContext()), this::here);
    }

    /**
     * Runs a step of long work on the context's event loop, in time slices shared with all other such work. The loop polls its sockets before each step.
     * Ordinary queued tasks all run before that poll, for up to 100 ms, and would keep all clients waiting.
     */
    public static void runSlice(Context context, Runnable step) {
        TimeSlicer.add(VertxContexts.nettyLoop(context), () -> VertxContexts.dispatch(context, step));
    }

    /** The event loop of a context. Tasks run in the order in which they were posted, from whichever thread. */
    public static EventLoop of(Context context) {
        return new EventLoop() {
            @Override
            public void post(Runnable task) {
                context.runOnContext(here -> task.run());
            }

            @Override
            public Runnable schedule(long delayMs, Runnable task) {
                long timer = VertxContexts.setTimer(context, delayMs, due -> task.run());
                return () -> context.owner().cancelTimer(timer);
            }

            @Override
            public void postSlice(Runnable task) {
                context.runOnContext(here -> runSlice(context, task));
            }
        };
    }

    private EventLoop here(EventExecutor thread) {
        Context context = vertx.getOrCreateContext();

        return new EventLoop() {
            @Override
            public void post(Runnable task) {
                if (!thread.inEventLoop()) {
                    context.runOnContext(v -> task.run());
                } else {
                    runSlice(context, task);
                }
            }

            @Override
            public Runnable schedule(long delayMs, Runnable task) {
                long timer = vertx.setTimer(delayMs, due -> context.runOnContext(v -> task.run()));
                return () -> vertx.cancelTimer(timer);
            }
        };
    }
}
