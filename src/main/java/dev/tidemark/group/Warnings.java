package dev.tidemark.group;

import dev.tidemark.runtime.Clock;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.Predicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Holds warnings about groups and readers, for the health check and the log. Each warning expires unless it is
 * repeated. Any thread.
 */
public final class Warnings {

    /** Lifetime of a warning about a lasting condition. The next take renews the warning if the condition persists. */
    public static final long STATE_MS = 60_000;

    /** Lifetime of a warning about a loss. */
    public static final long LOSS_MS = 3_600_000;

    private static final Logger LOG = LoggerFactory.getLogger(Warnings.class);
    /** Maximum number of warnings at a time. Warnings about further subjects are dropped. */
    private static final int WARNINGS_MAX = 20;

    private final Clock clock;
    private final Map<String, Warning> warnings = new ConcurrentSkipListMap<>();

    private record Warning(String text, long untilNs) {}

    public Warnings(Clock clock) {
        this.clock = clock;
    }

    /**
     * Sets a warning, and logs it if it is new.
     *
     * @param subject the thing that the warning is about; each subject has one warning at a time
     */
    public void warn(Object subject, String text, long lifetimeMs) {
        put(subject, text, lifetimeMs, text::equals);
    }

    /**
     * Sets a warning whose numbers keep changing. It is logged only if its cause, the text before the first semicolon,
     * is new.
     */
    public void renew(Object subject, String text) {
        String cause = text.substring(0, text.indexOf(';') + 1);
        put(subject, text, STATE_MS, before -> before.startsWith(cause));
    }

    private void put(Object subject, String text, long lifetimeMs, Predicate<String> isSame) {
        String key = subject.toString();
        if (warnings.containsKey(key) || current().size() < WARNINGS_MAX) {
            Warning before = warnings.put(key, new Warning(text, clock.monotonicNs() + lifetimeMs * 1_000_000));
            if (before == null || !isSame.test(before.text)) {
                LOG.warn("{}: {}", key, text);
            }
        }
    }

    public void clear(Object subject) {
        if (!warnings.isEmpty()) {
            warnings.remove(subject.toString());
        }
    }

    public List<String> current() {
        long nowNs = clock.monotonicNs();
        warnings.values().removeIf(warning -> warning.untilNs - nowNs < 0);
        return warnings.entrySet().stream()
                .map(warning -> warning.getKey() + ": " + warning.getValue().text)
                .toList();
    }
}
