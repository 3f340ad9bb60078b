package dev.tidemark.erase;

import dev.tidemark.catalog.StreamRecord;
import dev.tidemark.event.Erasure;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.keeper.KeeperStream;
import io.vertx.core.Future;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.BiFunction;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/**
 * Removes erased payloads from a shard's four kinds of storage: Redis, the shared queue, the streams' folders, and
 * their segments. Each kind has its own {@link TargetSweep}, and none waits for another. None gets a payload back from
 * another, because each new copy is blanked. A stream's record shows an erasure as swept only after all four sweeps, so
 * a kill at any step loses nothing.
 */
public final class Sweeper {
    private final ErasePorts ports;
    private final TargetSweep segments;
    private final List<TargetSweep> sweeps;

    // Guarded by this.
    private final Map<StreamId, Integer> singlesByStream = new HashMap<>();
    /** The erasures that wait for the listing of the tier. A server without the tier may have swept them. */
    private final Map<StreamId, Erasure> uncompared = new LinkedHashMap<>();

    private long singles;

    public Sweeper(ErasePorts ports) {
        this.ports = ports;
        segments = ofOwnFiles((stream, erasure) -> ports.targetsOrRefuse().sweepSegments(stream, erasure));
        sweeps = List.of(
                new TargetSweep(ports, new LiveSweep(ports), this::storeProgress),
                new TargetSweep(ports, new InQueue(), this::storeProgress),
                ofOwnFiles((stream, erasure) -> ports.targetsOrRefuse().sweepFolder(stream, erasure)),
                segments);
    }

    private final class InQueue implements TargetSweep.Steps {
        @Override
        public boolean isReady(StreamId stream) {
            return !ports.targetsOrRefuse().isLeavingQueue(stream);
        }

        @Override
        public Future<?> sweepShared() {
            return ports.targetsOrRefuse().sweepQueue();
        }
    }

    private TargetSweep ofOwnFiles(BiFunction<KeeperStream, Erasure, Future<?>> sweep) {
        TargetSweep.Steps steps = new TargetSweep.Steps() {
            @Override
            public Future<?> sweep(KeeperStream stream, Erasure erasure) {
                return ports.streams()
                        .whileOpen(
                                stream.id(), () -> sweep.apply(stream, erasure).mapEmpty());
            }
        };
        return new TargetSweep(ports, steps, this::storeProgress);
    }

    /** Updates the sweeps for a stream that was found or deleted, or has another record or archive. Any thread. */
    public void changed(KeeperStream stream) {
        if (stream.erasure().isEmpty()) {
            return;
        }
        if (stream.isDeleted()) {
            count(stream.id(), 0);
            sweeps.forEach(target -> target.forget(stream.id()));
        } else {
            track(stream.record());
        }
    }

    /** Schedules the sweeps for a record's erasures. Any thread. */
    public void track(StreamRecord record) {
        Erasure erasure = record.erasure();
        if (erasure.isEmpty()) {
            return;
        }
        count(record.id(), erasure.entries());
        long stamp = erasure.stamp();
        sweeps.forEach(target -> target.track(record.id(), erasure, stamp));
        compareWithTier(record.id(), erasure);
    }

    private void compareWithTier(StreamId stream, Erasure erasure) {
        ErasureTargets here = ports.targets();
        if (here == null) {
            return;
        }
        if (!here.knowsSegments()) {
            synchronized (this) {
                uncompared.put(stream, erasure);
            }
        } else if (here.hasUnsweptSegment(stream, erasure)) {
            segments.add(stream, ports.clock().wallMs());
        }
    }

    private Future<?> compareOnceListed() {
        ErasureTargets here = ports.targets();
        if (here != null && here.knowsSegments()) {
            takeUncompared().forEach(this::compareWithTier);
        }
        return Future.succeededFuture();
    }

    private synchronized Map<StreamId, Erasure> takeUncompared() {
        Map<StreamId, Erasure> all = new LinkedHashMap<>(uncompared);
        uncompared.clear();
        return all;
    }

    /** Stores in a stream's record the stamp up to which all four sweeps are done. */
    private Future<?> storeProgress(KeeperStream stream) {
        List<TargetSweep.Swept> all = new ArrayList<>();
        for (TargetSweep target : sweeps) {
            TargetSweep.Swept swept = target.swept(stream.id());
            if (swept == null) {
                return Future.succeededFuture();
            }
            all.add(swept);
        }
        TargetSweep.Swept least = Collections.min(all, Comparator.comparingLong(TargetSweep.Swept::stamp));
        return ports.streams()
                .revise(
                        stream,
                        now -> now.isSwept() || least.stamp() < now.swept()
                                ? now
                                : now.sweptThrough(least.stamp(), least.beganMs()))
                .onSuccess(stored -> track(stream.record()));
    }

    private synchronized void count(StreamId stream, int now) {
        singles += now
                - Objects.requireNonNullElse(
                        now == 0 ? singlesByStream.remove(stream) : singlesByStream.put(stream, now), 0);
    }

    synchronized long singles() {
        return singles;
    }

    /** Age of the oldest erasure that isn't swept. */
    public long lagMs() {
        return sweeps.stream().mapToLong(TargetSweep::lagMs).max().orElse(0);
    }

    /** A message if a sweep fails or is overdue; otherwise empty. */
    public String warning() {
        String trouble = sweeps.stream()
                .map(TargetSweep::trouble)
                .filter(one -> !one.isEmpty())
                .distinct()
                .collect(Collectors.joining("; "));
        return !trouble.isEmpty()
                ? trouble
                : lagMs() > ports.withinMs() ? "erased events have been in the files for longer than erase_within" : "";
    }

    /** The periodic jobs. Each must repeat by itself, one call at a time, so that none waits for another. */
    public List<Supplier<Future<?>>> periodicJobs() {
        List<Supplier<Future<?>>> beats = new ArrayList<>();
        beats.add(this::compareOnceListed);
        sweeps.forEach(target -> beats.add(target::tick));
        return beats;
    }
}
