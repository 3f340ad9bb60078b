package dev.tidemark.group.journal;

import dev.tidemark.group.Release;
import dev.tidemark.group.State;

/**
 * All that is stored about a pending or dead event. The events of a take share one.
 *
 * @param consumer the one that has got the event last
 * @param givenMs time of that delivery, Unix milliseconds
 * @param dueMs end of a delay, Unix milliseconds; 0 in other states
 * @param ticket that of the take, while the event is held; else 0
 * @param reason why the event is dead; else empty
 * @param failure the last reason that came with a release; empty if none has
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

    /** Due, as if the last delivery hadn't happened. */
    public Mark untried() {
        return dueWith(Math.max(0, deliveries - 1));
    }

    /** Scheduled, as if the last delivery hadn't happened. It keeps no time of delivery, so that the events of a snapshot share a hold. */
    public Mark postponed() {
        return new Mark(Release.NOBODY, State.SCHEDULED, Math.max(0, deliveries - 1), 0, 0, 0, "", failure);
    }

    /** The count of the next delivery. A claim may have set the greatest number. */
    public long nextDelivery() {
        return deliveries == Long.MAX_VALUE ? deliveries : deliveries + 1;
    }

    /** True if the event was given at least so long ago, or is nobody's. */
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
