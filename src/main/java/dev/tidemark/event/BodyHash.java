package dev.tidemark.event;

import java.nio.ByteBuffer;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.HexFormat;
import org.jspecify.annotations.Nullable;

/**
 * A 128-bit hash of a request's body. A retry must send the same body.
 *
 * @param high first half
 * @param low second half
 */
public record BodyHash(long high, long low) {
    /** Length of the text. */
    public static final int TEXT_LENGTH = 32;

    /** The first half of the SHA-256 of the concatenated parts. */
    public static BodyHash of(byte[]... parts) {
        ByteBuffer bytes = ByteBuffer.wrap(sha256(parts));
        return new BodyHash(bytes.getLong(), bytes.getLong());
    }

    public static byte[] sha256(byte[]... parts) {
        MessageDigest digest = digest();
        for (byte[] part : parts) {
            digest.update(part);
        }
        return digest.digest();
    }

    /** A new SHA-256. */
    public static MessageDigest digest() {
        try {
            return MessageDigest.getInstance("SHA-256");
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException("every JDK has SHA-256", e);
        }
    }

    /** Parses 32 lower-case hex digits; null if {@code text} is anything else. */
    public static @Nullable BodyHash parseOrNull(String text) {
        if (text.length() != TEXT_LENGTH) {
            return null;
        }
        for (int i = 0; i < TEXT_LENGTH; i++) {
            char c = text.charAt(i);
            if ((c < '0' || c > '9') && (c < 'a' || c > 'f')) {
                return null;
            }
        }
        return new BodyHash(
                HexFormat.fromHexDigitsToLong(text, 0, TEXT_LENGTH / 2),
                HexFormat.fromHexDigitsToLong(text, TEXT_LENGTH / 2, TEXT_LENGTH));
    }

    @Override
    public String toString() {
        return HexFormat.of().toHexDigits(high) + HexFormat.of().toHexDigits(low);
    }
}
