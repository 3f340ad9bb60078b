package dev.tidemark.group.delivery;

/** A group's state for one consumer. */
final class ConsumerState {

    private static final int TICKETS = 8;

    int pending;
    int held;

    /** Time of the consumer's last call, monotonic milliseconds. */
    long seenMs;

    /** True while the consumer holds an event that was delivered alone. Not stored. */
    boolean holdsAlone;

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
