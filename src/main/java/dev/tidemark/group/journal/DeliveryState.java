package dev.tidemark.group.journal;

import dev.tidemark.group.Release;
import dev.tidemark.group.State;

/**
 * The stored state of a pending or dead event. The events of one take share one instance.
 *
 * @param consumer the consumer that received the event last
 * @param deliveries number of deliveries that count for {@code max_deliveries}
 * @param givenMs time of that delivery, Unix milliseconds
 * @param dueMs end of a delay, Unix milliseconds; 0 in other states
 * @param ticket the take's ticket, while the event is held; otherwise 0
 * @param reason why the event is dead; otherwise empty
 * @param failure the last reason that came with a release; empty if there was none
 */
public record DeliveryState(
        String consumer,
        State state,
        long deliveries,
        long givenMs,
        long dueMs,
        long ticket,
        String reason,
        String failure) {

    public static final DeliveryState WAITING = new DeliveryState(Release.NOBODY, State.WAITING, 0, 0, 0, 0, "", "");

    public static final DeliveryState SCHEDULED =
            new DeliveryState(Release.NOBODY, State.SCHEDULED, 0, 0, 0, 0, "", "");

    public static DeliveryState held(String consumer, long deliveries, long givenMs, long ticket) {
        return new DeliveryState(consumer, State.HELD, deliveries, givenMs, 0, ticket, "", "");
    }

    /**
     * Returns the state after a delivery at {@code atMs}, by the take with the ticket {@code ofTake}; 0 for no take.
     */
    public DeliveryState heldBy(String holder, long count, long atMs, long ofTake) {
        return new DeliveryState(holder, State.HELD, count, atMs, 0, ofTake, "", failure);
    }

    public DeliveryState failed(String why) {
        return new DeliveryState(consumer, state, deliveries, givenMs, dueMs, ticket, reason, why);
    }

    /** Returns this state without a consumer. */
    public DeliveryState ofNobody() {
        return new DeliveryState(Release.NOBODY, state, deliveries, givenMs, dueMs, ticket, reason, failure);
    }

    /** Returns the state of a due event, as if the last delivery hadn't happened. */
    public DeliveryState untried() {
        return dueWith(Math.max(0, deliveries - 1));
    }

    /**
     * Returns the state of a scheduled event, as if the last delivery hadn't happened. It has no delivery time, so that
     * a snapshot can store many such events in one change.
     */
    public DeliveryState postponed() {
        return new DeliveryState(Release.NOBODY, State.SCHEDULED, Math.max(0, deliveries - 1), 0, 0, 0, "", failure);
    }

    /** The delivery count after the next delivery. It doesn't overflow if a claim has set the maximum. */
    public long nextDelivery() {
        return deliveries == Long.MAX_VALUE ? deliveries : deliveries + 1;
    }

    /** True if the event was delivered at least {@code idleMsMin} ago, or has no consumer. */
    public boolean isIdle(long idleMsMin, long wallMs) {
        return idleMsMin <= 0 || wallMs - givenMs >= idleMsMin || consumer.equals(Release.NOBODY);
    }

    public DeliveryState due() {
        return dueWith(deliveries);
    }

    public DeliveryState dueWith(long count) {
        return new DeliveryState(consumer, State.DUE, count, givenMs, 0, 0, "", failure);
    }

    public DeliveryState delayedUntil(long ms) {
        return new DeliveryState(consumer, State.DELAYED, deliveries, givenMs, ms, 0, "", failure);
    }

    public DeliveryState dead(String why) {
        return new DeliveryState(consumer, State.DEAD, deliveries, givenMs, 0, 0, why, failure);
    }
}
