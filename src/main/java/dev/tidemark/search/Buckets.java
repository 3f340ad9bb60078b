package dev.tidemark.search;

import dev.tidemark.event.id.Position;
import java.util.ArrayList;
import java.util.List;

/** Numbers of events in equal parts of a range of time. The last part may be shorter. Times are Unix milliseconds. */
public final class Buckets {
    private final long fromMs;
    private final long toMs;
    private final long stepMs;
    private final double[] events;
    private final boolean[] estimated;
    private final boolean[] lacking;

    /**
     * One part.
     *
     * @param exact true if the bucket is complete, and each of its events was counted
     * @param complete false if events are lost there, or couldn't be read now
     */
    public record Bucket(long fromMs, long events, boolean exact, boolean complete) {}

    /**
     * @param toMs exclusive; not below {@code fromMs}
     * @param most greatest number of buckets; there are fewer if that many whole milliseconds don't divide the range
     */
    Buckets(long fromMs, long toMs, int most) {
        this.fromMs = fromMs;
        this.toMs = toMs;
        stepMs = Math.max(0, toMs - fromMs - 1) / most + 1;
        int count = toMs == fromMs ? 0 : indexOf(toMs - 1) + 1;
        events = new double[count];
        estimated = new boolean[count];
        lacking = new boolean[count];
    }

    public long fromMs() {
        return fromMs;
    }

    public long toMs() {
        return toMs;
    }

    public long stepMs() {
        return stepMs;
    }

    /** The buckets, oldest first. */
    public List<Bucket> all() {
        List<Bucket> all = new ArrayList<>();
        for (int i = 0; i < events.length; i++) {
            all.add(new Bucket(fromMs + i * stepMs, Math.round(events[i]), !estimated[i] && !lacking[i], !lacking[i]));
        }
        return all;
    }

    int count() {
        return events.length;
    }

    /** The index of the bucket that has a time, or of the nearest one. */
    int nearest(long ms) {
        return indexOf(Math.max(fromMs, Math.min(toMs - 1, ms)));
    }

    /** The last position of the bucket that has a time. */
    Position endAt(long ms) {
        long startMs = fromMs + indexOf(ms) * stepMs;
        return Position.before(startMs + Math.min(stepMs, toMs - startMs));
    }

    void count(long ms) {
        events[indexOf(ms)]++;
    }

    /** Adds an estimated number of events that weren't read. */
    void estimate(long ms, double more) {
        events[indexOf(ms)] += more;
        estimated[indexOf(ms)] = true;
    }

    /**
     * Marks the buckets as incomplete that lie above one position and up to another. The positions may lie outside the
     * range.
     */
    void markIncomplete(Position after, Position through) {
        long firstMs = Math.max(fromMs, after.next().ms());
        long lastMs = Math.min(toMs - 1, Math.max(through.ms(), after.next().ms()));
        for (int i = indexOf(firstMs); firstMs <= lastMs && i <= indexOf(lastMs); i++) {
            lacking[i] = true;
        }
    }

    private int indexOf(long ms) {
        return (int) ((ms - fromMs) / stepMs);
    }
}
