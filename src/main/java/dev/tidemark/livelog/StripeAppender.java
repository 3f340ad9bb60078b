package dev.tidemark.livelog;

import dev.tidemark.event.Event;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.StripeId;
import io.vertx.core.Future;
import java.util.List;

/**
 * A keeper's own connection to Redis, and the only way by which entries are written. Used on the keeper's event loop only. Commands are pipelined, and complete
 * in the order of the calls, also those of {@link LiveLogReader}. A closed connection never comes back: every call fails with
 * {@link LiveLogException.Kind#NOT_SENT}, and commands without a response fail with {@link LiveLogException.Kind#UNKNOWN}.
 */
public interface StripeAppender extends LiveLogReader {
    /**
     * Appends events, all of them or none. Redis refuses them unless the first event lies above the key's position, also in a pack. So
     * neither a fence nor a foreign entry ever lies inside a pack.
     */
    Future<Void> append(StripeId stripe, NewEntries entries);

    /** Puts the events of an append into the form in which they are stored now. */
    NewEntries entries(StripeId stripe, List<Event> events, long packedBefore);

    /**
     * Fences the stripe: afterwards Redis refuses every entry at or below {@code fence}, whoever sends it. Fails with
     * {@link LiveLogException.Kind#ID_TOO_LOW} if the stream has a higher entry, and with {@link LiveLogException.Kind#KEY_MISSING} if
     * there is no key.
     */
    Future<Void> fence(StripeId stripe, Position fence);

    /**
     * The id of the key's newest entry at its last fence, even if that entry was trimmed or deleted since;
     * {@link Position#ZERO} if there was none. An entry that was moved to quarantine doesn't count.
     */
    Future<Position> newestAtFence(StripeId stripe);

    /**
     * Verifies that the stripe's key is its own live log, by the mark inside the key ({@link LiveLogKeys#mark}). A key of another stripe is renamed, which
     * leaves this stripe without a key. A key without a mark was made by an earlier version or by another program. Such a key gets the mark if it is empty or
     * has the expected entry, and is renamed otherwise. Fails with {@link LiveLogException.Kind#WRONG_KEY} if the key is no stream.
     */
    Future<Displaced> verifyKey(StripeId stripe, ExpectedEntry expected);

    /** Makes the stripe's key if it isn't there; an existing one is left as it is. */
    Future<Void> create(StripeId stripe);

    /** Reads the length and the two ends of the stripe's key. They show cheaply whether the key may have foreign entries, or may lack events. */
    Future<LiveLogCensus> census(StripeId stripe);

    /**
     * Moves foreign entries from a page of the stripe to its quarantine ({@link LiveLogKeys#quarantine}). Each entry is copied and removed in one step.
     *
     * @param after only entries above this are examined
     * @param everything true if nothing there is the keeper's, whatever it looks like
     * @param count greatest number of entries to examine, 1 to 1,000
     */
    Future<Quarantined> quarantine(StripeId stripe, Position after, boolean everything, int count);

    /**
     * Lowers the last id of the stripe's key to {@code fence}. Redis refuses that once the key has had a higher entry. So the entries up to {@code through} are
     * copied to a new key in batches, and the new key then replaces the old one. Entries above {@code through} must have been removed before. Fails with
     * {@link LiveLogException.Kind#NOT_NOW} if other programs add entries meanwhile.
     */
    Future<Void> restorePosition(StripeId stripe, Position through, Position fence);

    /**
     * An entry that a stripe's key must have, unless the key is empty.
     *
     * @param ordinal negative if none is known: then any key is accepted
     */
    record ExpectedEntry(Position entry, long ordinal) {
        public static final ExpectedEntry NONE = new ExpectedEntry(Position.ZERO, -1);
    }

    /**
     * A key that had the name of a stripe's live log, and was renamed.
     *
     * @param to its new name; empty if there was no such key
     * @param mark mark of the stripe that it belongs to; empty if it has none
     * @param entries number of its entries
     */
    record Displaced(String to, String mark, long entries) {
        public static final Displaced NONE = new Displaced("", "", 0);
    }

    /**
     * The result of a search for foreign entries.
     *
     * @param moved number of entries that were put to quarantine
     * @param highest the highest of them; {@link Position#ZERO} if there was none
     * @param last the last entry examined
     * @param full true if there may be more after it
     */
    record Quarantined(long moved, Position highest, Position last, boolean full) {}

    /** The reason why Redis's responses to writes are held back; empty if none is known. */
    String delay();

    /** True if writes wait for a replica that they can soon do without, and Redis has been silent for at most that time. */
    boolean waitsForReplicas(long silentMsMax);

    /** Number of commands that await a response. */
    int inFlight();

    /** Rough size on the wire of the commands that await a response, in bytes. */
    long bytesInFlight();

    void close();

    /** Makes connections. Each call is one attempt. */
    interface Connector {
        /**
         * Connects, after checking that the Redis prefix is still ours.
         *
         * @param onClosed called once on the caller's context when the connection is gone for whatever reason but {@code close()}
         */
        Future<StripeAppender> connect(Runnable onClosed);

        /** True if another server has the Redis prefix that was ours, or may have it by now, and appends there. Any thread. */
        default boolean isTaken() {
            return false;
        }
    }
}
