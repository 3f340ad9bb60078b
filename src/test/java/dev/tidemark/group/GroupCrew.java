package dev.tidemark.group;

import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;

/** Eight workers of a group. Now and then one is killed, and another one with a new name takes its place. */
final class GroupCrew implements AutoCloseable {
    private static final int WORKERS = 8;

    private final CountDownLatch closed = new CountDownLatch(1);
    private final Thread thread;
    private final AtomicInteger kills = new AtomicInteger();

    /** @param killMs mean time between two kills */
    GroupCrew(String group, Supplier<String> urls, GroupWork work, int killMs, long seed) {
        Random random = new Random(seed);
        Supplier<GroupWorker> fresh =
                () -> new GroupWorker("worker-" + random.nextInt(1 << 30), group, urls, work, random.nextLong());
        thread = new Thread(() -> run(fresh, random, killMs), "group-crew");
        thread.setDaemon(true);
        thread.start();
    }

    private void run(Supplier<GroupWorker> fresh, Random random, int killMs) {
        List<GroupWorker> workers = new ArrayList<>();
        while (workers.size() < WORKERS) {
            workers.add(fresh.get());
        }
        try {
            while (!closed.await(killMs / 2 + random.nextInt(killMs), TimeUnit.MILLISECONDS)) {
                workers.remove(random.nextInt(WORKERS)).kill();
                workers.add(fresh.get());
                kills.incrementAndGet();
            }
            for (GroupWorker worker : workers) {
                worker.kill();
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    /** Number of workers that were killed while the others went on. */
    int kills() {
        return kills.get();
    }

    @Override
    public void close() {
        closed.countDown();
        try {
            thread.join();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
