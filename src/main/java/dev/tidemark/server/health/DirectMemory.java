package dev.tidemark.server.health;

import com.sun.management.HotSpotDiagnosticMXBean;
import java.lang.management.ManagementFactory;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** The JVM's limit for memory outside the heap. */
public final class DirectMemory {
    private DirectMemory() {}

    /** The size of the heap, unless the JVM names another limit. Only HotSpot does. */
    public static long bytesMax() {
        return bytesMax(() -> ManagementFactory.getPlatformMXBean(HotSpotDiagnosticMXBean.class));
    }

    static long bytesMax(Supplier<@Nullable HotSpotDiagnosticMXBean> bean) {
        long heap = Runtime.getRuntime().maxMemory();
        try {
            HotSpotDiagnosticMXBean machine = bean.get();
            long set = machine == null
                    ? 0
                    : Long.parseLong(machine.getVMOption("MaxDirectMemorySize").getValue());
            return set > 0 ? set : heap;
        } catch (IllegalArgumentException | UnsupportedOperationException | LinkageError otherJvm) {
            return heap;
        }
    }
}
