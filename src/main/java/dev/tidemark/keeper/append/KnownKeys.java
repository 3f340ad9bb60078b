package dev.tidemark.keeper.append;

import dev.tidemark.event.BodyHash;
import dev.tidemark.event.Producer;
import dev.tidemark.event.RequestIds;
import dev.tidemark.event.StoredRequest;
import dev.tidemark.event.filter.Key;
import dev.tidemark.event.id.EventId;
import dev.tidemark.event.id.Position;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.ThreadLocalRandom;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/**
 * The idempotency keys that one stream knows: all of the last 15 minutes, and the newest 10,000 for a week. A key takes
 * at most 48 bytes, and no step takes long, however many there are. One thread at a time.
 *
 * <p>The entries form a queue, in the order of storing, and are numbered from 1. Each bucket of the hash table has the
 * number of its newest entry, and each entry that of the next older one. So forgetting the oldest entry changes no
 * bucket: a chain ends at the first number below {@link #oldest}. The table grows by one bucket at a time (linear
 * hashing).
 */
final class KnownKeys {
    /** Most bytes of a key with its bucket. */
    static final int KEY_BYTES = 48;

    // The words of an entry.
    private static final int HIGH = 0;
    private static final int LOW = 1;
    private static final int FIRST_ID = 2;

    /** 32 bits of seconds, and the low 32 bits of the next entry's number. */
    private static final int TIME_AND_NEXT = 3;

    /** 40 bits of the hash, which are 0 if it is unknown; 16 bits for the number of events; 8 bits for the holder. */
    private static final int FACTS = 4;

    private static final int WORDS = 5;
    private static final int CHUNK_BITS = 8;
    private static final int CHUNK = 1 << CHUNK_BITS;
    private static final int EVENTS_MAX = 0xffff;
    private static final int HOLDERS = 256;
    private static final int BASE_BYTES = 200;
    private static final int SCATTERED_BYTES = 200 + 12 * RequestIds.RUNS_MAX;

    /** The most keys whose table is built anew in one step. */
    private static final int REBUILT_MAX = 4 * StoredRequest.NEWEST_KEYS;

    /** The number that stands for no entry. */
    static final long NONE = 0;

    private final long salt = ThreadLocalRandom.current().nextLong();

    /** The first chunk is the one with {@link #oldest}. The last one grows until it is full. */
    private final List<long[]> chunks = new ArrayList<>(1);

    /** The ids of requests that an entry can't describe, by the entry's number. */
    private final NavigableMap<Long, RequestIds> scattered = new TreeMap<>();

    private long oldest = 1;
    private long next = 1;
    private int[] buckets = new int[1];
    private int bucketCount = 1;
    private long chunkBytes;
    private boolean hasOwned;

    /** Number of keys by holder; null until somebody asks. */
    private int @Nullable [] held;

    /** The key by which this class knows a request's. */
    static Key keyOf(Producer key, MessageDigest digest) {
        byte[] text = key.id().getBytes(StandardCharsets.UTF_8);
        return Key.of(text, 0, text.length, digest);
    }

    /** Keys are counted for groups of clients, so that an entry needs only a byte for its client. */
    static int holderOf(Producer key, String connection) {
        return Math.floorMod(ClientSlots.clientOf(key, connection).hashCode(), HOLDERS);
    }

    long size() {
        return next - oldest;
    }

    long bytes() {
        return BASE_BYTES
                + chunkBytes
                + (long) Integer.BYTES * buckets.length
                + (long) SCATTERED_BYTES * scattered.size();
    }

    long bytesOf(int holder) {
        if (held == null) {
            held = new int[HOLDERS];
            for (long entry = oldest; entry < next; entry++) {
                held[holder(entry)]++;
            }
        }
        return (long) KEY_BYTES * held[holder];
    }

    /** False if no sender's own key was ever added. */
    boolean hasOwned() {
        return hasOwned;
    }

    /** True if no key was stored since a time. */
    boolean isOlderThan(long ms) {
        return size() == 0 || storedMs(next - 1) < ms;
    }

    // ---- entries ----

    /** The number of a key's entry, or {@link #NONE}. */
    long find(Key key) {
        long entry = resolve(buckets[bucketOf(key.high(), key.low())]);
        while (entry != NONE && (word(entry, LOW) != key.low() || word(entry, HIGH) != key.high())) {
            entry = resolve((int) word(entry, TIME_AND_NEXT));
        }
        return entry;
    }

    /** True if an entry was stored with this hash, or if its hash is unknown. */
    boolean has(long entry, @Nullable BodyHash hash) {
        long stored = word(entry, FACTS) >>> 24;
        return stored == 0 || stored == shortened(hash);
    }

    private static long shortened(@Nullable BodyHash hash) {
        return hash == null ? 0 : (hash.high() >>> 24) | 1;
    }

    Position firstId(long entry) {
        return new EventId(word(entry, FIRST_ID)).position();
    }

    RequestIds ids(long entry) {
        int count = (int) (word(entry, FACTS) >>> 8) & EVENTS_MAX;
        return count == 0
                ? Objects.requireNonNull(scattered.get(entry))
                : RequestIds.restore(count, new long[] {word(entry, FIRST_ID)}, new int[] {count});
    }

    /** Rounded up to a second. */
    private long storedMs(long entry) {
        return (word(entry, TIME_AND_NEXT) >>> 32) * 1_000;
    }

