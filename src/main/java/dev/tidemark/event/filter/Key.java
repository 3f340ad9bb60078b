package dev.tidemark.event.filter;

import java.nio.ByteBuffer;
import java.security.MessageDigest;
import org.jspecify.annotations.Nullable;

/** Stands for the key of an event in 128 bits: a short text itself, or else its SHA-256. See {@link KeyPath}. */
public record Key(long high, long low) implements Comparable<Key> {
    private static final int SHORT_BYTES_MAX = 15;

    /** Null unless the value is a string, a number, true or false. */
    static @Nullable Key of(Value value, MessageDigest digest) {
        if (!value.isScalar()) {
            return null;
        }
        return of(value.bytes, value.from, value.to, digest);
    }

    /** @param digest a SHA-256 */
    public static Key of(byte[] text, int from, int to, MessageDigest digest) {
        int length = to - from;
        if (length > SHORT_BYTES_MAX) {
            digest.update(text, from, length);
            ByteBuffer hash = ByteBuffer.wrap(digest.digest());
            return new Key(hash.getLong() | Long.MIN_VALUE, hash.getLong());
        }
        // The length leads, so texts of different lengths differ.
        long high = 0;
        long low = length;
        for (int at = from; at < to; at++) {
            high = (high << 8) | (low >>> 56);
            low = (low << 8) | (text[at] & 0xff);
        }
        return new Key(high, low);
    }

    /** A hash of a key's halves for a table. Nobody who lacks the salt can choose keys that collide. */
    public static int hash(long high, long low, long salt) {
        return (int) (mix(mix(high ^ salt) + low) >>> 32);
    }

    private static long mix(long bits) {
        long mixed = (bits ^ (bits >>> 32)) * 0x9e3779b97f4a7c15L;
        return (mixed ^ (mixed >>> 29)) * 0xbf58476d1ce4e5b9L;
    }

    /** Lets a hash map cope with keys that were chosen to collide. */
    @Override
    public int compareTo(Key other) {
        return high == other.high ? Long.compare(low, other.low) : Long.compare(high, other.high);
    }
}
