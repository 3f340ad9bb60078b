package dev.tidemark.read.audit;

import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.Problem;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.read.StreamAudit;
import dev.tidemark.runtime.Clock;
import dev.tidemark.stream.LiveStream;
import io.vertx.core.Future;
import java.util.ArrayDeque;
import java.util.Collection;
import java.util.Deque;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Audits a shard's streams continuously, one after the other. Each tick ({@link #tick}) audits a few changed streams,
 * and then a few of the others in rotation. Streams that aren't open are skipped, because nothing is appended to them.
 * An audit doesn't keep a stream open. It reads all unfolded entries from Redis, so a large audit is followed by a
 * pause.
 *
 * <p>The ticks run on one event loop. Any thread may read the results.
 */
public final class Audits {
    static final int CHANGED_PER_TICK = 8;
    static final int OTHERS_PER_TICK = 2;
    /** Entries that audits read from Redis in a second, on average. Reading an entry costs about as much as appending it. */
    static final int ENTRIES_PER_SECOND = 5_000;

    /** Maximum unused time that audits may save up, so that small ones need no pause between them. */
    private static final long SAVED_NS = 1_000_000_000;

    /** Longest pause, so that the health report never shows a much older result. */
    private static final long PAUSE_NS_MAX = 60_000_000_000L;

    /** Shortest time between two searches for changed streams. */
    private static final long SCAN_NS = 1_000_000_000;

    private final Supplier<? extends Collection<? extends LiveStream>> streams;
    private final Port port;
    private final Clock clock;

    /**
     * The pause that each entry costs, so that audits keep to this shard's part of {@link #ENTRIES_PER_SECOND}. It is
     * 0.2 ms on a single server, and 0.8 ms with four shards.
     */
    private final long entryNs;

    private final Map<StreamId, Seen> seen = new HashMap<>();
    /** The streams with an append or a fold since their last audit. They are audited first. */
    private final Deque<LiveStream> changed = new ArrayDeque<>();

    /** The unchanged streams that are still to be audited in this rotation. */
    private final Deque<LiveStream> round = new ArrayDeque<>();

    private boolean ticking;
    /** Monotonic time from which the next {@link #scan} may run. */
    private long scanAtNs;
    /** Time at which the rate limit has caught up with the entries read so far. No audit begins earlier. */
    private long nextAuditNs;

    /** Mismatches by stream, for streams that have any. Written by the ticks, read by any thread. */
    private final Map<StreamId, Long> mismatches = new ConcurrentHashMap<>();

    /** The reads that audits need. */
    public interface Port {
        /** The watermark as the archive knows it now, without waiting. */
        Position watermark(LiveStream stream);

        /** Audits an open stream; on the caller's context. */
        Future<StreamAudit> audit(LiveStream stream);
    }

    /** The state of a stream at its last audit. */
    private record Seen(long appended, Position watermark) {}

    /**
     * @param shards number of the cluster's shards, or 1 for a single server. Each shard runs its own audits, and gets
     *     an equal part of {@link #ENTRIES_PER_SECOND}
     */
    public Audits(Supplier<? extends Collection<? extends LiveStream>> streams, Port port, int shards, Clock clock) {
        this.streams = streams;
        this.port = port;
        this.clock = clock;
        scanAtNs = clock.monotonicNs();
        nextAuditNs = scanAtNs - SAVED_NS;
        entryNs = shards * 1_000_000_000L / ENTRIES_PER_SECOND;
    }

    /**
     * Number of mismatches over all streams: ordinals that are not accounted for or are counted twice, and events whose
     * archive files are gone. The number falls again when the cause is repaired or recorded as a loss.
     */
    public long mismatches() {
        return mismatches.values().stream().mapToLong(Long::longValue).sum();
    }

    /** Describes the mismatches of up to three streams in a text for people; empty if there are none. */
    public String detail() {
        Map<String, Long> named = new TreeMap<>();
        mismatches.forEach((id, count) -> named.merge(id.name().toString(), count, Long::sum));
        return named.entrySet().stream()
                .limit(3)
                .map(entry -> entry.getValue() + " in stream '" + entry.getKey() + "'")
                .collect(Collectors.joining(", ", "", named.size() > 3 ? " and more" : ""));
    }

