package dev.tidemark.http.forward;

import dev.tidemark.runtime.Clock;
import io.vertx.core.Vertx;

/** Notices that an event loop has stood still. The requests that it reads next may be old, and their clients may have gone elsewhere. */
final class Standstill {

    private static final long LOOK_MS = 500;

    /** A longer time between two looks is a standstill. The old requests are read within the same time afterwards. */
    private static final long LONG_NS = 2_000_000_000L;

    private final Clock clock;
    private long lookedNs;
    private long endedNs;

    /** On the event loop to be watched. */
    Standstill(Vertx vertx, Clock clock) {
        this.clock = clock;
        lookedNs = clock.monotonicNs();
        endedNs = lookedNs - LONG_NS;
        vertx.setPeriodic(LOOK_MS, timer -> {
            var unused = hasJustEnded();
        });
    }

    boolean hasJustEnded() {
        long nowNs = clock.monotonicNs();
        endedNs = nowNs - lookedNs > LONG_NS ? nowNs : endedNs;
        lookedNs = nowNs;
        return nowNs - endedNs < LONG_NS;
    }
}
