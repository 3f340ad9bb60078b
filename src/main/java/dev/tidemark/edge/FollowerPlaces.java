package dev.tidemark.edge;

import dev.tidemark.runtime.Clock;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ThreadLocalRandom;
import org.jspecify.annotations.Nullable;

/**
 * The connections of a port that followers may hold. The others are kept for appends, reads and health. A follower keeps its place, unless
 * its client has more than half of all places and another client needs one. Any thread.
 */
public final class FollowerPlaces {
    /** One in so many connections is kept free of followers. */
    private static final int KEPT_PART = 10;

    private static final long RETRY_MS_MIN = 500;
    private static final long RETRY_MS_USUAL = 5_000;
    private static final long RETRY_MS_MAX = 30_000;

    private final int max;
    private final Clock clock;

    // Guarded by this object.
    private final Map<String, Set<Place>> byClient = new HashMap<>();
    /** The client that last had more than half of the places. */
    private String largest = "";

    /** Ends the requests that wait without a place, oldest first. */
    private final Set<Runnable> waiters = new LinkedHashSet<>();

    private int taken;
    private int takenAtStop;
    private boolean hasRefused;
    private long firstRefusalNs;
    private long lastRefusalNs;

    /** One connection's claim to a place. */
    public final class Place {
        private @Nullable String client;
        private Runnable evict = () -> {};

        /**
         * Takes a place, or keeps the one that was taken. False if there is none.
         *
         * @param onEvicted asks the follower to leave; called on any thread, and must not block
         */
        public boolean take(String by, Runnable onEvicted) {
            synchronized (FollowerPlaces.this) {
                release();
                if (taken >= max && !evictsFor(by)) {
                    return false;
                }
                client = by;
                evict = onEvicted;
                taken++;
                Set<Place> own = byClient.computeIfAbsent(by, first -> new HashSet<>(2));
                own.add(this);
                if (own.size() > max / 2) {
                    largest = by;
                }
                return true;
            }
        }

        /** Frees the place, if one was taken. */
        public void release() {
            synchronized (FollowerPlaces.this) {
                if (client != null) {
                    byClient.computeIfPresent(client, (same, own) -> own.remove(this) && own.isEmpty() ? null : own);
                    client = null;
                    evict = () -> {};
                    taken--;
                }
            }
        }
    }

    FollowerPlaces(int connectionsMax, Clock clock) {
        max = Math.max(1, connectionsMax - Math.max(1, connectionsMax / KEPT_PART));
        this.clock = clock;
    }

    /** Makes a claim that holds no place yet. */
    public Place place() {
        return new Place();
    }

    private boolean evictsFor(String client) {
        Set<Place> most = byClient.getOrDefault(largest, Set.of());
        if (most.size()
                <= Math.max(max / 2, byClient.getOrDefault(client, Set.of()).size() + 1)) {
            return false;
        }
        Place any = most.iterator().next();
        any.evict.run();
        any.release();
        return true;
    }

    /**
     * Registers a request that waits without a place, and so may hold one of the kept connections.
     *
     * @param end ends the request and its connection; called on any thread, and must not block
     */
    public synchronized void addWaiter(Runnable end) {
        waiters.add(end);
    }

    public synchronized void removeWaiter(Runnable end) {
        waiters.remove(end);
    }

    /** Ends the oldest request that waits without a place, to make room for a new connection. False if there is none. */
    public synchronized boolean endsWaiter() {
        if (waiters.isEmpty()) {
            return false;
        }
        Runnable oldest = waiters.iterator().next();
        waiters.remove(oldest);
        oldest.run();
        return true;
    }

    /** The reason for a refusal. */
    public String refusal() {
        return "there are too many connections: all " + max + " places for followers are taken (limits.connections)";
    }

    /** For health: the reason of a refusal in the last minute, if there was one. */
    public synchronized List<String> warnings() {
        return hasRefusedLately(clock.monotonicNs()) ? List.of(refusal()) : List.of();
    }

    private boolean hasRefusedLately(long nowNs) {
        return hasRefused && nowNs - lastRefusalNs <= 2 * RETRY_MS_MAX * 1_000_000;
    }

    /** Records a refusal, and returns a random wait for its client. The wait grows while refusals go on. */
    public synchronized long retryMsWhenFull() {
        long nowNs = clock.monotonicNs();
        if (!hasRefusedLately(nowNs)) {
            firstRefusalNs = nowNs;
        }
        hasRefused = true;
        lastRefusalNs = nowNs;
        long mostMs = Math.min(RETRY_MS_MAX, 4 * RETRY_MS_MIN + (nowNs - firstRefusalNs) / 1_000_000 / 2);
        return ThreadLocalRandom.current().nextLong(mostMs / 2, mostMs);
    }

    /** A random wait for a follower of a stopping server, so that about a thousand of them return in a second. */
    public synchronized long retryMsAtStop() {
        takenAtStop = Math.max(takenAtStop, taken);
        return retryMs(takenAtStop);
    }

    /** A random wait for one of so many followers that reconnect. */
    public static long retryMs(int followers) {
        return ThreadLocalRandom.current()
                .nextLong(RETRY_MS_MIN, Math.min(RETRY_MS_MAX, Math.max(RETRY_MS_USUAL, followers)));
    }
}
