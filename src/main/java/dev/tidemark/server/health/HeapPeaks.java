package dev.tidemark.server.health;

import com.sun.management.HotSpotDiagnosticMXBean;
import java.lang.management.GarbageCollectorMXBean;
import java.lang.management.ManagementFactory;

/**
 * Shrinks the heap of a busy server after a peak, such as its start. G1 grows the heap while pauses are frequent, but shrinks it only after
 * a concurrent collection, and a large heap needs none for a long time. So this class asks for one when the pauses have calmed down.
 */
public final class HeapPeaks {
    private static final long PERIOD_MS = 15_000;
    /** Pauses in a period below which the heap hasn't grown. */
    private static final long PEAK_MS_MIN = PERIOD_MS / 100;
    /** The first collection finds the garbage, and only the second sees the regions that have been freed since. */
    private static final int COLLECTIONS = 2;

    private long peakMs;
    private int collectionsLeft;

    HeapPeaks() {}

    /** Begins to watch the pauses, unless a requested collection would stop the process. {@code bin/tidemark} makes it concurrent. */
    public static void watch() {
        if (!isOn("UseG1GC") || !isOn("ExplicitGCInvokesConcurrent")) {
            return;
        }
        Thread watcher = new Thread(new HeapPeaks()::run, "tidemark-heap");
        watcher.setDaemon(true);
        watcher.start();
    }

    private static boolean isOn(String flag) {
        try {
            HotSpotDiagnosticMXBean machine = ManagementFactory.getPlatformMXBean(HotSpotDiagnosticMXBean.class);
            return machine != null && machine.getVMOption(flag).getValue().equals("true");
        } catch (IllegalArgumentException | LinkageError anotherJvm) {
            return false;
        }
    }

    private void run() {
        try {
            for (long before = pausesMs(); ; ) {
                Thread.sleep(PERIOD_MS);
                long now = pausesMs();
                if (isCollectionDue(now - before)) {
                    System.gc();
                }
                before = pausesMs();
            }
        } catch (InterruptedException stopping) {
            Thread.currentThread().interrupt();
        }
    }

    private static long pausesMs() {
        return ManagementFactory.getGarbageCollectorMXBeans().stream()
                .mapToLong(GarbageCollectorMXBean::getCollectionTime)
                .sum();
    }

    /**
     * Records the pauses of a period. True if a collection is due after a peak, which is over when the pauses have
     * fallen to half.
     */
    boolean isCollectionDue(long pausesMs) {
        if (peakMs >= PEAK_MS_MIN && pausesMs <= peakMs / 2) {
            peakMs = 0;
            collectionsLeft = COLLECTIONS;
        }
        peakMs = Math.max(peakMs, pausesMs);
        boolean isDue = collectionsLeft > 0;
        collectionsLeft = Math.max(0, collectionsLeft - 1);
        return isDue;
    }
}
