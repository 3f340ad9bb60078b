package dev.tidemark.search;

import dev.tidemark.read.Subscriber;

/** The receiving end of a subscription with a filter. */
public interface SearchSubscriber extends Subscriber {
    /**
     * Reports the result of the search for the first events, before {@link #hello}. Called only if the subscription
     * begins with a tail.
     */
    void searched(FoundTail tail);
}
