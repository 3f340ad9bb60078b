package dev.tidemark.read.follow;

import dev.tidemark.event.id.Problem;
import dev.tidemark.read.Subscriber;
import dev.tidemark.read.Subscription;
import dev.tidemark.read.SubscriptionWrapper;
import java.util.function.Function;

/**
 * A placeholder for a subscription whose stream isn't available at once, because the stream is missing or its expiry is
 * being decided. Runs on the subscriber's loop.
 */
public final class PendingSubscription extends SubscriptionWrapper {
    public PendingSubscription(Subscriber subscriber) {
        super(subscriber);
    }

    /** Starts the real subscription, unless this one was closed meanwhile. */
    public void begin(Function<Subscriber, Subscription> subscribe) {
        try {
            attach(subscribe);
        } catch (Problem refused) {
            closed(refused, NOWHERE);
        }
    }
}
