package dev.tidemark.erase;

import dev.tidemark.event.Erasure;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.keeper.KeeperStream;
import io.vertx.core.Future;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * Sweeps one kind of storage of a shard, such as Redis or the segments. A <b>round</b> takes all streams with erasures
 * once the oldest has waited for a quarter of {@code erase_within}, so that they share the rewrites. A stream that
 * fails holds up no other, and is retried in a later round.
 */
final class TargetSweep {
    private static final Logger LOG = LoggerFactory.getLogger(TargetSweep.class);

    /** The work of a round. */
    interface Steps {
        /** False if the stream must wait for a later round. */
        default boolean isReady(StreamId stream) {
            return true;
        }

        default Future<?> sweep(KeeperStream stream, Erasure erasure) {
            return Future.succeededFuture();
        }

        /** Sweeps the files that the streams share, after the step of each stream. */
        default Future<?> sweepShared() {
            return Future.succeededFuture();
        }
    }

    /**
     * This storage has no payload of a stream's erasures up to a stamp.
     *
     * @param beganMs time at which the round took these erasures
     */
    record Swept(long stamp, long beganMs) {}

    private final ErasePorts ports;
    private final Steps steps;
    private final Function<KeeperStream, Future<?>> onSwept;

    // Guarded by this.
    /** The streams to sweep, with the times of their oldest erasures. */
    private final Map<StreamId, Long> pending = new LinkedHashMap<>();
    /** The sweeps that no record shows yet, because the sweep of another storage isn't done. */
    private final Map<StreamId, Swept> swept = new HashMap<>();

    private long oldestMs = Long.MAX_VALUE;

    private long notBeforeNs;
    private volatile String trouble = "";

    /** @param onSwept stores the progress of a stream. If that fails, a later round takes the stream again */
    TargetSweep(ErasePorts ports, Steps steps, Function<KeeperStream, Future<?>> onSwept) {
        this.ports = ports;
        this.steps = steps;
        this.onSwept = onSwept;
        notBeforeNs = ports.clock().monotonicNs();
    }

    /**
     * Schedules a stream if its record has erasures that aren't swept here. {@code stamp} is that of the newest
     * erasure. Any thread.
     */
    synchronized void track(StreamId stream, Erasure erasure, long stamp) {
        Swept here = swept.get(stream);
        if (erasure.isSwept()) {
            if (here != null && here.stamp <= erasure.swept()) {
                swept.remove(stream);
            }
        } else if (here == null) {
            add(stream, erasure.sinceMs());
        } else if (here.stamp < stamp) {
            add(stream, Math.max(erasure.sinceMs(), here.beganMs));
        }
    }

    /** Schedules a stream for a round, whatever its record says. Any thread. */
    synchronized void add(StreamId stream, long sinceMs) {
        pending.merge(stream, sinceMs, Math::min);
        oldestMs = Math.min(oldestMs, sinceMs);
    }

    /** Forgets a deleted stream. Any thread. */
    synchronized void forget(StreamId stream) {
        pending.remove(stream);
        swept.remove(stream);
    }

    /**
     * The stream's last sweep here; null if this process has made none since the record last showed everything as
     * swept.
     */
    synchronized @Nullable Swept swept(StreamId stream) {
        return swept.get(stream);
    }

    /** Age of the oldest erasure that isn't swept here. A clock that was set back must not put a sweep off. */
    synchronized long lagMs() {
        return pending.isEmpty() ? 0 : Math.abs(ports.clock().wallMs() - oldestMs);
    }

    /** The first failure of the last round; empty if there was none, or if nothing is left to sweep. */
    synchronized String trouble() {
        return pending.isEmpty() ? "" : trouble;
    }

    /** Runs a round if one is due. One call at a time. */
    Future<?> tick() {
        if (lagMs() <= ports.withinMs() / 4 || ports.clock().monotonicNs() - notBeforeNs < 0) {
            return Future.succeededFuture();
        }
        return new Round().run();
    }

    private synchronized List<StreamId> waiting() {
        return List.copyOf(pending.keySet());
    }

    private synchronized void markSwept(StreamId stream, Swept now) {
        swept.put(stream, now);
    }

    /** Ends a stream's sweep. An erasure that has arrived during the round makes the stream pending again. */
    private synchronized void done(KeeperStream stream) {
        pending.remove(stream.id());
        Erasure erasure = stream.erasure();
        track(stream.id(), erasure, erasure.stamp());
    }

    private synchronized void findOldest() {
        oldestMs = pending.values().stream().reduce(Long.MAX_VALUE, Math::min);
    }

    private final class Round {
        private final long beganMs = ports.clock().wallMs();
        /** The streams whose own step has succeeded, with the stamps of their erasures before that step. */
        private final Map<StreamId, Long> taken = Collections.synchronizedMap(new LinkedHashMap<>());

        private volatile boolean hasBegunAny;
        private volatile String failure = "";

        Future<?> run() {
            return each(waiting(), this::begin)
                    .compose(begun -> hasBegunAny ? steps.sweepShared() : Future.succeededFuture())
                    .compose(shared -> each(List.copyOf(taken.keySet()), this::finish))
                    .andThen(ended -> {
                        trouble = ended.failed()
                                ? "erased events stay in the shared files: "
                                        + ended.cause().getMessage()
                                : failure;
                        notBeforeNs =
                                ports.clock().monotonicNs() + TimeUnit.MILLISECONDS.toNanos(ports.withinMs() / 16);
                        findOldest();
                    });
        }

        private Future<?> each(List<StreamId> ids, Function<KeeperStream, Future<?>> step) {
            return BoundedParallel.run(
                    ports,
                    ids,
                    id -> {
                        KeeperStream stream = ports.streams().find(id);
                        if (stream == null || stream.isDeleted()) {
                            forget(id);
                            return Future.succeededFuture();
                        }
                        return step.apply(stream);
                    },
                    (id, why) -> {
                        if (failure.isEmpty() && ports.streams().find(id) != null) {
                            failure = "erased events of stream '" + id.name() + "' stay in its files: "
                                    + why.getMessage();
                            // A stop cuts the round short, and the next start repeats it.
                            LOG.atLevel(ports.stopping().getAsBoolean() ? Level.DEBUG : Level.WARN)
                                    .log("{}", failure);
                        }
                    });
        }

        private Future<?> begin(KeeperStream stream) {
            Erasure erasure = stream.erasure();
            if (!steps.isReady(stream.id())) {
                return Future.succeededFuture();
            }
            hasBegunAny = true;
            return steps.sweep(stream, erasure).onSuccess(ended -> taken.put(stream.id(), erasure.stamp()));
        }

        private Future<?> finish(KeeperStream stream) {
            markSwept(stream.id(), new Swept(Objects.requireNonNull(taken.get(stream.id())), beganMs));
            return onSwept.apply(stream).onSuccess(stored -> done(stream));
        }
    }
}
