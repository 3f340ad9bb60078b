package dev.tidemark.cluster;

import java.util.ArrayDeque;
import java.util.Comparator;
import java.util.Deque;

/**
 * Records the long pauses between the heartbeats of one node. A node that pauses again and again is slow, not dead.
 * Taking its shards would only add the work of their starts, and slow down the next node. So others wait longer for it,
 * until its pauses are a minute old. Times are those of {@link NodeLiveness#watchedMs}, which stands still while Redis
 * is unreachable.
 */
final class Pauses {
    private static final long REMEMBERED_MS = 60_000;
    /** Number of pauses that show a slow node. One or two may be a long garbage collection, or a break in the network. */
    private static final int OFTEN = 3;
    /** Others wait this many times as long as the pauses that a node often makes. */
    private static final int MARGIN = 4;
    /** Greatest multiple of {@code cluster.dead_after} that others wait. */
    private static final int STRETCH_MAX = 8;

    private final long deadAfterMs;
    private final Deque<Pause> pauses = new ArrayDeque<>();

    private record Pause(long lengthMs, long endMs) {}

    Pauses(long deadAfterMs) {
        this.deadAfterMs = deadAfterMs;
    }

    /** Records the time between two heartbeats, if it was long. */
    void ended(long lengthMs, long nowMs) {
        if (lengthMs >= deadAfterMs / 2) {
            pauses.add(new Pause(lengthMs, nowMs));
        }
    }

    /**
     * Returns the silence after which the node counts as dead. That is {@code cluster.dead_after}, unless the node is
     * slow. For example, with recent pauses of 2.4, 2 and 1.5 s, the third longest counts, and others wait 4 times 1.5
     * s.
     */
    long silenceMsMax(long nowMs) {
        while (!pauses.isEmpty() && nowMs - pauses.getFirst().endMs > REMEMBERED_MS) {
            pauses.removeFirst();
        }
        if (pauses.size() < OFTEN) {
            return deadAfterMs;
        }
        long oftenMs = pauses.stream()
                .map(Pause::lengthMs)
                .sorted(Comparator.reverseOrder())
                .toList()
                .get(OFTEN - 1);
        return Math.min(MARGIN * oftenMs, STRETCH_MAX * deadAfterMs);
    }
}
