package dev.tidemark.keeper.memory;

import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;

/**
 * Decides whether a stream may remember more idempotency keys. The keys of all streams of a process share five eighths
 * of {@code memory.max}, and events give way to them. The last eighth of that quota is a reserve for those who hold few
 * keys. Any thread.
 */
public final class KeyBudget {
    private final MemoryBudget all;
    private final MemoryPool pool;
    private final long quota;

    /** The bytes of this shard's keys. */
    final AtomicLong bytes = new AtomicLong();

    KeyBudget(MemoryBudget all, MemoryPool pool, long memoryMax) {
        this.all = all;
        this.pool = pool;
        quota = memoryMax / 8 * 5;
    }

    public long quota() {
        return quota;
    }

    /** Records that keys take {@code difference} more bytes, or fewer if negative. */
    public void changed(long difference) {
        bytes.addAndGet(difference);
        all.changed(difference);
    }

    public long left() {
        long left = quota - bytes.get();
        for (AtomicLong other : pool.keys) {
            left -= other == bytes ? 0 : other.get();
        }
        return left;
    }

    /** True if streams should forget the keys that they may forget. */
    public boolean isShort() {
        return left() < quota / 4;
    }

    /**
     * True if a client may add keys to a stream. In the reserve, the client must then hold no more than is left, and in
     * the reserve's second half the stream too. A sender that may only append must always hold no more than is left.
     *
     * @param ofClient the bytes of the client's keys in this stream; asked for only if the result depends on them
     */
    public boolean hasRoomFor(long more, long ofStream, LongSupplier ofClient, boolean onlyAppends) {
        long left = left() - more;
        if (ofStream <= left || (left >= quota / 8 && !onlyAppends)) {
            return true;
        }
        return left >= quota / 16 && ofClient.getAsLong() <= left;
    }
}
