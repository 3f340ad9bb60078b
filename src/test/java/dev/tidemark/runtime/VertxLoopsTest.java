package dev.tidemark.runtime;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.support.Waiting;
import io.vertx.core.Vertx;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class VertxLoopsTest {
    private final Vertx vertx = Vertx.vertx();
    private final VertxLoops loops = new VertxLoops(vertx);

    @AfterEach
    void close() throws Exception {
        vertx.close().toCompletionStage().toCompletableFuture().get(Waiting.DEADLINE_S, TimeUnit.SECONDS);
    }

    @Test
    void tasksRunInOrderOnTheLoopThatWasFoundAndNeverWithinTheCall() throws Exception {
        CompletableFuture<List<String>> done = new CompletableFuture<>();
        List<String> order = new CopyOnWriteArrayList<>();
        vertx.runOnContext(v -> {
            Thread here = Thread.currentThread();
            EventLoop loop = loops.loop();
            assertSame(loop, loops.loop());
            loop.post(() -> order.add("first " + (Thread.currentThread() == here)));
            loop.post(() -> {
                order.add("second");
                loop.schedule(1, () -> {
                    order.add("timer " + (Thread.currentThread() == here));
                    done.complete(order);
                });
            });
            order.add("caller");
        });
        assertEquals(
                List.of("caller", "first true", "second", "timer true"),
                done.get(Waiting.DEADLINE_S, TimeUnit.SECONDS));
    }

    @Test
    void workThatPostsItsNextStepLetsTimersAndSocketsInBetween() throws Exception {
        CompletableFuture<Integer> steps = new CompletableFuture<>();
        vertx.runOnContext(v -> {
            EventLoop loop = loops.loop();
            AtomicInteger count = new AtomicInteger();
            vertx.setTimer(1, timer -> steps.complete(count.get()));
            loop.post(new Runnable() {
                @Override
                public void run() {
                    for (long end = System.nanoTime() + 100_000; System.nanoTime() < end; ) {
                        Thread.onSpinWait();
                    }
                    if (count.incrementAndGet() < 5_000) {
                        loop.post(this);
                    }
                }
            });
        });
        int before = steps.get(Waiting.DEADLINE_S, TimeUnit.SECONDS);
        assertTrue(before < 1_000, before + " steps before the timer");
    }

    @Test
    void otherTasksRunBetweenTheStepsThatWait() throws Exception {
        CompletableFuture<List<String>> done = new CompletableFuture<>();
        List<String> order = new CopyOnWriteArrayList<>();
        vertx.runOnContext(v -> {
            EventLoop loop = loops.loop();
            loop.post(() -> {
                order.add("step 1");
                vertx.getOrCreateContext().runOnContext(w -> order.add("answer"));
            });
            loop.post(() -> order.add("step 2"));
            loop.post(() -> done.complete(order));
        });
        assertEquals(List.of("step 1", "answer", "step 2"), done.get(Waiting.DEADLINE_S, TimeUnit.SECONDS));
    }

    @Test
    void whoIsNotOnAnEventLoopIsToldSo() {
        assertThrows(IllegalStateException.class, loops::loop);
    }
}
