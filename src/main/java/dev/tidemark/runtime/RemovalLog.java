package dev.tidemark.runtime;

import dev.tidemark.event.id.StreamName;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Logs the data that a shard's retention, lifetimes and deletions remove, and the changes of their settings. Each kind of removal gets at most one line
 * a minute, however many streams there are. Any thread.
 */
public final class RemovalLog {
    private static final Logger LOG = LoggerFactory.getLogger(RemovalLog.class);
    private static final long LINE_NS = 60_000_000_000L;

    /** The first removal after a quiet time waits so long for others. */
    private static final long GATHER_NS = 2_000_000_000L;

    private static final int NAMES_SHOWN = 3;
    private static final int NAMES_MAX = 2_000;

    /** Changes that get a line of their own within a minute; likewise deletions. */
    private static final int CHANGES_MAX = 20;

    public enum Kind {
        ERASED("event_max_age has erased %s of %s", "event"),
        OVERDUE("archive_max_age has erased %s of %s", "event"),
        PRUNED("the limits of archives have deleted files with %s of %s", "event"),
        PRUNED_LOCALLY(
                "the limits of archives have deleted local files with %s, which object storage may still serve, of %s",
                "event"),
        PRUNED_IN_TIER("the limits of archives have deleted %s in object storage of %s", "byte"),
        EXPIRED("expiry has deleted %2$s", ""),
        FINISHED("finish_after_idle has finished %2$s", ""),
        DELETED("requests have also deleted %2$s", ""),
        CHANGED("limits or lifetimes were also changed in %2$s", "");

        private final String line;
        private final String unit;

        Kind(String line, String unit) {
            this.line = line;
            this.unit = unit;
        }
    }

    /** The removals of one kind since its last line. */
    private static final class Sum {
        /** The amount of each stream. Beyond {@link #NAMES_MAX}, a stream replaces the last added one if it has lost more. */
        final Map<String, Long> amounts = new HashMap<>();

        String lastName = "";
        long unnamed;
        long total;
        long dueNs;

        void add(String name, long amount) {
            total += amount;
            if (amounts.size() >= NAMES_MAX && !amounts.containsKey(name)) {
                unnamed++;
                if (amount <= amounts.getOrDefault(lastName, 0L)) {
                    return;
                }
                amounts.remove(lastName);
            }
            lastName = amounts.containsKey(name) ? lastName : name;
            amounts.merge(name, amount, Long::sum);
        }
    }

    /** Counts the lines of one kind in the present minute. */
    private static final class Quota {
        private long sinceNs;
        private int lines;

        boolean allowsLine(long nowNs) {
            if (lines == 0 || nowNs - sinceNs >= LINE_NS) {
                sinceNs = nowNs;
                lines = 0;
            }
            return ++lines <= CHANGES_MAX;
        }
    }

    private final Clock clock;

    // Guarded by this object.
    private final Map<Kind, Sum> sums = new EnumMap<>(Kind.class);
    private final Map<Kind, Long> loggedNs = new EnumMap<>(Kind.class);
    private final Quota changes = new Quota();
    private final Quota deletions = new Quota();

    public RemovalLog(Clock clock) {
        this.clock = clock;
    }

    /** @param amount events or bytes, as the kind says; 1 for a whole stream */
    public synchronized void add(Kind kind, StreamName stream, long amount) {
        if (amount <= 0 || stream.isHidden()) {
            return;
        }
        Sum sum = sums.get(kind);
        if (sum == null) {
            long nowNs = clock.monotonicNs();
            sum = new Sum();
            sum.dueNs = nowNs + Math.max(GATHER_NS, loggedNs.getOrDefault(kind, nowNs - LINE_NS) + LINE_NS - nowNs);
            sums.put(kind, sum);
        }
        sum.add(stream.value(), amount);
    }

    /** Logs that a stream has other limits or lifetimes. */
    public synchronized void changed(StreamName stream, String how) {
        if (changes.allowsLine(clock.monotonicNs())) {
            LOG.info("stream '{}': {}", stream, how);
        } else {
            add(Kind.CHANGED, stream, 1);
        }
    }

    /** Logs that a request has deleted a stream. */
    public synchronized void deleted(StreamName stream) {
        if (deletions.allowsLine(clock.monotonicNs())) {
            LOG.info("stream '{}' is deleted on request", stream);
        } else {
            add(Kind.DELETED, stream, 1);
        }
    }

    /** Writes the lines that are due. Call it about once a second. */
    public synchronized void tick() {
        long nowNs = clock.monotonicNs();
        for (Kind kind : Kind.values()) {
            Sum sum = sums.get(kind);
            if (sum != null && nowNs - sum.dueNs >= 0) {
                log(kind, sum);
                sums.remove(kind);
                loggedNs.put(kind, nowNs);
            }
        }
    }

    /** Writes all lines, for a stop. */
    public synchronized void flush() {
        sums.forEach(RemovalLog::log);
        sums.clear();
    }

    private static void log(Kind kind, Sum sum) {
        long streams = sum.amounts.size() + sum.unnamed;
        boolean showsAmounts = streams > 1 && !kind.unit.isEmpty();
        String largest = sum.amounts.entrySet().stream()
                .sorted(Map.Entry.<String, Long>comparingByValue().reversed().thenComparing(Map.Entry.comparingByKey()))
                .limit(NAMES_SHOWN)
                .map(one -> "'" + one.getKey() + "'" + (showsAmounts ? " (" + one.getValue() + ")" : ""))
                .collect(Collectors.joining(", "));
        // A stream that isn't listed in the sum may count more than once.
        String some = (sum.unnamed > 0 && showsAmounts ? "up to " : "") + counted(streams, "stream");
        LOG.info(
                "{}: {}{}",
                String.format(Locale.ROOT, kind.line, counted(sum.total, kind.unit), some),
                largest,
                streams > NAMES_SHOWN ? " and others" : "");
    }

    private static String counted(long count, String unit) {
        return count + " " + unit + (count == 1 ? "" : "s");
    }
}
