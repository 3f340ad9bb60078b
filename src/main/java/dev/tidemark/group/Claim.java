package dev.tidemark.group;

import dev.tidemark.event.id.Position;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A consumer's request to take over pending events, like Redis's {@code XCLAIM} and {@code XAUTOCLAIM}. Dead events
 * can't be claimed. In a group with {@code max_deliveries}, a claim that counts as a delivery follows the rules of a
 * take: it delivers a repeatedly failed event alone, and makes a dead letter of one that has used up its deliveries.
 * Pending events that are erased are reported as gone, idle or not. They count as acknowledged, but stay pending with
 * {@link Kind#OWN}.
 *
 * @param ids for {@link Kind#LISTED} and {@link Kind#FORCED}
 * @param from for the other kinds: the first id to check
 * @param max for the other kinds: the maximum number of events
 * @param bytesMax the response ends with the event that reaches this many bytes of JSON; later ones aren't claimed
 * @param idleMsMin leaves out events that were delivered more recently
 * @param counts true if the claim counts as a delivery
 * @param deliveries a delivery count to set instead; null for none
 * @param givenMs the delivery time to record, Unix milliseconds; null or a future time stands for now
 * @param position raises the group's position to this; null for none
 */
public record Claim(
        Kind kind,
        String consumer,
        List<Position> ids,
        Position from,
        int max,
        long bytesMax,
        long idleMsMin,
        boolean counts,
        @Nullable Long deliveries,
        @Nullable Long givenMs,
        @Nullable Position position) {

    /** Selects the events that are claimed. */
    public enum Kind {
        /** The listed events that are pending. */
        LISTED,
        /** All listed events that the stream has, pending or not. */
        FORCED,
        /** Pending events of any consumer. At most ten times {@code max} are checked. */
        ANY,
        /** The consumer's own pending events. Those that the stream has lost stay pending. */
        OWN
    }

    /** @throws dev.tidemark.event.id.Problem bad request naming the parameter */
    public Claim {
        GroupLimits.checkName("consumer", consumer);
        GroupLimits.checkIds("ids", ids.size());
        GroupLimits.checkRange("max", max, 0, GroupLimits.EVENTS_MAX, "");
        ids = List.copyOf(ids);
    }
}
