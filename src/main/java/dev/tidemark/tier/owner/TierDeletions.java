package dev.tidemark.tier.owner;

import dev.tidemark.runtime.Clock;
import dev.tidemark.tier.ObjectStore;
import dev.tidemark.tier.ParallelRequests;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentLinkedDeque;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/**
 * Deletes the objects that the tier no longer needs. <b>Nothing is deleted because a directory or a listing lacks
 * it</b>, and all deletions of the objects of streams pass through here. A caller must have one of these proofs:
 *
 * <ul>
 *   <li>The stream has a tombstone ({@link TierRecords#storeTombstone}).
 *   <li>A pruning marker or an erasure covers the segment. In the shared queue, a marker covers only the entries that
 *       it lists ({@link SeenEntries}).
 *   <li>A replacement is stored, and holds as much. {@link UnusedSegments} and {@link QueueSegments} check that for
 *       the segments of a listing.
 * </ul>
 *
 * <p>A deletion that fails is retried later, and holds up neither
 * uploads nor other deletions. The queue isn't stored, because a later owner finds the same objects needless. Calls
 * block; one thread, unless noted.
 */
final class TierDeletions {
    /** Time for which a replaced segment stays, because a read may still use it. */
    private static final long REPLACED_NS = 600_000_000_000L;

    /** Time after which deletions stop until the next call of {@link #turn}, because uploads wait meanwhile. */
    private static final long TURN_NS = 500_000_000;

    private static final long RETRY_NS = 30_000_000_000L;

    private final ObjectStore store;
    private final OwnershipCheck check;
    private final Clock clock;
    private final TierMetrics metrics;

    private final Deque<Deletion> due = new ConcurrentLinkedDeque<>();
    /** Replaced segments and failed deletions, the first that becomes due at the head. */
    private final Queue<Later> later = new PriorityQueue<>((one, other) -> Long.signum(one.dueNs - other.dueNs));
    /** Names whose last deletion has failed. Health shows a warning until this set is empty. */
    private final Set<String> stuck = new HashSet<>();

    private record Later(Deletion deletion, long dueNs) {}

    private record Deletion(String name, Runnable afterwards) {}

    private record Tried(Deletion deletion, @Nullable IOException failure) {}

    TierDeletions(ObjectStore store, OwnershipCheck check, Clock clock, TierMetrics metrics) {
        this.store = store;
        this.check = check;
        this.clock = clock;
        this.metrics = metrics;
    }

    /** Queues an object for deletion. Any thread. */
    void soon(String name) {
        due.add(new Deletion(name, () -> {}));
    }

    /** Deletes an object at once, for a sweep that waits. */
    void now(String name) throws IOException {
        check.unlessRecent();
        store.delete(name);
    }

    /** Queues a replaced segment for deletion after {@link #REPLACED_NS}. */
    void afterReaders(String name) {
        later.add(new Later(new Deletion(name, () -> {}), clock.monotonicNs() + REPLACED_NS));
    }

    /** Deletes {@code last} once all the others are gone, and then calls {@code done}. Any thread. */
    void inOrder(List<String> others, String last, Runnable done) {
        // The extra count is for the call at the end, which queues "last" at once if there are no others.
        AtomicInteger left = new AtomicInteger(others.size() + 1);
        Runnable oneLess = () -> {
            if (left.decrementAndGet() == 0) {
                due.addFirst(new Deletion(last, done));
            }
        };
        others.forEach(name -> due.add(new Deletion(name, oneLess)));
        oneLess.run();
    }

    /**
     * Deletes for a short time, in batches that grow while the store accepts them. True if more deletions are due at
     * once.
     *
     * @throws IOException if another server may own the tier by now
     */
    boolean turn() throws IOException {
        long sinceNs = clock.monotonicNs();
        while (!later.isEmpty() && sinceNs - later.element().dueNs() >= 0) {
            due.add(later.remove().deletion());
        }
        int size = 1;
        while (!due.isEmpty() && clock.monotonicNs() - sinceNs < TURN_NS) {
            check.unlessRecent();
            List<Deletion> wave = new ArrayList<>();
            while (wave.size() < size && !due.isEmpty()) {
                wave.add(due.remove());
            }
            int laterBefore = later.size();
            ParallelRequests.run(store, wave, this::attempt, this::ended);
            // The whole batch has failed, so the store is probably unreachable. Leave the rest to a later call.
            if (later.size() - laterBefore == wave.size()) {
                return false;
            }
            size = Math.min(ParallelRequests.THREADS, 2 * size);
        }
        return !due.isEmpty();
    }

    private Tried attempt(Deletion deletion) {
        try {
            store.delete(deletion.name());
            return new Tried(deletion, null);
        } catch (IOException e) {
            return new Tried(deletion, e);
        }
    }

    private void ended(Tried tried) {
        Deletion deletion = tried.deletion();
        if (tried.failure() == null) {
            deletion.afterwards().run();
            if (stuck.remove(deletion.name()) && stuck.isEmpty()) {
                metrics.deletesAgain();
            }
            return;
        }
        later.add(new Later(deletion, clock.monotonicNs() + RETRY_NS));
        stuck.add(deletion.name());
        metrics.deletionFailed(
                String.valueOf(Objects.requireNonNull(tried.failure()).getMessage()));
    }
}
