package dev.tidemark.event.filter;

import java.nio.ByteBuffer;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import org.jspecify.annotations.Nullable;

/** Stands for the key of an event in 128 bits: a short text itself, or else its SHA-256. See {@link KeyPath}. */
public record Key(long high, long low) implements Comparable<Key> {
    private static final int SHORT_BYTES_MAX = 15;

    static MessageDigest sha256() {
        try {
            return MessageDigest.getInstance("SHA-256");
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException("every JDK has SHA-256", e);
        }
    }

    /** Null unless the value is a string, a number, true or false. */
    static @Nullable Key of(Value value, MessageDigest digest) {
        if (!value.isScalar()) {
            return null;
        }
        int length = value.to - value.from;
        if (length > SHORT_BYTES_MAX) {
            digest.update(value.bytes, value.from, length);
            ByteBuffer hash = ByteBuffer.wrap(digest.digest());
            return new Key(hash.getLong() | Long.MIN_VALUE, hash.getLong());
        }
        // The length leads, so texts of different lengths differ.
        long high = 0;
        long low = length;
        for (int at = value.from; at < value.to; at++) {
            high = (high << 8) | (low >>> 56);
            low = (low << 8) | (value.bytes[at] & 0xff);
        }
        return new Key(high, low);
    }

    /** Lets a hash map cope with keys that were chosen to collide. */
    @Override
    public int compareTo(Key other) {
        return high == other.high ? Long.compare(low, other.low) : Long.compare(high, other.high);
    }
}
