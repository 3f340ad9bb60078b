package dev.tidemark.search;

import java.util.concurrent.atomic.LongAdder;

/** Counts the events of reads, tails and subscriptions that have a filter. Any thread. */
public final class SearchMetrics {
    private final LongAdder searched = new LongAdder();
    private final LongAdder matched = new LongAdder();

    void count(long searchedEvents, long givenEvents) {
        searched.add(searchedEvents);
        matched.add(givenEvents);
    }

    /** Number of events that filters have tested. Followers that share a result count once. */
    public long searched() {
        return searched.sum();
    }

    /** Number of events that matched. */
    public long matched() {
        return matched.sum();
    }
}
