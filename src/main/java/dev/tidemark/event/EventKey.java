package dev.tidemark.event;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;

/**
 * The idempotency key of one event.
 *
 * @param text as the client has sent it
 * @param event hash of the event, by which a retry is told from another event with this key
 */
public record EventKey(String text, BodyHash event) {
    public static final String NAME = "idempotency_key";

    /** Greatest length of an idempotency key, and of a producer's id. */
    public static final int LENGTH_MAX = 255;

    /** True if a text can be a key, or a producer's id. */
    public static boolean isValid(String text) {
        boolean isValid = !text.isEmpty() && text.length() <= LENGTH_MAX;
        for (int i = 0; isValid && i < text.length(); i++) {
            isValid = text.charAt(i) >= ' ' && text.charAt(i) <= '~';
        }
        return isValid;
    }

    /** Hashes events. Streams store the hash, so all versions must agree on it. One thread. */
    public static final class Hashes {
        private final MessageDigest digest = BodyHash.digest();
        private final ByteBuffer time = ByteBuffer.allocate(1 + Long.BYTES);
        private String type = "";
        private byte[] form = {};

        /** Equals the hash of a request whose whole body is the event's payload. */
        public BodyHash of(NewEvent event) {
            if (!event.type().equals(type)) {
                type = event.type();
                form = ((ContentType.isJson(type) ? "JSON " : "RAW ") + type).getBytes(StandardCharsets.UTF_8);
            }
            digest.update(form);
            digest.update(time.putLong(0, event.time()).array());
            ByteBuffer hash = ByteBuffer.wrap(digest.digest(event.payload()));
            return new BodyHash(hash.getLong(), hash.getLong());
        }
    }
}
