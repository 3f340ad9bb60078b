package dev.tidemark.cli.events;

import dev.tidemark.client.Group;
import dev.tidemark.client.TidemarkException;
import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/** Reports a group's {@code trouble} beside a worker, each cause once. */
final class TroubleWatch implements AutoCloseable {
    private static final long FIRST_PAUSE_MS = 1_000;
    private static final long PAUSE_MS = 5_000;

    private final Group group;
    private final Consumer<String> report;
    private final Set<String> causes = new HashSet<>();
    private final CountDownLatch closed = new CountDownLatch(1);

    TroubleWatch(Group group, Consumer<String> report) {
        this.group = group;
        this.report = report;
    }

    void start() {
        Thread thread = new Thread(this::watch, "tidemark-trouble");
        thread.setDaemon(true);
        thread.start();
    }

    private void watch() {
        try {
            for (long ms = FIRST_PAUSE_MS; !closed.await(ms, TimeUnit.MILLISECONDS); ms = Math.min(2 * ms, PAUSE_MS)) {
                look();
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    /** Any thread. */
    void look() {
        try {
            note(group.show().trouble());
        } catch (TidemarkException e) {
            // The worker reports what is wrong with the server.
        }
    }

    /** The cause stands before the first semicolon, and figures don't change it. */
    private synchronized void note(String trouble) {
        if (!trouble.isEmpty() && closed.getCount() > 0 && causes.add(trouble.replaceAll(";.*|\\d", ""))) {
            report.accept(group + ": " + trouble);
        }
    }

    @Override
    public synchronized void close() {
        closed.countDown();
    }
}
