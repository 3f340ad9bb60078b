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
 * Decides which stream a lane folds next. Urgent streams, for which a caller of {@link FoldWorkers#foldAll} waits, come
 * first. Among equals, the stream with the oldest unfolded event wins. A stream that needs several turns is queued
 * again after each turn, as if its events were new. Owned by one lane.
 *
 * <p>A <i>turn</i> is the few slices that a stream may fold before the lane serves the next stream.
 */
final class FoldQueue {
    /** Interval at which streams that are queued only for a trim are checked for new events. */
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

    /**
     * An entry of the queue. A stream may have several. The first one gives the stream its turn, and the others are
     * skipped unless the stream is queued again.
     *
     * @param watermark the archive's end when the entry was added
     * @param sinceMs the time of the oldest unfolded event, by which entries are sorted; {@link Long#MAX_VALUE} if the
     *     stream has nothing to fold, and is queued only for a trim
     * @param number counts the entries, so that equal ones keep their order
     */
    private record Entry(StreamFold fold, boolean urgent, Position watermark, long sinceMs, long number) {
        boolean isQueued() {
            return fold.state() == StreamFold.State.QUEUED;
        }
    }

    /** @param runningMax the maximum number of streams that have their turn at the same time */
    FoldQueue(Clock clock, int runningMax) {
        this.clock = clock;
        this.runningMax = runningMax;
        reviewedNs = clock.monotonicNs();
    }

    /** Queues a stream for a fold. A queued stream that has become urgent is added a second time. */
    void add(StreamFold fold) {
        Position watermark = fold.archive.readableThrough();
        long oldestMs = oldestMs(fold, watermark);
        // An urgent stream without unfolded events doesn't go last, because writers may wait for the room that its trim
        // frees.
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
                first.fold.dequeued();
                running++;
                return first.fold;
            }
        }
        return null;
    }

    /**
     * Moves streams forward that have received events since they were queued. A stream with nothing to fold is queued
     * last, and its new events must not wait for the trims of all other streams.
     */
    private void review() {
        reviewedNs = clock.monotonicNs();
        List<Entry> withEvents = new ArrayList<>();
        // An entry with the time MAX_VALUE had nothing to fold. Replace it if its stream has events by now.
        entries.removeIf(entry -> {
            boolean isTrim = entry.sinceMs == Long.MAX_VALUE && entry.isQueued();
            long sinceMs = isTrim ? oldestMs(entry.fold, entry.watermark) : Long.MAX_VALUE;
            return sinceMs < Long.MAX_VALUE
                    && withEvents.add(new Entry(entry.fold, entry.urgent, entry.watermark, sinceMs, entry.number));
        });
        entries.addAll(withEvents);
    }

    /** Records that a stream's turn is over, so that another stream may begin. */
    void ended() {
        running--;
    }

    /** Removes and returns all queued streams, regardless of {@code runningMax}. Used when the lane stops. */
    List<StreamFold> takeAll() {
        List<StreamFold> all = new ArrayList<>();
        for (Entry entry = entries.poll(); entry != null; entry = entries.poll()) {
            if (entry.isQueued()) {
                entry.fold.dequeued();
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
            // If memory lacks some unfolded events, their time is unknown. The watermark's time is a lower bound.
            oldest =
                    Math.min(oldest, memory.covers(watermark) ? memory.oldestSealedMsAfter(watermark) : watermark.ms());
        }
        return oldest;
    }
}
