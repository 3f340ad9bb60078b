package dev.tidemark.group;

import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicLongArray;

/** The workers' notes on each event of a group, in the order of one counter. An event's payload is its number. Any thread. */
final class GroupWork {
    private static final int FINDINGS_MAX = 20;

    /** The event whose worker fails only that one. */
    final int poison;

    /** The event whose worker fails its whole batch. */
    final int batchPoison;

    /** The ids of those two, once they were given. */
    final Map<Integer, String> poisonIds = new ConcurrentHashMap<>();

    final AtomicInteger acknowledged = new AtomicInteger();
    final AtomicInteger givenAgain = new AtomicInteger();
    final AtomicInteger gaps = new AtomicInteger();

    /** Above this number of acknowledged events, workers take only one event at a time, slowly. So there is work left for each fault. */
    volatile int hurryUntil = Integer.MAX_VALUE;

    private final AtomicLong moments = new AtomicLong(1);
    private final AtomicLongArray processedAt;
    private final AtomicLongArray acknowledgedAt;
    private final ConcurrentLinkedQueue<String> findings = new ConcurrentLinkedQueue<>();

    GroupWork(int events, int poison, int batchPoison) {
        this.poison = poison;
        this.batchPoison = batchPoison;
        processedAt = new AtomicLongArray(events);
        acknowledgedAt = new AtomicLongArray(events);
    }

    /** The notes for a server that was restored from a backup. They have the acknowledgements that were answered before that began. */
    GroupWork asBackedUp(long began) {
        GroupWork restored = new GroupWork(processedAt.length(), poison, batchPoison);
        restored.moments.set(now());
        restored.poisonIds.putAll(poisonIds);
        for (int n = 0; n < acknowledgedAt.length(); n++) {
            restored.acknowledgedAt.set(n, acknowledgedAt.get(n) < began ? acknowledgedAt.get(n) : 0);
        }
        return restored;
    }

    /** A moment after all earlier ones; never 0. */
    long now() {
        return moments.incrementAndGet();
    }

    boolean isPoison(int n) {
        return n == poison || n == batchPoison;
    }

    /** @param asked moment at which the take was sent. An acknowledgement that was answered later may have come too late for that take */
    void given(int n, String id, int deliveries, long asked) {
        long answered = acknowledgedAt.get(n);
        if (answered != 0 && answered < asked) {
            found("event " + n + " (" + id + ") came again after its acknowledgement, as delivery " + deliveries);
        }
        if (isPoison(n)) {
            poisonIds.put(n, id);
        }
        givenAgain.addAndGet(deliveries > 1 ? 1 : 0);
    }

    void processed(int n) {
        processedAt.compareAndSet(n, 0, now());
    }

    /** The moment at which an event was first processed; 0 if it never was. */
    long processedAt(int n) {
        return processedAt.get(n);
    }

    void answered(int n) {
        acknowledged.addAndGet(acknowledgedAt.compareAndSet(n, 0, now()) ? 1 : 0);
    }

    void found(String what) {
        if (findings.size() < FINDINGS_MAX) {
            findings.add(what);
        }
    }

    List<String> findings() {
        return List.copyOf(findings);
    }
}
