package dev.tidemark.runtime;

import java.util.Locale;

/**
 * The kinds of memory in a {@link ClientMemory}. A <em>lasting</em> kind isn't freed by waiting for it, so it has a quota, and whatever
 * exceeds that is refused.
 */
public enum MemoryUse {
    /** Pages that are being read for ranges, searches and subscribers. */
    READS(0),
    /** Tails that are being collected. */
    TAILS(0),
    /** Events that are being collected for consumers, and lists about groups. */
    TAKES(0),
    /** Pages that groups and subscribers have read ahead. */
    READ_AHEAD(0),
    /** Responses on the heap that their clients haven't read yet. */
    RESPONSES(0),
    /** Output outside the heap, as far as it exceeds an allowance. */
    OUTPUT(0),
    /** Responses that other nodes haven't read yet. */
    LINKS(2),
    /** Responses that pass through from another node. */
    FORWARDS(2),
    /** Pending events and dead letters. Their number has a limit of its own. */
    PENDING(1),
    CONSUMERS(8),
    WAITING_TAKES(4),
    /** Subscriptions that share a connection. */
    SUBSCRIPTIONS(4),
    /** The indexes of reads with {@code newest_by}. */
    KEY_INDEXES(3),
    /** Commands of Redis clients that are queued in a transaction, or under way. Large ones of writers count as request bodies. */
    COMMANDS(4);

    /** Divisor of the budget for the quota; 0 if the kind isn't lasting. */
    final int quotaPart;

    MemoryUse(int quotaPart) {
        this.quotaPart = quotaPart;
    }

    boolean isLasting() {
        return quotaPart > 0;
    }

    /** The kind's name in metrics and errors. */
    public String label() {
        return name().toLowerCase(Locale.ROOT);
    }
}
