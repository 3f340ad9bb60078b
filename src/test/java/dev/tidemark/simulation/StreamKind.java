package dev.tidemark.simulation;

import dev.tidemark.event.id.StreamName;
import java.util.Locale;
import java.util.Map;

/** The streams of a run. Each name keeps its kind through all incarnations. */
enum StreamKind {
    PLAIN(Map.of()),
    /** Mostly stays young, and is often idle or empty. */
    QUIET(Map.of()),
    /** Soon outgrows the shared queue. */
    LARGE(Map.of("roll", "hourly", "content_type", "application/json")),
    STRIPED(Map.of("stripes", 2)),
    WINDOWED(Map.of("acceptance_window", "1s")),
    AGING(Map.of("roll", "hourly", "archive_max_age", StreamKind.PRUNED_MS + "ms")),
    EXPIRING(Map.of("expire_after", StreamKind.EXPIRES_MS + "ms", "expire_from", "use")),
    FINISHING(Map.of("finish_after_idle", StreamKind.FINISHES_MS + "ms")),
    SPREAD(Map.of("spread", 3)),
    SPREAD_WINDOWED(Map.of("spread", 2, "acceptance_window", "1s"));

    static final long PRUNED_MS = 3_600_000;
    static final long EXPIRES_MS = 20_000;
    static final long FINISHES_MS = 14_000;

    final StreamName stream = new StreamName(name().toLowerCase(Locale.ROOT));
    final Map<String, Object> settings;

    StreamKind(Map<String, Object> settings) {
        this.settings = settings;
    }

    boolean arrivesInOrder() {
        return this != STRIPED && !hasWindow() && members() == 1;
    }

    boolean outlivesHours() {
        return this != EXPIRING && this != FINISHING;
    }

    boolean hasWindow() {
        return settings.containsKey("acceptance_window");
    }

    int members() {
        return (int) settings.getOrDefault("spread", 1);
    }

    /** True if a sealed read has each event that was acknowledged before, and if a refused append leaves no hole. */
    boolean isFinalWhenRead() {
        return arrivesInOrder() || this == SPREAD;
    }
}
