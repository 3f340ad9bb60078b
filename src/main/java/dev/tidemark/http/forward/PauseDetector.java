package dev.tidemark.http.forward;

import dev.tidemark.runtime.Clock;
import io.vertx.core.Vertx;

/** Detects that an event loop was paused. The requests that the loop reads next may be old, and their clients may have retried elsewhere. */
final class PauseDetector {

    private static final long CHECK_MS = 500;

    /** A longer time between two checks counts as a pause. The old requests are read within the same time afterwards. */
    private static final long LONG_NS = 2_000_000_000L;

    private final Clock clock;
    private long checkedNs;
    private long endedNs;

    /** Starts watching the calling event loop. */
    PauseDetector(Vertx vertx, Clock clock) {
        this.clock = clock;
        checkedNs = clock.monotonicNs();
        endedNs = checkedNs - LONG_NS;
        vertx.setPeriodic(CHECK_MS, timer -> {
            var unused = hasJustEnded();
        });
    }

    boolean hasJustEnded() {
        long nowNs = clock.monotonicNs();
        endedNs = nowNs - checkedNs > LONG_NS ? nowNs : endedNs;
        checkedNs = nowNs;
        return nowNs - endedNs < LONG_NS;
    }
}
