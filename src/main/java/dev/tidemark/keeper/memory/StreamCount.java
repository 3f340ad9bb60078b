package dev.tidemark.keeper.memory;

import dev.tidemark.event.id.Problem;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.keeper.KeeperStream;
import dev.tidemark.runtime.Clock;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Counts the streams that exist or are being created, estimates their heap, and enforces the limits on both. Journals
 * count only for the heap. Any thread.
 */
public final class StreamCount {
    static final long HEAP_BYTES = Runtime.getRuntime().maxMemory();
    /**
     * Heap bytes that are budgeted for an idle stream. Idle or awake, a stream really takes about half of its budget.
     */
    private static final long IDLE_BYTES = 560;

    private static final int COLLECTIONS_MAX = 16;
    private static final long MINUTE_NS = 60_000_000_000L;

    public final Set<StreamId> collections = ConcurrentHashMap.newKeySet();

    private final int streamsMax;
    private final int streamsPerMinute;
    private final Clock clock;
    private final AtomicInteger count = new AtomicInteger();
    private final AtomicInteger idle = new AtomicInteger();
    /** Heap bytes that are budgeted for this shard's streams. */
    private final AtomicLong budgetedBytes = new AtomicLong();
    /** The {@link #budgetedBytes} of each shard that shares the heap. */
    private volatile Set<AtomicLong> takenByShard = Set.of(budgetedBytes);
    /** Start of the minute in which {@link #created} counts creations. Guarded by this. */
    private long minuteNs;

    private int created;

    public StreamCount(int streamsMax, int streamsPerMinute, Clock clock) {
        this.streamsMax = streamsMax;
        this.streamsPerMinute = streamsPerMinute;
        this.clock = clock;
    }

    /** Heap bytes that are budgeted for an awake stream: 4 KiB, and 8 KiB for each stripe. */
    private static long heapBudget(KeeperStream stream) {
        return (1 + 2L * stream.stripes()) * (4 << 10);
    }

    /**
     * Makes the heap limit cover the streams of all shards in {@code ofAll}. Running the result removes this shard from
     * that set.
     */
    public Runnable shareHeap(Set<AtomicLong> ofAll) {
        ofAll.add(budgetedBytes);
        takenByShard = ofAll;
        return () -> ofAll.remove(budgetedBytes);
    }

    private long takenByAll() {
        return sum(takenByShard);
    }

    /** The heap bytes that are budgeted for the streams of these shards. */
    static long sum(Set<AtomicLong> takenByShard) {
        long sum = 0;
        for (AtomicLong one : takenByShard) {
            sum += one.get();
        }
        return sum;
    }

    public int idle() {
        return idle.get();
    }

    public int all() {
        return count.get();
    }

    public void addIdle(int streams, int journals) {
        count.addAndGet(streams);
        idle.addAndGet(streams);
        budgetedBytes.addAndGet(((long) streams + journals) * IDLE_BYTES);
    }

    /**
     * Counts a stream as idle ({@code more} 1) or awake (-1). The total doesn't change meanwhile, because other threads
     * read it.
     */
    private void moveToIdle(KeeperStream stream, int more) {
        idle.addAndGet(stream.name().isJournal() ? 0 : more);
        budgetedBytes.addAndGet(more * (IDLE_BYTES - heapBudget(stream)));
    }

    public void woke(KeeperStream stream) {
        if (stream.settings().isCollection()) {
            collections.add(stream.id());
        }
        moveToIdle(stream, -1);
    }

    public void becameIdle(KeeperStream stream) {
        collections.remove(stream.id());
        moveToIdle(stream, 1);
    }

    /** True if the streams' budgets take more than three quarters of the heap. */
    public boolean isCrowded() {
        return takenByAll() > HEAP_BYTES / 4 * 3;
    }

    /**
     * True if no further stream may wake. This limit is a little above the one for creations, so that old streams can
     * still be read and expire.
     */
    public boolean isFull() {
        return takenByAll() > HEAP_BYTES + HEAP_BYTES / 16;
    }

    public void remove(KeeperStream stream) {
        collections.remove(stream.id());
        count.addAndGet(stream.name().isJournal() ? 0 : -1);
        budgetedBytes.addAndGet(-heapBudget(stream));
    }

    /** Counts a stream without checking the limits, for a stream or name that exists already. */
    public void addAnyway(KeeperStream stream) {
        if (stream.settings().isCollection()) {
            collections.add(stream.id());
        }
        count.addAndGet(stream.name().isJournal() ? 0 : 1);
        budgetedBytes.addAndGet(heapBudget(stream));
    }

    /**
     * Counts a stream that is about to be created.
     *
     * @throws Problem if there would be too many
     */
    public void add(KeeperStream stream) {
        addAnyway(stream);
        if (takenByAll() > HEAP_BYTES) {
            remove(stream);
            throw new Problem(
                    Problem.Kind.LIMIT_REACHED,
                    "the " + count.get() + " streams that are there with their stripes fill the room that a heap of "
                            + (HEAP_BYTES >> 20)
                            + " MiB has for them; delete some, or start the server with a larger -Xmx");
        }
        if (stream.name().isJournal()) {
            return;
        }
        if (stream.settings().isCollection() && collections.size() > COLLECTIONS_MAX) {
            remove(stream);
            throw new Problem(
                            Problem.Kind.CONFLICT,
                            "there are " + COLLECTIONS_MAX
                                    + " collections, and no more are allowed; delete one, or use a filter on a wider one")
                    .with("max", COLLECTIONS_MAX);
        }
        if (count.get() > streamsMax) {
            remove(stream);
            throw new Problem(
                            Problem.Kind.LIMIT_REACHED,
                            "there are " + streamsMax
                                    + " streams, and no more are allowed (limits.streams); delete some")
                    .with("limit", "limits.streams")
                    .with("max", streamsMax);
        }
        if (!isWithinRate()) {
            remove(stream);
            throw new Problem(
                            Problem.Kind.LIMIT_REACHED,
                            streamsPerMinute
                                    + " streams were created in a minute, and no more are allowed"
                                    + " (limits.streams_per_minute); try again in the next one")
                    .with("limit", "limits.streams_per_minute")
                    .with("max", streamsPerMinute);
        }
    }

    /** Counts a creation. False if there were too many in this minute. */
    private synchronized boolean isWithinRate() {
        long nowNs = clock.monotonicNs();
        if (created == 0 || nowNs - minuteNs >= MINUTE_NS) {
            minuteNs = nowNs;
            created = 0;
        }
        created++;
        return created <= streamsPerMinute;
    }
}
