package dev.tidemark.group.delivery;

/** A consumer, as its group knows it. */
final class Holder {

    private static final int TICKETS = 8;

    int pending;
    int held;

    /** Time of its last call, monotonic milliseconds. */
    long seenMs;

    /** True if the last take that it got events from gave one alone. Not stored. */
    boolean holdsAlone;

    private final long[] tickets = new long[TICKETS];
    private int newest;

    Holder(long seenMs) {
        this.seenMs = seenMs;
    }

    void noteTicket(long ticket) {
        if (ticket != 0 && !hasTicket(ticket)) {
            newest = (newest + 1) % TICKETS;
            tickets[newest] = ticket;
        }
    }

    /** True if one of its last takes with events had this ticket. */
    boolean hasTicket(long ticket) {
        for (long known : tickets) {
            if (known == ticket) {
                return true;
            }
        }
        return false;
    }
}
