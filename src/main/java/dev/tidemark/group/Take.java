package dev.tidemark.group;

import dev.tidemark.event.id.Position;
import java.util.List;

/**
 * A consumer's request for events.
 *
 * @param max the maximum number of events. With 0, nothing is taken, and the response comes once there is something to
 *     take
 * @param bytesMax the response ends with the event that reaches this many bytes of JSON
 * @param waitMs longest wait for the first event; 0 to respond as soon as the stream's end is known
 * @param ack events to acknowledge first
 * @param ticket a random number other than 0 that identifies this take. A second take with the same ticket withdraws
 *     the first
 * @param waitsOn true to keep waiting for {@code waitMs} even if the group is done with a finished stream, for a client
 *     whose protocol can't report that
 * @param gapsAlone true if a response must have either events or gaps, for a client whose protocol reports a gap as an
 *     error. An owner of release 0.7.0 ignores that
 */
public record Take(
        String consumer,
        int max,
        long bytesMax,
        long waitMs,
        List<Position> ack,
        Mode mode,
        long ticket,
        boolean waitsOn,
        boolean gapsAlone) {

    /** The way in which a consumer works. */
    public enum Mode {
        PLAIN,
        /**
         * The consumer prefetches events. An event that must be delivered alone comes only when the consumer holds no
         * other, and no other comes while it holds that one.
         */
        AHEAD,
        /** The events count as acknowledged at once. */
        NO_ACK
    }

    public Take(String consumer, int max, long bytesMax, long waitMs, List<Position> ack, Mode mode, long ticket) {
        this(consumer, max, bytesMax, waitMs, ack, mode, ticket, false, false);
    }

    /** @throws dev.tidemark.event.id.Problem bad request naming the parameter */
    public Take {
        GroupLimits.checkName("consumer", consumer);
        GroupLimits.checkRange("max", max, 0, GroupLimits.EVENTS_MAX, "");
        GroupLimits.checkRange("wait", waitMs, 0, GroupLimits.WAIT_MS_MAX, " ms");
        GroupLimits.checkIds("ack", ack.size());
        ack = List.copyOf(ack);
    }

    /** Returns this take without its acknowledgements, for use after they were applied. */
    public Take withoutAck() {
        return ack.isEmpty()
                ? this
                : new Take(consumer, max, bytesMax, waitMs, List.of(), mode, ticket, waitsOn, gapsAlone);
    }
}
