package dev.tidemark.event;

import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;

/**
 * The data that makes a writer's request exactly-once: id, epoch and sequence number, or an idempotency key.
 *
 * @param id producer id, or the idempotency key
 * @param epoch from 0; -1 marks an idempotency key
 * @param seq number of the request within the epoch, from 0; 0 with a key
 */
public record Producer(String id, long epoch, long seq) {
    /** Separates an id from its owner. No client can send this character in an id. */
    private static final char OWNED = '\t';

    /** Stands for the {@link EventKey}s of a request. It is never stored; see {@link #withKey}. */
    public static final Producer EVENT_KEYS = idempotencyKey("");

    public static Producer idempotencyKey(String key) {
        return new Producer(key, -1, 0);
    }

    /** The same producer or key in the namespace of one sender, where no other client can reach it. */
    public Producer ownedBy(String sender) {
        return new Producer(id + OWNED + BodyHash.of(sender.getBytes(StandardCharsets.UTF_8)), epoch, seq);
    }

    /** The id as the client has sent it. */
    public String sentId() {
        int end = id.indexOf(OWNED);
        return end < 0 ? id : id.substring(0, end);
    }

    /** A text that stands for the sender of {@link #ownedBy}; null if all writers share this id. */
    public @Nullable String owner() {
        int end = id.indexOf(OWNED);
        return end < 0 ? null : id.substring(end + 1);
    }

    public boolean isOwned() {
        return id.indexOf(OWNED) >= 0;
    }

    /** True for {@link #EVENT_KEYS}, with or without an owner. */
    public boolean isEventKeys() {
        return isIdempotencyKey() && (id.isEmpty() || id.charAt(0) == OWNED);
    }

    /** For {@link #EVENT_KEYS}: one event's key, with the same owner. */
    public Producer withKey(EventKey key) {
        return idempotencyKey(id.isEmpty() ? key.text() : key.text() + id);
    }

    public boolean isIdempotencyKey() {
        return epoch < 0;
    }
}
