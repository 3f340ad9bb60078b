package dev.tidemark.adopt;

import dev.tidemark.runtime.Clock;
import dev.tidemark.runtime.EventLoop;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.PriorityQueue;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The streams whose keys are to be polled, in the order in which they were added. Each stream is queued at most once. After a page, a stream goes to the end,
 * so a busy one starves no other.
 */
final class PollQueue {
    private static final long NEVER = Long.MAX_VALUE;
    /** Interval at which polls are batched: ten keys in one message cost Redis hardly more than one. */
    private static final long TOGETHER_NS = 10_000_000;

    private static final long MARGIN_MS_MIN = 1_000;

    private final Clock clock;
    private final EventLoop loop;
    private final Runnable onDue;
    private final Set<AdoptedStream> ready = new LinkedHashSet<>();
    /** The due time of each stream that isn't ready yet. */
    private final Map<AdoptedStream, Long> times = new HashMap<>();
    /** The due times in order. An entry counts only if {@link #times} still has this time. */
    private final PriorityQueue<Due> order = new PriorityQueue<>(Comparator.comparingLong(Due::atNs));

    private record Due(AdoptedStream stream, long atNs) {}

    /** Monotonic time at which {@link #onDue} is called; {@link #NEVER} if it won't be. */
    private long waitsUntilNs = NEVER;

    private Runnable cancelWait = () -> {};

    /** @param onDue called when a stream's time has come, if {@link #waitForNext} asked for that */
    PollQueue(Clock clock, EventLoop loop, Runnable onDue) {
        this.clock = clock;
        this.loop = loop;
        this.onDue = onDue;
    }

    void add(AdoptedStream stream) {
        times.remove(stream);
        ready.add(stream);
    }

    /** Adds a stream after a while, unless it is added before. */
    void addIn(AdoptedStream stream, long delayMs) {
        addAt(stream, clock.monotonicNs() + delayMs * 1_000_000);
    }

    /**
     * Adds a stream whose key has changed. The stream is ready at once if a reader waits for the entries, or if producers will soon trim them. Other streams
     * are batched.
     */
    void addSoon(AdoptedStream stream) {
        if (stream.stream.hasFollowers() || !stream.awaiting.isEmpty() || stream.metrics.margin.ms() < MARGIN_MS_MIN) {
            add(stream);
        } else {
            addAt(stream, (Math.floorDiv(clock.monotonicNs(), TOGETHER_NS) + 1) * TOGETHER_NS);
        }
    }

    private void addAt(AdoptedStream stream, long atNs) {
        Long before = times.get(stream);
        if (!ready.contains(stream) && (before == null || atNs < before)) {
            times.put(stream, atNs);
            order.add(new Due(stream, atNs));
        }
    }

    void remove(AdoptedStream stream) {
        ready.remove(stream);
        times.remove(stream);
    }

    /** Removes and returns the next stream; null if there is none now. */
    @Nullable
    AdoptedStream next() {
        for (Due due = order.peek(); due != null && due.atNs <= clock.monotonicNs(); due = order.peek()) {
            order.remove();
            if (times.remove(due.stream, due.atNs)) {
                ready.add(due.stream);
            }
        }
        if (ready.isEmpty()) {
            return null;
        }
        AdoptedStream next = ready.iterator().next();
        ready.remove(next);
        return next;
    }

    /** Sets the timer that calls {@link #onDue} when the next stream is due. */
    void waitForNext() {
        Due due = order.peek();
        waitUntil(due == null ? NEVER : due.atNs);
    }

    /** Cancels the timer of {@link #waitForNext}. */
    void cancelTimer() {
        waitUntil(NEVER);
    }

    private void waitUntil(long atNs) {
        if (atNs != waitsUntilNs) {
            cancelWait.run();
            waitsUntilNs = atNs;
            long waitMs = (atNs - clock.monotonicNs() + 999_999) / 1_000_000;
            cancelWait = atNs == NEVER ? () -> {} : loop.schedule(Math.max(1, waitMs), this::waited);
        }
    }

    private void waited() {
        waitsUntilNs = NEVER;
        onDue.run();
    }
}
