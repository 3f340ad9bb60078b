package dev.tidemark.server;

import com.sun.management.OperatingSystemMXBean;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.OptionalLong;
import java.util.regex.Pattern;

/** Estimates the memory that a child of this process can take. */
final class SpareMemory {
    private SpareMemory() {}

    /** Reads files, so not for an event loop. */
    static long bytes() {
        long limitBytes = ManagementFactory.getOperatingSystemMXBean() instanceof OperatingSystemMXBean system
                ? system.getTotalMemorySize()
                : Long.MAX_VALUE;
        return bytes(limitBytes, textOrEmpty("/proc/meminfo"), textOrEmpty("/proc/self/status"));
    }

    /**
     * The smaller of the machine's available memory, and of the rest that this process leaves of its limit.
     *
     * @param limitBytes the limit of the container or service, or else the machine's memory
     * @param meminfo the text of {@code /proc/meminfo}, which knows no such limit; empty on other systems than Linux
     * @param status the text of {@code /proc/self/status}; empty likewise
     */
    static long bytes(long limitBytes, String meminfo, String status) {
        return Math.min(
                field("MemAvailable", meminfo).orElse(Long.MAX_VALUE),
                limitBytes - field("RssAnon", status).orElse(0));
    }

    private static OptionalLong field(String name, String text) {
        return Pattern.compile("(?m)^" + name + ":\\s*(\\d+) kB$")
                .matcher(text)
                .results()
                .mapToLong(found -> Long.parseLong(found.group(1)) << 10)
                .findFirst();
    }

    private static String textOrEmpty(String file) {
        try {
            return Files.readString(Path.of(file), StandardCharsets.ISO_8859_1);
        } catch (IOException notLinux) {
            return "";
        }
    }
}
