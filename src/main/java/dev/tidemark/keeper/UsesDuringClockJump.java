package dev.tidemark.keeper;

import dev.tidemark.event.settings.Units;
import dev.tidemark.runtime.Clock;
import io.vertx.core.Future;
import java.util.Comparator;
import java.util.Map;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.BiFunction;

/**
 * Remembers the reads and writes of streams while a forward jump of the clock isn't trusted yet, as after a machine's
 * sleep. Ids and records still get the old time then, so a stream in use could expire once the jump is accepted.
 *
 * <p>If the jump is accepted, the uses are written to the streams' records with the new time. Otherwise they are
 * dropped. Any thread, but only one calls {@link #settle}.
 */
final class UsesDuringClockJump {
    private static final int WRITES_AT_ONCE = 256;

    /** The times of the last write and the last read, by the machine's clock; 0 for none. */
    record Use(long writeMs, long readMs) {
        /** Combines this use with a later one, whose times win unless they are 0. */
        private Use before(Use next) {
            return new Use(next.writeMs == 0 ? writeMs : next.writeMs, next.readMs == 0 ? readMs : next.readMs);
        }

        /** This use without the times that lie after {@code nowMs}. */
        private Use upTo(long nowMs) {
            return new Use(writeMs <= nowMs ? writeMs : 0, readMs <= nowMs ? readMs : 0);
        }
    }

    private static final Use NONE = new Use(0, 0);

    private final Clock clock;
    private final BiFunction<KeeperStream, Use, Future<Void>> store;
    /** Sorted, so that a simulation is deterministic. */
    private final Map<KeeperStream, Use> uses = new ConcurrentSkipListMap<>(
            Comparator.comparingLong(stream -> stream.id().generation().number()));

    private Future<?> storing = Future.succeededFuture();

    UsesDuringClockJump(Clock clock, BiFunction<KeeperStream, Use, Future<Void>> store) {
        this.clock = clock;
        this.store = store;
    }

    /** Remembers a write, or another change that restarts the times until finish and expiry. */
    void written(KeeperStream stream) {
        if (stream.settings().lifetimeMs() != Units.NONE && !clock.doubt().isEmpty()) {
            // doubt() isn't empty while a jump is in question. latestMs() is then the time after the jump.
            uses.merge(stream, new Use(clock.latestMs(), 0), Use::before);
        }
    }

    void read(KeeperStream stream) {
        if (stream.settings().expiresFromUse() && !clock.doubt().isEmpty()) {
            uses.merge(stream, new Use(0, clock.latestMs()), Use::before);
        }
    }

    /** True if the stream has a use at an accepted time that isn't in its record yet. */
    boolean isDue(KeeperStream stream) {
        return !uses.getOrDefault(stream, NONE).upTo(clock.wallMs()).equals(NONE);
    }

    /** Stores or drops a batch of uses, once the jump is accepted or undone. Call it periodically. */
    void settle() {
        if (uses.isEmpty() || !storing.isComplete() || !clock.doubt().isEmpty()) {
            return;
        }
        storing = Future.join(uses.entrySet().stream()
                .limit(WRITES_AT_ONCE)
                .map(entry -> settle(entry.getKey(), entry.getValue()))
                .toList());
    }

    private Future<Void> settle(KeeperStream stream, Use use) {
        // If the jump was undone, the remembered times lie in the future, and are dropped here.
        Use believed = use.upTo(clock.wallMs());
        Future<Void> stored =
                believed.equals(NONE) || stream.isDeleted() ? Future.succeededFuture() : store.apply(stream, believed);
        return stored.andThen(done -> {
            if (done.succeeded()) {
                uses.remove(stream, use);
            }
        });
    }
}
