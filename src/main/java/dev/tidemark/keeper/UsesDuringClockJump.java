package dev.tidemark.keeper;

import dev.tidemark.runtime.Clock;
import io.vertx.core.Future;
import java.util.Comparator;
import java.util.Map;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.BiFunction;

/**
 * The streams that are used while a forward jump of the clock isn't trusted yet, as after a machine's sleep. Their
 * records get the new time at once, because ids still have the old one, and the next start would believe the new one.
 * If the jump is undone, this class takes that time back.
 *
 * <p>Any thread, but only one calls {@link #settle}.
 */
final class UsesDuringClockJump {
    private static final int WRITES_AT_ONCE = 256;

    private final Clock clock;
    private final BiFunction<KeeperStream, Long, Future<Void>> lower;
    /** The believed time of each stream's last use. Sorted, so that a simulation is deterministic. */
    private final Map<KeeperStream, Long> usedMs = new ConcurrentSkipListMap<>(
            Comparator.comparingLong(stream -> stream.id().generation().number()));

    private Future<?> storing = Future.succeededFuture();

    /** @param lower lowers the times in a stream's record to the present, but not below the given time */
    UsesDuringClockJump(Clock clock, BiFunction<KeeperStream, Long, Future<Void>> lower) {
        this.clock = clock;
        this.lower = lower;
    }

    /** Returns the time to store for a use of a stream, which is the new one during a jump. */
    long timeOfUse(KeeperStream stream) {
        long latestMs = clock.latestMs();
        if (!clock.doubt().isEmpty()) {
            usedMs.put(stream, clock.wallMs());
        }
        return latestMs;
    }

    /** True if the times in a stream's record are about to be lowered, and so cover no further use. */
    boolean isSettling(KeeperStream stream) {
        return usedMs.containsKey(stream) && clock.doubt().isEmpty();
    }

    /** Lowers the times of a batch of streams to the present, once the jump is accepted or undone. Call it periodically. */
    void settle() {
        if (usedMs.isEmpty() || !storing.isComplete() || !clock.doubt().isEmpty()) {
            return;
        }
        storing = Future.join(usedMs.entrySet().stream()
                .limit(WRITES_AT_ONCE)
                .map(use -> settle(use.getKey(), use.getValue()))
                .toList());
    }

    private Future<Void> settle(KeeperStream stream, long useMs) {
        Future<Void> stored = stream.isDeleted() ? Future.succeededFuture() : lower.apply(stream, useMs);
        return stored.andThen(done -> {
            if (done.succeeded()) {
                usedMs.remove(stream, useMs);
            }
        });
    }
}
