package dev.tidemark.keeper.memory;

import java.util.Objects;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * Decides whether an append has room: in the server's memory ({@code memory.max}), in the memory of Redis, and on
 * Redis's disk. All keepers of a shard share one budget. A stripe that takes much is refused first, so others still
 * find room. Any thread.
 *
 * <p>The server's memory holds events, idempotency keys, and appends in progress. It is shared with the other shards of the process,
 * through the {@link MemoryPool}. Its last eighth is a <i>reserve</i>. With a {@code memory.max} of 800 MB:
 *
 * <ul>
 *   <li>Up to 700 MB, all appends have room.
 *   <li>Above 700 MB, {@link MemoryEviction} releases events. Appends still have room.
 *   <li>Above 750 MB, a stripe may hold at most as much as is still free. With 770 MB in use, an append has room only
 *       if its stripe then holds at most 30 MB.
 * </ul>
 *
 * <p>A periodic job checks Redis and the disk, and reports their free bytes. Until the next check, appends are
 * subtracted from these numbers. A stripe may add at most as much to Redis as is still free: if the check found 100 MB,
 * a single busy stripe is refused after 50 MB. Redis exits when it can't write its append-only file, so appends are
 * refused before the disk is full.
 */
public final class MemoryBudget {
    /** The reserve is {@code memory.max} divided by this. */
    private static final int RESERVE_PART = 8;

    /** Appends that wait for room may take {@code memory.max} divided by this. */
    private static final int WAITING_PART = 2;

    /** Once memory holds more bytes than this, unread events are kept compressed; see {@link #isWorthPacking}. */
    private static final long UNPACKED_BYTES_MAX = 8 << 20;
    /**
     * The streams' own objects may take the heap divided by this. Beyond that, events must give way; see
     * {@link #bytesOverHeapShare}.
     */
    private static final int STREAMS_PART = 8;
    /** Events may always take {@code memory.max} divided by this, however many streams there are. */
    private static final int KEPT_PART = 8;

    /** Bytes that a stripe may always try to add to Redis: Redis itself decides then. */
    private static final long SHARE_BYTES_MIN = 16 << 10;

    /** The bytes that one stripe has added to Redis since the last check. Owned by the stripe's keeper. */
    public static final class Share {
        /**
         * The {@link MemoryBudget#redisLeft} at the stripe's last append. Another object there means that Redis was
         * checked since, and {@link #added} starts again at 0.
         */
        private @Nullable AtomicLong check;

        private long added;
    }

    private final long bytesMax;
    private final long reserve;
    private final MemoryPool pool;
    private final AtomicLong bytes = new AtomicLong();

    public final KeyBudget keys;

    /**
     * Bytes of the appends that wait for room. They are counted separately, or they would take the room that they wait
     * for.
     */
    private final AtomicLong waitingBytes = new AtomicLong();

    /**
     * Redis's free bytes at the last check, minus those sent since. Each check sets a new object, by which a {@link
     * Share} notices the check.
     */
    private volatile AtomicLong redisLeft = room(Long.MAX_VALUE);

    private volatile AtomicLong diskLeft = room(Long.MAX_VALUE);
    private volatile String diskTrouble = "";
    /** See {@link #setRedisRoom}. */
    private volatile long provisionalBytesMax = Long.MAX_VALUE;

    public MemoryBudget(long bytesMax, MemoryPool pool) {
        this.pool = pool;
        this.bytesMax = bytesMax;
        this.reserve = bytesMax / RESERVE_PART;
        keys = new KeyBudget(this, pool, bytesMax);
    }

    // ---- our memory ----

    /** Records that this shard holds {@code difference} more bytes of the server's memory, or fewer if negative. */
    public void changed(long difference) {
        bytes.addAndGet(difference);
    }

    /** Joins the pool, so that the other shards count this shard's bytes. */
    public void join() {
        pool.join(bytes);
        pool.keys.add(keys.bytes);
    }

    public void leave() {
        pool.leave(bytes);
        pool.keys.remove(keys.bytes);
    }

    /** The bytes of this shard. */
    public long ownBytes() {
        return bytes.get();
    }

    /** The bytes of all shards. */
    public long bytes() {
        return bytes.get() + pool.bytesBesides(bytes);
    }

    /** Free bytes; 0 if {@code memory.max} is exceeded. */
    long left() {
        return Math.max(0, bytesMax - bytes());
    }

    /**
     * True if a stripe that already holds {@code held} bytes may take {@code more}. An append of more than half of
     * {@code memory.max} would never fit by the usual rules, so it is admitted when half is free.
     */
    public boolean hasRoomFor(long more, long held) {
        long now = bytes();
        // Three ways to fit: half of the reserve stays free, the stripe holds no more than is free, or the append is
        // huge.
        return now + more <= bytesMax - reserve / 2
                || held + more <= bytesMax - now
                || (more > bytesMax / 2 && now <= bytesMax / 2);
    }

    /** True if there is room for events that are only cached for readers. */
    public boolean hasSpare(long more) {
        return surplus(more) <= 0 && more <= reserve;
    }

