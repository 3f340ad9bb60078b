package dev.tidemark.relay;

import dev.tidemark.event.id.StreamName;
import dev.tidemark.remote.Shards;
import dev.tidemark.runtime.EventLoop;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Queue;
import java.util.stream.Stream;

/**
 * Limits the calls that a node has in progress at each shard. Further calls wait in order. Each shard has its own gate,
 * so an unreachable shard holds up no other. Any thread.
 */
final class CallLimiter {
    private final List<Gate> limiter;

    CallLimiter(int shards, int callsMax) {
        limiter = Stream.generate(() -> new Gate(callsMax)).limit(shards).toList();
    }

    Gate of(StreamName name) {
        return limiter.get(Shards.home(name, limiter.size()));
    }

    static final class Gate {
        private final Queue<Runnable> waiting = new ArrayDeque<>();
        private int free;

        private Gate(int callsMax) {
            free = callsMax;
        }

        /** Runs a task on a loop once a slot is free. Each task must lead to one call of {@link #leave}. */
        synchronized void enter(EventLoop loop, Runnable task) {
            if (free > 0) {
                free--;
                loop.post(task);
            } else {
                waiting.add(() -> loop.post(task));
            }
        }

        synchronized void leave() {
            Runnable next = waiting.poll();
            if (next == null) {
                free++;
            } else {
                next.run();
            }
        }
    }
}
