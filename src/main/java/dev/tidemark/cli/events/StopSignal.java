package dev.tidemark.cli.events;

import dev.tidemark.cli.append.AppendRun;
import dev.tidemark.cli.append.InputBuffer;
import dev.tidemark.cli.terminal.Terminal;
import java.io.IOException;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Ends an append when the process is stopped, for example by Ctrl-C. In a pipe, the upstream program is usually stopped too, and its last lines are still on
 * their way. So the run continues for a moment, and then reports what is stored.
 */
public final class StopSignal {
    /** Time for the input to end by itself. */
    private static final long END_MS = 500;
    /** Time to send the buffered input. */
    private static final long SEND_MS = 10_000;

    private static final long STEP_MS = 100;

    /** Work that the signal may interrupt. */
    @FunctionalInterface
    public interface Sending {
        void run() throws IOException;
    }

    private final AppendRun run;
    private final @Nullable InputBuffer piped;
    private final Terminal terminal;
    private final CountDownLatch ended = new CountDownLatch(1);
    private volatile boolean reported;

    /** @param piped the input if it comes from a pipe, else null */
    public StopSignal(AppendRun run, @Nullable InputBuffer piped, Terminal terminal) {
        this.run = run;
        this.piped = piped;
        this.terminal = terminal;
    }

    /** Runs {@code sending}, which also prints its outcome. Both may have to happen while the process is being stopped. */
    public void during(Sending sending) throws IOException {
        Thread atStop = new Thread(this::stop, "stopped");
        Runtime.getRuntime().addShutdownHook(atStop);
        try {
            sending.run();
            reported = true;
        } finally {
            ended.countDown();
            remove(atStop);
        }
    }

    static void remove(Thread hook) {
        try {
            boolean removed = Runtime.getRuntime().removeShutdownHook(hook);
            assert removed;
        } catch (IllegalStateException e) {
            // the process is being stopped: the hook runs
        }
    }

    private void stop() {
        // Don't finish the stream: the input is cut short, even if the upstream program closes it.
        run.finishWith(null);
        long left = 0;
        if (piped != null && !hasEnded(END_MS)) {
            piped.stop();
            long endNs = System.nanoTime() + SEND_MS * 1_000_000;
            while (!hasEnded(STEP_MS) && !run.isUnreachable() && System.nanoTime() < endNs) {
                // the run continues
            }
            left = piped.lines() - run.throughLine();
        }
        if (!reported) {
            terminal.note("stopped. " + run.report()
                    + (left > 0 ? "; " + left + " lines of the input aren't known to be stored" : ""));
        }
    }

    private boolean hasEnded(long withinMs) {
        try {
            return ended.await(withinMs, TimeUnit.MILLISECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return false;
        }
    }
}
