package dev.tidemark.search;

import dev.tidemark.read.Subscriber;

/** The receiving end of a subscription with a filter. */
public interface SearchSubscriber extends Subscriber {
    /** Tells how the search for the first events has ended, before {@link #hello}. Only if the subscription begins with a tail. */
    void searched(FoundTail tail);
}
