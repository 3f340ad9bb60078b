package dev.tidemark.server.health;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.turbo.TurboFilter;
import ch.qos.logback.core.spi.FilterReply;
import dev.tidemark.runtime.Clock;
import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.IOException;
import java.lang.management.GarbageCollectorMXBean;
import java.lang.management.ManagementFactory;
import java.lang.management.MemoryPoolMXBean;
import java.lang.management.MemoryType;
import java.lang.management.MemoryUsage;
import java.lang.ref.SoftReference;
import java.nio.charset.StandardCharsets;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;
import org.slf4j.Marker;

/**
 * Ends the process when its heap is exhausted. A restart loses no acknowledged event, while a JVM without memory serves no request and
 * can't even be stopped. Any of three signs shows that the heap is exhausted:
 *
 * <ul>
 *   <li>somebody logs an {@link OutOfMemoryError} of the heap, or a thread dies of one;
 *   <li>some code got such an error and kept quiet: before throwing one, the JVM clears all soft references, also {@link #sentinel};
 *   <li>garbage collection took nearly all of the last seconds.
 * </ul>
 *
 * <p>The last two signs only count if the heap stays nearly full after a collection. So a process survives that was suspended during a
 * collection, or had to be read back from swap. A lack of memory outside the heap doesn't end the process, but only the connection that
 * asked for that memory.
 */
public final class HeapWatch {
    /** Exit code of a process without heap. A service manager then starts the process again. */
    public static final int EXIT_CODE = 70;

    private static final long CHECK_MS = 500;
    private static final int CAUSES_MAX = 10;
    /** Percentages of the heap in use after a collection: when the heap is short, and when nothing is left. */
    private static final int SHORT_PERCENT = 75;

    private static final int FULL_PERCENT = 90;

    /** Beginnings of the JVM's messages for a lack of heap, or of room for classes. Only a restart frees either. */
    private static final List<String> EXHAUSTED =
            List.of("Java heap space", "GC overhead limit exceeded", "Metaspace", "Compressed class space");

    private static final FileOutputStream STANDARD_ERROR = new FileOutputStream(FileDescriptor.err);
    private static final byte[] LAST_WORDS = ("ERROR HeapWatch: the heap of "
                    + (Runtime.getRuntime().maxMemory() >> 20)
                    + " MiB is exhausted, so the process ends with exit code "
                    + EXIT_CODE
                    + ". No acknowledged event is lost: start it again, with a larger -Xmx if this repeats.\n")
            .getBytes(StandardCharsets.UTF_8);

    private final List<GarbageCollectorMXBean> collectors = ManagementFactory.getGarbageCollectorMXBeans().stream()
            // These collectors run beside the program, so they may take all the time without harm.
            .filter(collector -> !collector.getName().endsWith("Cycles"))
            .toList();
    private final List<MemoryPoolMXBean> pools = ManagementFactory.getMemoryPoolMXBeans().stream()
            .filter(pool -> pool.getType() == MemoryType.HEAP)
            .toList();
    private final GcTimeShare share = new GcTimeShare();
    private SoftReference<Object> sentinel = new SoftReference<>(new Object());

    private HeapWatch() {}

    /** Watches from now on, until the process ends. */
    public static void begin() {
        if (LoggerFactory.getILoggerFactory() instanceof LoggerContext logs) {
            logs.addTurboFilter(new LoggedErrors());
        }
        Thread.setDefaultUncaughtExceptionHandler((thread, failure) -> {
            endIfExhausted(failure);
            LoggerFactory.getLogger(HeapWatch.class).error("thread {} ended", thread.getName(), failure);
        });
        Thread thread = new Thread(new HeapWatch()::run, "tidemark-heap-watch");
        thread.setDaemon(true);
        thread.start();
    }

    /**
     * Checks periodically until the heap is exhausted. A check allocates nothing, or a few bytes if there is a
     * suspicion. If that allocation fails, the heap is exhausted.
     */
    private void run() {
        try {
            while (!isExhausted()) {
                Thread.sleep(CHECK_MS);
            }
            end();
        } catch (OutOfMemoryError nothingLeft) {
            end();
        } catch (InterruptedException unused) {
            Thread.currentThread().interrupt();
        }
    }

    private boolean isExhausted() {
        boolean collecting = share.isNearlyAll(Clock.system().monotonicNs(), collectingMs());
        boolean cleared = sentinel.get() == null;
        if (!collecting && !cleared) {
            return false;
        }
        sentinel = cleared ? new SoftReference<>(new Object()) : sentinel;
        return keptPercent() >= (cleared ? FULL_PERCENT : SHORT_PERCENT);
    }

    private long collectingMs() {
        long ms = 0;
        for (int i = 0; i < collectors.size(); i++) {
            ms += collectors.get(i).getCollectionTime();
        }
        return ms;
    }

    /** Percentage of the heap that the latest collection couldn't free. */
    private long keptPercent() {
        long bytes = 0;
        for (MemoryPoolMXBean pool : pools) {
            MemoryUsage kept = pool.getCollectionUsage();
            bytes += kept == null ? 0 : kept.getUsed();
        }
        return bytes * 100 / Runtime.getRuntime().maxMemory();
    }

    /** Ends the process if this failure, or one of its causes, is a lack of heap. Takes no memory. Any thread. */
    static void endIfExhausted(@Nullable Throwable failure) {
        if (isOfHeap(failure)) {
            end();
        }
    }

    static boolean isOfHeap(@Nullable Throwable failure) {
        Throwable cause = failure;
        for (int depth = 0; cause != null && depth < CAUSES_MAX; depth++) {
            // Libraries throw classes of their own for a lack of other memory.
            if (cause.getClass() == OutOfMemoryError.class && saysExhausted(cause.getMessage())) {
                return true;
            }
            cause = cause.getCause();
        }
        return false;
    }

    private static boolean saysExhausted(@Nullable String message) {
        for (int i = 0; message != null && i < EXHAUSTED.size(); i++) {
            if (message.startsWith(EXHAUSTED.get(i))) {
                return true;
            }
        }
        return false;
    }

    private static synchronized void end() {
        try {
            STANDARD_ERROR.write(LAST_WORDS);
        } catch (IOException nobodyReads) {
            // The exit code still names the reason.
        } finally {
            Runtime.getRuntime().halt(EXIT_CODE);
        }
    }

    /** Checks all failures that are logged, also at levels that are off, before logging takes memory. */
    private static final class LoggedErrors extends TurboFilter {
        @Override
        public FilterReply decide(
                @Nullable Marker marker,
                Logger logger,
                Level level,
                @Nullable String format,
                Object @Nullable [] values,
                @Nullable Throwable failure) {
            endIfExhausted(failure);
            if (failure == null && values != null && values.length > 0) {
                endIfExhausted(values[values.length - 1] instanceof Throwable last ? last : null);
            }
            return FilterReply.NEUTRAL;
        }
    }
}
