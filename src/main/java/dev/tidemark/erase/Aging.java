package dev.tidemark.erase;

import dev.tidemark.event.Erasure;
import dev.tidemark.event.id.Position;
import dev.tidemark.keeper.KeeperStream;
import dev.tidemark.read.Seam;
import io.vertx.core.Future;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicReference;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Erases by {@code event_max_age} in the streams that are awake. An idle one wakes when its oldest event is due. */
public final class Aging {
    private static final Logger LOG = LoggerFactory.getLogger(Aging.class);
    private final ErasePorts ports;
    private final Hiding hiding;
    /** Each with the time before which it had no event at the last look. Guarded by itself. */
    private final Map<KeeperStream, Long> watched = new LinkedHashMap<>();

    private volatile String warning = "";

    public Aging(ErasePorts ports, Hiding hiding) {
        this.ports = ports;
        this.hiding = hiding;
    }

    /** Tells of a stream that has woken, or has another record or archive. Any thread. */
    public void changed(KeeperStream stream) {
        if (isOfInterest(stream)) {
            synchronized (watched) {
                watched.put(stream, 0L);
            }
        }
    }

    private static boolean isOfInterest(KeeperStream stream) {
        return (stream.settings().erasesByAge() || lacksNext(stream)) && !stream.isIdle() && !stream.isDeleted();
    }

    private static boolean lacksNext(KeeperStream stream) {
        Erasure.Horizon horizon = stream.erasure().horizon();
        return horizon.stamp() > 0 && horizon.next().equals(Position.ZERO);
    }

    /** One call at a time. */
    public Future<?> beat() {
        long nowMs = ports.clock().wallMs();
        List<KeeperStream> due;
        synchronized (watched) {
            watched.keySet().removeIf(stream -> !isOfInterest(stream));
            due = watched.entrySet().stream()
                    .filter(one -> ports.clock().trouble().isEmpty()
                            && one.getValue() <= one.getKey().settings().agedBeforeMs(nowMs))
                    .map(Map.Entry::getKey)
                    .toList();
            due.forEach(stream -> watched.put(stream, stream.settings().agedBeforeMs(nowMs) + 1));
        }
        AtomicReference<String> trouble = new AtomicReference<>("");
        return InTurns.run(ports, due, stream -> look(stream, nowMs), (stream, failure) -> {
                    trouble.set(
                            "old events of stream '" + stream.name() + "' can't be erased: " + failure.getMessage());
                    changed(stream);
                })
                .onComplete(ended -> {
                    String found = Objects.requireNonNull(trouble.get());
                    if (warning.isEmpty() && !found.isEmpty()) {
                        LOG.warn("{}", found);
                    }
                    warning = found;
                });
    }

    private Future<?> look(KeeperStream stream, long nowMs) {
        if (lacksNext(stream)
                && ports.reads().watermark(stream).isAfter(stream.erasure().through())) {
            return hiding.learnNext(stream).onSuccess(learnt -> changed(stream));
        }
        if (!stream.settings().erasesByAge()) {
            return Future.succeededFuture();
        }
        return stream.open().compose(opened -> {
            Seam seam = ports.reads().knownSeam(stream);
            long beforeMs = stream.settings().agedBeforeMs(nowMs);
            boolean isDue = seam.tail().isAfter(stream.erasure().through())
                    && seam.earliest().ms() < beforeMs
                    && !seam.isFinishedAt(seam.earliest());
            return isDue
                    ? hiding.eraseThrough(stream.id(), Position.min(Position.before(beforeMs), seam.frontier()))
                    : Future.<Void>succeededFuture();
        });
    }

    /** Empty if the last beat has gone well. Any thread. */
    public String warning() {
        return warning;
    }
}
