package dev.tidemark.tier.owner;

import dev.tidemark.runtime.Clock;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.NavigableSet;
import java.util.Set;
import java.util.TreeSet;

/**
 * Decides which streams are uploaded next, among those whose copy lags. A stream is due when many bytes were folded
 * since its last segment, or when events have waited for {@code tier.max_lag}. Uploads for that second reason are
 * rate-limited, oldest first: with many slow streams the lag grows, not the bill. On the thread of {@link TierUpload}.
 */
final class DueUploads {
    /**
     * Time after a {@link #pause} in which no stream is uploaded for its age. During a hand-over, the next owner
     * restores the streams from the tier. It would have to restore each stream again that gets another segment.
     */
    private static final long PAUSE_NS = 3_000_000_000L;

    /**
     * A stream's entry in the queue of lagging streams.
     *
     * @param sinceNs the time since when the tier lacks events of the stream
     */
    record Waiting(long sinceNs, long number, StreamUpload stream) {}

    private final Clock clock;
    private final TierMetrics metrics;
    private final long maxLagNs;
    private final int uploadsPerMinute;
    private final NavigableSet<Waiting> lagging;

    /** The next entry's number, which orders entries with the same time. */
    private long numbers;

    /** The uploads that the rate limit allows now. Refills with time, up to one minute's worth. */
    private double uploadsLeft;

    private long countedNs;
    private long pausesUntilNs;

    DueUploads(Clock clock, Tier.Pace pace, TierMetrics metrics) {
        this.clock = clock;
        this.metrics = metrics;
        maxLagNs = pace.maxLagMs() * 1_000_000;
        uploadsPerMinute = pace.uploadsPerMinute();
        uploadsLeft = uploadsPerMinute;
        long startNs = clock.monotonicNs();
        countedNs = startNs;
        pausesUntilNs = startNs;
        // Monotonic times may wrap around, so they are compared as distances from the start.
        lagging = new TreeSet<>(
                Comparator.comparingLong((Waiting one) -> one.sinceNs - startNs).thenComparingLong(Waiting::number));
    }

    /** Updates a stream's entry after a change of {@link StreamUpload#behindSinceNs}. */
    void update(StreamUpload stream) {
        Waiting before = stream.waiting;
        if (before != null && before.sinceNs != stream.behindSinceNs) {
            lagging.remove(before);
            stream.waiting = null;
        }
        if (stream.waiting == null && stream.behindSinceNs != 0) {
            Waiting entry = new Waiting(stream.behindSinceNs, numbers++, stream);
            stream.waiting = entry;
            lagging.add(entry);
        }
    }

    /** Called after everything was uploaded for a hand-over or a stop; see {@link #PAUSE_NS}. */
    void pause() {
        pausesUntilNs = clock.monotonicNs() + PAUSE_NS;
    }

    /**
     * The streams to upload now, in the order in which they began to wait. Those that have failed go last.
     *
     * @param visited the streams that have changed, or have work left. Only these can be due for another reason than
     *     their age
     * @param everything true to take all lagging streams, without any limit
     */
    List<StreamUpload> take(Collection<StreamUpload> visited, boolean everything) {
        long now = clock.monotonicNs();
        // Refill the allowance for the time since the last call. 60e9 is a minute in nanoseconds.
        uploadsLeft = Math.min(uploadsPerMinute, uploadsLeft + (now - countedNs) / 60e9 * uploadsPerMinute);
        countedNs = now;
        Set<StreamUpload> due = new LinkedHashSet<>();
        if (everything) {
            lagging.forEach(one -> due.add(one.stream));
        } else {
            visited.stream()
                    .filter(stream -> stream.behindSinceNs != 0 && stream.isUrgent())
                    .forEach(due::add);
        }
        // Unless everything is due or uploads pause, addOld() adds the streams that have waited too long. It returns
        // false if the rate limit has held some back, which health then reports as the reason for a lag.
        metrics.limited(!everything && now - pausesUntilNs >= 0 && !addOld(due, now));
        List<StreamUpload> sorted = new ArrayList<>(due);
        sorted.sort(Comparator.comparingInt((StreamUpload stream) -> stream.failed)
                .thenComparingLong(stream -> stream.behindSinceNs - now));
        return sorted;
    }

    /** Adds the streams that have waited for too long. False if the limit has left some out. */
    private boolean addOld(Set<StreamUpload> due, long now) {
        // Streams that keep failing are the oldest, and would use up the allowance. So they get only what is left.
        List<StreamUpload> failing = new ArrayList<>();
        for (Waiting next : lagging) {
            if (now - next.sinceNs < maxLagNs) {
                break;
            }
            if (next.stream.failed > 0) {
                failing.add(next.stream);
            } else if (!add(next.stream, due)) {
                return false;
            }
        }
        failing.sort(Comparator.comparingInt(stream -> stream.failed));
        for (StreamUpload stream : failing) {
            if (!add(stream, due)) {
                return false;
            }
        }
        return true;
    }

    /**
     * Makes a stream due if the rate limit allows. A stream that is due already costs nothing. True if it is due now.
     */
    private boolean add(StreamUpload stream, Set<StreamUpload> due) {
        if (uploadsLeft >= 1 && due.add(stream)) {
            uploadsLeft--;
        }
        return due.contains(stream);
    }

    void reportLag() {
        long now = clock.monotonicNs();
        metrics.behind(lagging.size(), lagging.isEmpty() ? now : now - Math.max(0, now - lagging.first().sinceNs));
    }
}