    /**
     * Runs one tick: audits a few streams, and then completes. Called several times a second. Does nothing while
     * another tick runs.
     */
    public Future<Void> tick() {
        if (ticking || clock.monotonicNs() < nextAuditNs) {
            return Future.succeededFuture();
        }
        ticking = true;
        return Future.<Void>succeededFuture()
                .compose(begun -> {
                    scan();
                    return next(changed, CHANGED_PER_TICK);
                })
                .compose(done -> next(round, OTHERS_PER_TICK))
                .onComplete(ended -> ticking = false);
    }

    /** Queues the streams that have changed since their last audit. Runs at most once a second. */
    private void scan() {
        if (clock.monotonicNs() - scanAtNs < 0 || !changed.isEmpty()) {
            return;
        }
        scanAtNs = clock.monotonicNs() + SCAN_NS;
        Collection<? extends LiveStream> all = streams.get();
        // A new rotation through the unchanged streams begins only when the last one is through.
        boolean begins = round.isEmpty();
        for (LiveStream stream : all) {
            Seen now = !stream.isDeleted() && isOpen(stream) ? stateOf(stream) : null;
            if (now != null) {
                if (!now.equals(seen.get(stream.id()))) {
                    changed.add(stream);
                } else if (begins) {
                    round.add(stream);
                }
            }
        }
        // Forget the results of streams that are no longer listed.
        if (seen.size() > all.size() || !mismatches.isEmpty()) {
            Set<StreamId> there = all.stream().map(LiveStream::id).collect(Collectors.toSet());
            seen.keySet().retainAll(there);
            mismatches.keySet().retainAll(there);
        }
    }

    /** Audits up to {@code left} streams of a queue, one after the other. A failed audit records nothing. */
    private Future<Void> next(Deque<LiveStream> from, int left) {
        LiveStream stream = left == 0 ? null : takeOpen(from);
        if (stream == null) {
            return Future.succeededFuture();
        }
        Seen now = stateOf(stream);
        if (now == null) {
            return next(from, left - 1);
        }
        return Future.succeededFuture(stream).compose(port::audit).transform(audited -> {
            if (audited.succeeded()) {
                seen.put(stream.id(), now);
                recordResult(stream.id(), audited.result().mismatches());
                charge(audited.result());
            }
            return next(from, left - 1);
        });
    }

    /**
     * Takes the next open stream from a queue. Skips those that were deleted or became idle since the scan, which may
     * be many thousands.
     */
    private static @Nullable LiveStream takeOpen(Deque<LiveStream> from) {
        LiveStream stream = from.poll();
        while (stream != null && (stream.isDeleted() || !isOpen(stream))) {
            stream = from.poll();
        }
        return stream;
    }

    /** Delays the next audit in proportion to the entries that this one has read. */
    private void charge(StreamAudit audit) {
        long entries =
                audit.stripes().stream().mapToLong(StreamAudit.Stripe::live).sum();
        long nowNs = clock.monotonicNs();
        // Each entry costs entryNs of waiting. Time without audits counts as credit, but at most SAVED_NS of it. For
        // example, with full credit on one server, 5,000 entries need no pause, and 15,000 need two seconds.
        nextAuditNs = Math.min(nowNs + PAUSE_NS_MAX, Math.max(nextAuditNs, nowNs - SAVED_NS) + entries * entryNs);
    }

    private void recordResult(StreamId id, long count) {
        if (count == 0) {
            mismatches.remove(id);
        } else {
            mismatches.put(id, count);
        }
    }

    /** Returns the stream's current state, or null if it has no archive, as just after its deletion. */
    private @Nullable Seen stateOf(LiveStream stream) {
        try {
            return new Seen(stream.snapshot().lastOrdinal(), port.watermark(stream));
        } catch (Problem noArchive) {
            return null;
        }
    }

    private static boolean isOpen(LiveStream stream) {
        for (int i = 0; i < stream.stripes(); i++) {
            if (!stream.snapshot(i).isOpen()) {
                return false;
            }
        }
        return true;
    }
}