    /** True if memory holds so much that it pays to keep unread events compressed. */
    public boolean isWorthPacking() {
        return bytes() > Math.min(reserve, UNPACKED_BYTES_MAX);
    }

    /** True if one more append may wait for room. */
    public boolean mayWait(long more) {
        return waitingBytes.get() + more <= bytesMax / WAITING_PART;
    }

    public void waitingChanged(long difference) {
        waitingBytes.addAndGet(difference);
    }

    /**
     * True if so much of the reserve is in use that memory counts as short. Call it after releasing the events that can
     * be released.
     */
    boolean isShort() {
        return surplus(0) > reserve / 4;
    }

    /** Number of bytes that must be freed so that {@code more} bytes fit without the reserve; 0 or less if they fit. */
    long surplus(long more) {
        return bytes() + more - (bytesMax - reserve);
    }

    /**
     * Number of bytes of folded events that should be released because there are very many streams; 0 or less if none.
     * Otherwise streams and events together would leave the garbage collector too little free heap.
     */
    long bytesOverHeapShare() {
        // Example with a heap of 800 MB and a memory.max of 200 MB: the streams' objects may take 100 MB. If they take
        // 130 MB, `crowding` is 30 MB, and events may take only 170 MB. They may always take 25 MB.
        long crowding = StreamCount.sum(pool.streams) - StreamCount.HEAP_BYTES / STREAMS_PART;
        return crowding <= 0 ? 0 : bytes() - Math.max(bytesMax / KEPT_PART, bytesMax - crowding);
    }

    /**
     * Asks all keepers to free {@code more} bytes for the retry of an append that found no room. The amount is capped,
     * because {@link #hasRoomFor} admits a huge append when half of {@code memory.max} is free.
     */
    void want(long more, long nowNs) {
        pool.want(Math.min(more, bytesMax / 2), nowNs);
    }

    /** Bytes that all keepers should keep free for a refused append, in addition to the reserve. */
    long wanted(long nowNs) {
        return pool.wanted(nowNs);
    }

    // ---- Redis, and the disk under Redis ----

    /**
     * Sets the result of a check of Redis's memory.
     *
     * @param leftBytes bytes until Redis is nearly full; {@link Long#MAX_VALUE} if there is no limit
     * @param provisionalMax the most bytes that a stripe's provisional events may take; usually {@link Long#MAX_VALUE}.
     *     Provisional events can't be folded or trimmed. So if nothing else can be trimmed from Redis, a lower value
     *     makes them final early
     */
    public void setRedisRoom(long leftBytes, long provisionalMax) {
        redisLeft = room(leftBytes);
        provisionalBytesMax = provisionalMax;
    }

    long provisionalBytesMax() {
        return provisionalBytesMax;
    }

    /**
     * Sets the result of a check of the disk.
     *
     * @param leftBytes bytes that appends may add; {@link Long#MAX_VALUE} for no limit
     * @param trouble reason for refusals: which disk, how much is free, how much is needed
     */
    public void setDiskRoom(long leftBytes, String trouble) {
        diskTrouble = trouble;
        diskLeft = room(leftBytes);
    }

    /** False if the disk of the server's own Redis is too full for an append of this size. */
    public boolean hasDiskRoomFor(long bytes) {
        return diskLeft.get() >= Math.max(1, bytes);
    }

    public String diskTrouble() {
        return diskTrouble;
    }

    /**
     * Reserves room for an append in the server's memory, in Redis and on its disk.
     *
     * @param heap bytes of the server's memory; the caller releases them through {@link #changed}
     * @param held bytes of the server's memory that the stripe holds already
     * @param added bytes that the append adds to Redis
     * @return null on success; otherwise the resource that is full
     */
    public @Nullable RefusalReason reserveRoom(long heap, long held, long added, Share share) {
        AtomicLong disk = diskLeft;
        AtomicLong redis = redisLeft;
        if (!hasRoomFor(heap, held)) {
            return RefusalReason.MEMORY;
        }
        if (disk.get() < added) {
            return RefusalReason.DISK;
        }
        // Redis was checked since this stripe's last append, so its share starts again.
        if (share.check != redis) {
            share.check = redis;
            share.added = 0;
        }
        if (share.added + added > Math.max(redis.get(), SHARE_BYTES_MIN)) {
            return RefusalReason.REDIS_MEMORY;
        }
        share.added += added;
        disk.addAndGet(-added);
        redis.addAndGet(-added);
        bytes.addAndGet(heap);
        return null;
    }

    /** A counter of free bytes. Its value is capped, so that released bytes can't make it overflow. */
    private static AtomicLong room(long leftBytes) {
        return new AtomicLong(Math.min(leftBytes, Long.MAX_VALUE / 2));
    }

    /** Releases the room in Redis that compression has saved. */
    public void packed(long savedBytes, Share share) {
        share.added -= savedBytes;
        Objects.requireNonNull(share.check).addAndGet(savedBytes);
    }

    /** Releases the room of an append that wasn't sent. */
    public void releaseRoom(long heap, long added, Share share) {
        share.added -= added;
        diskLeft.addAndGet(added);
        redisLeft.addAndGet(added);
        bytes.addAndGet(-heap);
    }
}