    private int holder(long entry) {
        return (int) word(entry, FACTS) & (HOLDERS - 1);
    }

    /** Adds a key that was read from archive or live log, unless this or a later use of it is known. */
    void restore(StoredRequest request, MessageDigest digest) {
        Key key = keyOf(request.producer(), digest);
        long known = find(key);
        if (known == NONE || storedMs(known) < request.storedMs()) {
            add(key, request, holderOf(request.producer(), ClientSlots.UNKNOWN));
        }
    }

    /** Adds the newest key. */
    void add(Key key, StoredRequest request, int holder) {
        long entry = next++;
        RequestIds ids = request.ids();
        boolean isOneRun = ids.isOneRun() && ids.count() <= EVENTS_MAX;
        if (!isOneRun) {
            scattered.put(entry, ids);
        }
        long[] chunk = chunkWithRoomFor(entry);
        int at = offset(entry);
        chunk[at + HIGH] = key.high();
        chunk[at + LOW] = key.low();
        chunk[at + FIRST_ID] = ids.firstNumber();
        chunk[at + TIME_AND_NEXT] = ((request.storedMs() + 999) / 1_000) << 32;
        chunk[at + FACTS] = (shortened(request.body()) << 24) | (isOneRun ? ids.count() << 8 : 0) | holder;
        link(entry);
        hasOwned |= request.producer().isOwned();
        if (held != null) {
            held[holder]++;
        }
        if (size() > bucketCount) {
            split();
        }
    }

    private long[] chunkWithRoomFor(long entry) {
        if (chunkIndex(entry) == chunks.size()) {
            chunks.add(new long[0]);
        }
        long[] last = chunks.get(chunks.size() - 1);
        if (offset(entry) < last.length) {
            return last;
        }
        long[] grown = Arrays.copyOf(
                last, chunks.size() > 1 ? WORDS * CHUNK : Math.min(WORDS * CHUNK, 2 * offset(entry) + WORDS));
        chunks.set(chunks.size() - 1, grown);
        chunkBytes += (long) Long.BYTES * (grown.length - last.length);
        return grown;
    }

    private int chunkIndex(long entry) {
        return (int) (((entry - 1) >>> CHUNK_BITS) - ((oldest - 1) >>> CHUNK_BITS));
    }

    private static int offset(long entry) {
        return WORDS * ((int) (entry - 1) & (CHUNK - 1));
    }

    private long word(long entry, int word) {
        return chunks.get(chunkIndex(entry))[offset(entry) + word];
    }

    // ---- forgetting ----

    /**
     * Forgets the keys that are too old.
     *
     * @param newest number of keys that stay for a week
     */
    void expire(long nowMs, long newest) {
        long first = oldest;
        while (first < next
                && storedMs(first)
                        < nowMs - (next - first > newest ? StoredRequest.KEY_MS : StoredRequest.NEWEST_KEYS_MS)) {
            if (held != null) {
                held[holder(first)]--;
            }
            first++;
        }
        if (first == oldest) {
            return;
        }
        List<long[]> emptied = chunks.subList(0, chunkIndex(first));
        emptied.forEach(chunk -> chunkBytes -= (long) Long.BYTES * chunk.length);
        emptied.clear();
        oldest = first;
        scattered.headMap(oldest).clear();
        if (size() <= REBUILT_MAX && 4 * size() < buckets.length) {
            bucketCount = (int) Math.max(1, size());
            buckets = new int[Integer.highestOneBit(2 * bucketCount - 1)];
            Arrays.fill(buckets, (int) (oldest - 1));
            LongStream.range(oldest, next).forEach(this::link);
        }
    }

    // ---- the hash table ----

    /** The number whose low half this is; {@link #NONE} if that entry is forgotten. */
    private long resolve(int lowHalf) {
        long entry = next - 1 - Integer.toUnsignedLong((int) (next - 1) - lowHalf);
        return entry < oldest ? NONE : entry;
    }

    private int bucketOf(long high, long low) {
        int bucket = Key.hash(high, low, salt) & (buckets.length - 1);
        return bucket < bucketCount ? bucket : bucket - buckets.length / 2;
    }

    /** Makes an entry the first of its bucket. */
    private void link(long entry) {
        long[] chunk = chunks.get(chunkIndex(entry));
        int at = offset(entry);
        int bucket = bucketOf(chunk[at + HIGH], chunk[at + LOW]);
        chunk[at + TIME_AND_NEXT] = (chunk[at + TIME_AND_NEXT] & (-1L << 32)) | Integer.toUnsignedLong(buckets[bucket]);
        buckets[bucket] = (int) entry;
    }

    /** Adds a bucket, which takes its share of an older one's entries. */
    private void split() {
        if (bucketCount == buckets.length) {
            buckets = Arrays.copyOf(buckets, 2 * bucketCount);
        }
        int older = bucketCount - buckets.length / 2;
        long chain = resolve(buckets[older]);
        buckets[older] = (int) (oldest - 1);
        buckets[bucketCount++] = (int) (oldest - 1);
        linkAgain(chain);
    }

    /** Links the entries of a chain, oldest first. */
    private void linkAgain(long entry) {
        if (entry != NONE) {
            linkAgain(resolve((int) word(entry, TIME_AND_NEXT)));
            link(entry);
        }
    }
}
