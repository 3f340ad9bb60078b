package dev.tidemark.group.journal;

import dev.tidemark.group.Release;
import dev.tidemark.group.State;

/**
 * The stored state of a pending or dead event. The events of one take share a mark.
 *
 * @param consumer the consumer that received the event last
 * @param givenMs time of that delivery, Unix milliseconds
 * @param dueMs end of a delay, Unix milliseconds; 0 in other states
 * @param ticket the take's ticket, while the event is held; otherwise 0
 * @param reason why the event is dead; otherwise empty
 * @param failure the last reason that came with a release; empty if there was none
 */
public record Mark(
        String consumer,
        State state,
        long deliveries,
        long givenMs,
        long dueMs,
        long ticket,
        String reason,
        String failure) {

    public static final Mark WAITING = new Mark(Release.NOBODY, State.WAITING, 0, 0, 0, 0, "", "");

    public static final Mark SCHEDULED = new Mark(Release.NOBODY, State.SCHEDULED, 0, 0, 0, 0, "", "");

    public static Mark held(String consumer, long deliveries, long givenMs, long ticket) {
        return new Mark(consumer, State.HELD, deliveries, givenMs, 0, ticket, "", "");
    }

    public Mark heldBy(String holder, long count, long atMs, long ofTake) {
        return new Mark(holder, State.HELD, count, atMs, 0, ofTake, "", failure);
    }

    public Mark failed(String why) {
        return new Mark(consumer, state, deliveries, givenMs, dueMs, ticket, reason, why);
    }

    public Mark ofNobody() {
        return new Mark(Release.NOBODY, state, deliveries, givenMs, dueMs, ticket, reason, failure);
    }

    /** Returns the mark of a due event, as if the last delivery hadn't happened. */
    public Mark untried() {
        return dueWith(Math.max(0, deliveries - 1));
    }

    /**
     * Returns the mark of a scheduled event, as if the last delivery hadn't happened. It has no delivery time, so that
     * a snapshot can store many such events with one mark.
     */
    public Mark postponed() {
        return new Mark(Release.NOBODY, State.SCHEDULED, Math.max(0, deliveries - 1), 0, 0, 0, "", failure);
    }

    /** The delivery count after the next delivery. It doesn't overflow if a claim has set the maximum. */
    public long nextDelivery() {
        return deliveries == Long.MAX_VALUE ? deliveries : deliveries + 1;
    }

    /** True if the event was delivered at least {@code idleMsMin} ago, or has no consumer. */
    public boolean isIdle(long idleMsMin, long wallMs) {
        return idleMsMin <= 0 || wallMs - givenMs >= idleMsMin || consumer.equals(Release.NOBODY);
    }

    public Mark due() {
        return dueWith(deliveries);
    }

    public Mark dueWith(long count) {
        return new Mark(consumer, State.DUE, count, givenMs, 0, 0, "", failure);
    }

    public Mark delayedUntil(long ms) {
        return new Mark(consumer, State.DELAYED, deliveries, givenMs, ms, 0, "", failure);
    }

    public Mark dead(String why) {
        return new Mark(consumer, State.DEAD, deliveries, givenMs, 0, 0, why, failure);
    }
}
