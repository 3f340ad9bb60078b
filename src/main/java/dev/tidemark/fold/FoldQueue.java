package dev.tidemark.fold;

import dev.tidemark.event.id.Position;
import dev.tidemark.runtime.Clock;
import dev.tidemark.stream.StripeSnapshot;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.PriorityQueue;
import org.jspecify.annotations.Nullable;

/**
 * Decides which stream is folded next: first the streams that somebody waits for, then the one with the oldest unfolded events. A stream
 * that needs several turns goes back into the queue after each one, as if its events were new. Owned by a lane of the fold.
 */
final class FoldQueue {
    /** Interval at which streams that wait only for a trim are looked at again. */
    private static final long REVIEW_NS = 2_000_000_000L;

    private final Clock clock;
    private final int runningMax;
    private final PriorityQueue<Entry> entries =
            new PriorityQueue<>(Comparator.comparing((Entry entry) -> !entry.urgent)
                    .thenComparingLong(Entry::sinceMs)
                    .thenComparingLong(Entry::number));

    private int running;
    private long added;
    private long reviewedNs;

    /** A place in the queue. Skipped if the stream isn't queued any more, because another entry has already given the stream its turn. */
    private record Entry(StreamFold fold, boolean urgent, Position watermark, long sinceMs, long number) {
        boolean isQueued() {
            return fold.state() == StreamFold.State.QUEUED;
        }
    }

    /** @param runningMax most streams that have their turn at the same time */
    FoldQueue(Clock clock, int runningMax) {
        this.clock = clock;
        this.runningMax = runningMax;
        reviewedNs = clock.monotonicNs();
    }

    /** Adds a stream that should be folded. A stream that is queued already is added again if somebody waits for it now. */
    void add(StreamFold fold) {
        Position watermark = fold.archive.readableThrough();
        long oldestMs = oldestMs(fold, watermark);
        // Writers may wait for the room that an urgent trim makes.
        add(fold, watermark, fold.isUrgent() && oldestMs == Long.MAX_VALUE ? clock.wallMs() : oldestMs);
    }

    /** Adds a stream that had its turn and has more to fold. */
    void addAgain(StreamFold fold) {
        add(fold, fold.archivedThrough(), clock.wallMs());
    }

    private void add(StreamFold fold, Position watermark, long sinceMs) {
        fold.queued();
        entries.add(new Entry(fold, fold.isUrgent(), watermark, sinceMs, added++));
    }

    /** The next stream to fold; null if none may begin now. */
    @Nullable
    StreamFold next() {
        if (clock.monotonicNs() - reviewedNs >= REVIEW_NS) {
            review();
        }
        while (running < runningMax) {
            Entry first = entries.poll();
            if (first == null) {
                return null;
            }
            if (first.isQueued()) {
                first.fold.called();
                running++;
                return first.fold;
            }
        }
        return null;
    }

    /** Streams with nothing to fold come last. Those that have got events since must not wait for all other trims. */
    private void review() {
        reviewedNs = clock.monotonicNs();
        List<Entry> withEvents = new ArrayList<>();
        entries.removeIf(entry -> {
            boolean isTrim = entry.sinceMs == Long.MAX_VALUE && entry.isQueued();
            long sinceMs = isTrim ? oldestMs(entry.fold, entry.watermark) : Long.MAX_VALUE;
            return sinceMs < Long.MAX_VALUE
                    && withEvents.add(new Entry(entry.fold, entry.urgent, entry.watermark, sinceMs, entry.number));
        });
        entries.addAll(withEvents);
    }

    /** Notes that a stream's turn is over. */
    void ended() {
        running--;
    }

    /** Removes and returns all queued streams, even if that is more than may run. No stream has a turn after that. */
    List<StreamFold> takeAll() {
        List<StreamFold> all = new ArrayList<>();
        for (Entry entry = entries.poll(); entry != null; entry = entries.poll()) {
            if (entry.isQueued()) {
                entry.fold.called();
                running++;
                all.add(entry.fold);
            }
        }
        return all;
    }

    /** Time of the oldest unfolded event, as far as known. */
    private static long oldestMs(StreamFold fold, Position watermark) {
        long oldest = Long.MAX_VALUE;
        for (int i = 0; i < fold.stream.stripes(); i++) {
            StripeSnapshot memory = fold.stream.snapshot(i);
            oldest =
                    Math.min(oldest, memory.covers(watermark) ? memory.oldestSealedMsAfter(watermark) : watermark.ms());
        }
        return oldest;
    }
}
