package dev.tidemark.erase;

import dev.tidemark.catalog.StreamRecord;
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

/**
 * Removes erased payloads from all places of a shard. A <b>round</b> takes all streams with erasures once the oldest has waited for a quarter of
 * {@code erase_within}, so that they share the rewrites. It follows the way of an event, so that no place gets a payload back from an earlier
 * one: live log, shared files, folder and segments. Only then the record says that the erasures are swept, so a kill at any step loses nothing.
 */
public final class Sweeper {
    private static final Logger LOG = LoggerFactory.getLogger(Sweeper.class);
    private final ErasePorts ports;
    /** The streams to sweep, with the times of their oldest erasures. Guarded by this, like the next three. */
    private final Map<StreamId, Long> pending = new LinkedHashMap<>();

    private final Map<StreamId, Integer> singlesByStream = new HashMap<>();
    private long singles;
    private long oldestMs = Long.MAX_VALUE;

    private long notBeforeNs;
    private volatile String trouble = "";

    public Sweeper(ErasePorts ports) {
        this.ports = ports;
        notBeforeNs = ports.clock().monotonicNs();
    }

    /** Tells of a stream that was found or deleted, or has another record or archive. Any thread. */
    public void changed(KeeperStream stream) {
        if (stream.erasure().isEmpty()) {
            return;
        }
        note(stream.record());
        Places places = ports.places();
        if (stream.isDeleted()) {
            count(stream.id(), 0);
        } else if (places != null && places.isUnswept(stream)) {
            add(stream.id(), ports.clock().wallMs());
        }
    }

    /** Any thread. */
    public void note(StreamRecord record) {
        Erasure erasure = record.erasure();
        count(record.id(), erasure.entries());
        if (!erasure.isSwept()) {
            add(record.id(), erasure.sinceMs());
        }
    }

    private synchronized void add(StreamId stream, long sinceMs) {
        pending.merge(stream, sinceMs, Math::min);
        oldestMs = Math.min(oldestMs, sinceMs);
    }

    private synchronized void count(StreamId stream, int now) {
        singles += now
                - Objects.requireNonNullElse(
                        now == 0 ? singlesByStream.remove(stream) : singlesByStream.put(stream, now), 0);
    }

    synchronized long singles() {
        return singles;
    }

    /** Age of the oldest erasure that isn't swept. A clock that was set back must not put a sweep off. */
    public synchronized long lagMs() {
        return pending.isEmpty() ? 0 : Math.abs(ports.clock().wallMs() - oldestMs);
    }

    /** Empty if all is well. */
    public String warning() {
        return !trouble.isEmpty()
                ? trouble
                : lagMs() > ports.withinMs() ? "erased events have been in the files for longer than erase_within" : "";
    }

    /** Runs a round if one is due. One call at a time. */
    public Future<?> beat() {
        if (lagMs() <= ports.withinMs() / 4 || ports.clock().monotonicNs() - notBeforeNs < 0) {
            return Future.succeededFuture();
        }
        return new Round().run();
    }

    private synchronized List<StreamId> waiting() {
        return List.copyOf(pending.keySet());
    }

    private synchronized void done(StreamId id, @Nullable KeeperStream stream) {
        pending.remove(id);
        if (stream != null) {
            note(stream.record());
        }
    }

    private synchronized void findOldest() {
        oldestMs = pending.values().stream().reduce(Long.MAX_VALUE, Math::min);
    }

    private final class Round {
        private final long beganMs = ports.clock().wallMs();
        /** The streams that have left the live log, with the erasures of that moment. */
        private final Map<StreamId, Erasure> taken = Collections.synchronizedMap(new LinkedHashMap<>());

        private volatile String failure = "";

        Future<?> run() {
            return each(waiting(), this::begin)
                    .compose(begun -> taken.isEmpty()
                            ? Future.succeededFuture()
                            : ports.here().sweepShared())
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
            return InTurns.run(
                    ports,
                    ids,
                    id -> {
                        KeeperStream stream = ports.streams().find(id);
                        if (stream == null || stream.isDeleted()) {
                            done(id, null);
                            return Future.succeededFuture();
                        }
                        return step.apply(stream);
                    },
                    (id, why) -> {
                        if (failure.isEmpty() && ports.streams().find(id) != null) {
                            failure = "erased events of stream '" + id.name() + "' stay in its files: "
                                    + why.getMessage();
                            LOG.warn("{}", failure);
                        }
                    });
        }

        private Future<?> begin(KeeperStream stream) {
            Erasure erasure = stream.erasure();
            Future<?> all = ports.here().settle(stream);
            for (int stripe = 0; stripe < stream.stripes(); stripe++) {
                LiveSweep live = new LiveSweep(ports, stream, stripe, erasure);
                all = all.compose(before -> live.run());
            }
            return all.onSuccess(trimmed -> taken.put(stream.id(), erasure));
        }

        private Future<?> finish(KeeperStream stream) {
            Erasure erasure = Objects.requireNonNull(taken.get(stream.id()));
            return ports.streams()
                    .whileOpen(
                            stream.id(),
                            () -> ports.here()
                                    .sweep(stream, erasure)
                                    .compose(swept -> ports.streams()
                                            .revise(stream, now -> now.sweptThrough(erasure.stamp(), beganMs))))
                    .onSuccess(noted -> done(stream.id(), stream));
        }
    }
}
