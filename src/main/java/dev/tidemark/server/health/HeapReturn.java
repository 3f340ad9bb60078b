package dev.tidemark.server.health;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import com.sun.management.HotSpotDiagnosticMXBean;
import com.sun.management.VMOption;
import io.vertx.core.Vertx;
import java.lang.management.ManagementFactory;
import java.util.function.IntSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Lets a process without load return heap to the system. By itself the JVM does so only when garbage is collected, and
 * a server without load doesn't collect any. The added collection is concurrent, and comes only if there was none for a
 * while. Afterwards at most as much heap is free as is in use.
 */
public final class HeapReturn {
    private static final String INTERVAL = "G1PeriodicGCInterval";
    private static final String FREE_PERCENT_MIN = "MinHeapFreeRatio";
    private static final String FREE_PERCENT_MAX = "MaxHeapFreeRatio";
    private static final Logger LOG = LoggerFactory.getLogger(HeapReturn.class);

    private HeapReturn() {}

    /**
     * Sets the interval of collections and the share of free heap, unless the command line has set them. Another JVM or collector does
     * without.
     *
     * @return true if the interval was set
     */
    @CanIgnoreReturnValue
    public static boolean every(long ms) {
        try {
            HotSpotDiagnosticMXBean machine = ManagementFactory.getPlatformMXBean(HotSpotDiagnosticMXBean.class);
            if (machine != null && machine.getVMOption("UseG1GC").getValue().equals("true")) {
                setDefault(machine, FREE_PERCENT_MIN, 15);
                setDefault(machine, FREE_PERCENT_MAX, 50);
                return setDefault(machine, INTERVAL, ms);
            }
        } catch (IllegalArgumentException | UnsupportedOperationException | LinkageError unknown) {
            LOG.debug("this JVM isn't told to give heap back: {}", unknown.getMessage());
        }
        return false;
    }

    /**
     * Like {@link #every(long)}, for a server that may have idle streams. A collection visits each idle stream, so each
     * lengthens the interval by a millisecond. That keeps their share of a core the same, however many there are.
     */
    public static void every(long ms, Vertx vertx, IntSupplier idleStreams) {
        if (every(ms)) {
            HotSpotDiagnosticMXBean machine = ManagementFactory.getPlatformMXBean(HotSpotDiagnosticMXBean.class);
            Runnable adapt = () -> machine.setVMOption(INTERVAL, Long.toString(ms + idleStreams.getAsInt()));
            adapt.run();
            vertx.setPeriodic(ms, timer -> adapt.run());
        }
    }

    @CanIgnoreReturnValue
    private static boolean setDefault(HotSpotDiagnosticMXBean machine, String option, long value) {
        boolean isDefault = machine.getVMOption(option).getOrigin() == VMOption.Origin.DEFAULT;
        if (isDefault) {
            machine.setVMOption(option, Long.toString(value));
        }
        return isDefault;
    }
}
