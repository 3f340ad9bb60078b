package dev.tidemark.archive;

import com.sun.management.UnixOperatingSystemMXBean;
import dev.tidemark.archive.store.StreamArchive;
import java.lang.management.ManagementFactory;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.function.Predicate;

/**
 * Limits the number of archives with open files, for all shards together. Beyond the limit, the least recently used
 * ones are closed. Any thread.
 */
public final class OpenArchives {
    private static final int MIN = 200;

    /**
     * Each archive has two memory mappings. This limit keeps them within a quarter of Linux's default limit for a
     * process.
     */
    private static final int MAX = 8_000;

    private static final int DESCRIPTORS_EACH = 3;
    private static final int HEAP_BYTES_EACH = 300 << 10;

    private final int max;

    /**
     * In order of use, the most recent last. The value is true if the archive was used since {@link #unused}. Guarded
     * by itself.
     */
    private final LinkedHashMap<StreamArchive, Boolean> open = new LinkedHashMap<>(16, 0.75f, true);

    public OpenArchives(int max) {
        this.max = max;
    }

    /** Derives the limit from this process's file descriptors and heap. */
    public static OpenArchives ofProcess() {
        long descriptors = ManagementFactory.getOperatingSystemMXBean() instanceof UnixOperatingSystemMXBean unix
                ? unix.getMaxFileDescriptorCount()
                : 0;
        return new OpenArchives(maxFor(descriptors, Runtime.getRuntime().maxMemory()));
    }

    /** Open archives may use a fifth of the process's file descriptors, and a sixteenth of its heap. */
    static int maxFor(long descriptors, long heapBytes) {
        long borne = Math.min(descriptors / 5 / DESCRIPTORS_EACH, heapBytes / 16 / HEAP_BYTES_EACH);
        return (int) Math.max(MIN, Math.min(MAX, borne));
    }

    /** Records that an archive's files are in use, and closes those of others if too many are open. */
    void used(StreamArchive stream) {
        List<StreamArchive> victims = new ArrayList<>();
        synchronized (open) {
            open.put(stream, true);
            Iterator<StreamArchive> oldest = open.keySet().iterator();
            for (int surplus = open.size() - max; surplus > 0 && oldest.hasNext(); surplus--) {
                StreamArchive victim = oldest.next();
                if (victim != stream) {
                    victims.add(victim);
                    oldest.remove();
                }
            }
        }
        for (StreamArchive victim : victims) {
            if (!victim.closeUnlessBusy()) {
                synchronized (open) {
                    open.putIfAbsent(victim, true);
                }
            }
        }
    }

    /** The matching archives that weren't used since the last call that matched them. */
    List<StreamArchive> unused(Predicate<StreamArchive> among) {
        List<StreamArchive> unused = new ArrayList<>();
        synchronized (open) {
            for (var entry : open.entrySet()) {
                // setValue() resets the flag, and returns its old value.
                if (among.test(entry.getKey()) && !entry.setValue(false)) {
                    unused.add(entry.getKey());
                }
            }
        }
        return unused;
    }

    boolean has(StreamArchive stream) {
        synchronized (open) {
            return open.containsKey(stream);
        }
    }

    void closed(StreamArchive stream) {
        synchronized (open) {
            open.remove(stream);
        }
    }

    int count(Predicate<StreamArchive> among) {
        synchronized (open) {
            return (int) open.keySet().stream().filter(among).count();
        }
    }
}
