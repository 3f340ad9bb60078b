package dev.tidemark.group.delivery;

/** A group's state for one consumer. */
final class ConsumerState {

    /** Number of recent takes whose tickets are remembered, to recognise a repeated take. */
    private static final int TICKETS = 8;

    /** Number of pending events whose last delivery went to this consumer, whether it still holds them or not. */
    int pending;

    /** Number of events that this consumer holds, which means that it works on them. */
    int held;

    /** Time of the consumer's last call, monotonic milliseconds. */
    long seenMs;

    /**
     * True while the consumer holds an event that was delivered without others, because it had failed repeatedly. Not
     * stored.
     */
    boolean holdsAlone;

    /** A ring buffer, whose last write was at the index {@link #newest}. A ticket of 0 means none. */
    private final long[] tickets = new long[TICKETS];

    private int newest;

    ConsumerState(long seenMs) {
        this.seenMs = seenMs;
    }

    void recordTicket(long ticket) {
        if (ticket != 0 && !hasTicket(ticket)) {
            newest = (newest + 1) % TICKETS;
            tickets[newest] = ticket;
        }
    }

    /** True if one of the consumer's last takes with events had this ticket. */
    boolean hasTicket(long ticket) {
        for (long known : tickets) {
            if (known == ticket) {
                return true;
            }
        }
        return false;
    }
}
