package dev.tidemark.search;

import java.util.concurrent.atomic.LongAdder;

/** Counts the events of reads, tails and subscriptions that have a filter. Any thread. */
public final class SearchFigures {
    private final LongAdder searched = new LongAdder();
    private final LongAdder given = new LongAdder();

    void count(long searchedEvents, long givenEvents) {
        searched.add(searchedEvents);
        given.add(givenEvents);
    }

    /** Number of events that filters have tested. Followers that share a result count once. */
    public long searched() {
        return searched.sum();
    }

    /** Number of events that matched. */
    public long given() {
        return given.sum();
    }
}
