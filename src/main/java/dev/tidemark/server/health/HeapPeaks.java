package dev.tidemark.server.health;

import com.sun.management.HotSpotDiagnosticMXBean;
import com.sun.management.ThreadMXBean;
import java.lang.management.ManagementFactory;
import java.lang.management.MemoryMXBean;
import java.lang.management.MemoryPoolMXBean;
import java.lang.management.MemoryUsage;
import java.util.Objects;
import java.util.stream.LongStream;

/**
 * Shrinks the heap of a busy server after a peak, such as its start. G1 grows the heap while pauses are frequent, but shrinks it only after
 * a concurrent collection, and a large heap needs none for a long time. So this class asks for one when the load has fallen.
 *
 * <p>The load is measured in allocated bytes. Pauses would vary too much under a steady load.
 */
public final class HeapPeaks {
    private static final long PERIOD_MS = 10_000;

    /** Bytes in a period below which the heap hasn't grown. */
    private static final long PEAK_BYTES_MIN = 128L << 20;

    /** A period is calm if the peak had so many times its load. Background work, such as a compaction, makes smaller peaks. */
    private static final int FALL = 4;

    private static final int CALM_PERIODS = 2;

    /** The first collection finds the garbage, and only the second sees the regions that have been freed since. */
    private static final int COLLECTIONS = 2;

    /** The heap is worth shrinking if it has so many times the bytes that are in use. */
    private static final double SURPLUS = 1.5;

    private long peakBytes;
    private int calmPeriods;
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
        MemoryMXBean memory = ManagementFactory.getMemoryMXBean();
        try {
            for (long before = allocatedBytes(); ; ) {
                Thread.sleep(PERIOD_MS);
                long now = allocatedBytes();
                if (isCollectionDue(now - before, memory.getHeapMemoryUsage().getCommitted(), keptBytes())) {
                    System.gc();
                }
                before = now;
            }
        } catch (InterruptedException stopping) {
            Thread.currentThread().interrupt();
        }
    }

    /** The bytes that the living threads have allocated. */
    private static long allocatedBytes() {
        ThreadMXBean threads = ManagementFactory.getPlatformMXBean(ThreadMXBean.class);
        return LongStream.of(threads.getThreadAllocatedBytes(threads.getAllThreadIds()))
                .filter(bytes -> bytes > 0)
                .sum();
    }

    /** The bytes that the last collection of each generation has left in it. */
    private static long keptBytes() {
        return ManagementFactory.getMemoryPoolMXBeans().stream()
                .map(MemoryPoolMXBean::getCollectionUsage)
                .filter(Objects::nonNull)
                .mapToLong(MemoryUsage::getUsed)
                .sum();
    }

    /** Records a period. True if a collection is due, because a peak is over and has left a needlessly large heap. */
    boolean isCollectionDue(long allocatedBytes, long heapBytes, long keptBytes) {
        calmPeriods = peakBytes >= PEAK_BYTES_MIN && allocatedBytes <= peakBytes / FALL ? calmPeriods + 1 : 0;
        if (calmPeriods == CALM_PERIODS) {
            peakBytes = 0;
            collectionsLeft = heapBytes > SURPLUS * keptBytes ? COLLECTIONS : 0;
        }
        peakBytes = Math.max(peakBytes, allocatedBytes);
        boolean isDue = collectionsLeft > 0;
        collectionsLeft = Math.max(0, collectionsLeft - 1);
        return isDue;
    }
}
