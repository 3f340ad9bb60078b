package dev.tidemark.group;

import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.Problem;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A request to apply an action, the <i>verb</i>, to pending or dead events.
 *
 * @param consumer may be empty unless the verb is only for the holder
 * @param ids null stands for all dead events, and is allowed only with {@link Verb#RETRY}
 * @param delayMs the delay of a release or a postponement. With null, a release gets a delay that grows with each
 *     delivery. With 0, a retry also ends delays
 * @param reason the reason for a rejection, or the failure that caused a release; may be empty
 * @param untried for a release: true if no handler has received the events, so that their delivery doesn't count
 * @param rest for a release: the treatment of the consumer's other events
 */
public record Settle(
        Verb verb,
        String consumer,
        @Nullable List<Position> ids,
        @Nullable Long delayMs,
        String reason,
        boolean untried,
        Rest rest) {

    /** Says what a release does with the other events that the consumer holds. */
    public enum Rest {
        /** The consumer keeps them. */
        STAYS,
        /** They are due at once, and their delivery doesn't count. */
        UNTRIED,
        /** Like {@link #UNTRIED}, and the consumer's waiting takes end. */
        LEAVES,
        /** Like {@link #LEAVES}, and the group forgets the consumer's name. */
        LEAVES_FOR_GOOD;

        public boolean leaves() {
            return this == LEAVES || this == LEAVES_FOR_GOOD;
        }
    }

    public enum Verb {
        /** Forgets pending or dead events, whoever holds them. */
        ACK,
        /** Makes events due after a delay. Holder only. */
        RELEASE,
        /** Restarts {@code ack_wait}. Holder only. */
        EXTEND,
        /** Makes events dead. Holder only. */
        REJECT,
        /** Makes dead events due, with a delivery count of 0. */
        RETRY,
        /**
         * Schedules events for the end of a delay. Their delivery doesn't count, and they keep their position in the
         * order of their key or group. Holder only.
         */
        POSTPONE;

        public long delayMsMax() {
            return this == POSTPONE ? GroupLimits.GROUP_DELAY_MS_MAX : GroupLimits.DELAY_MS_MAX;
        }
    }

    /** @throws Problem bad request naming the parameter */
    public Settle {
        if (!consumer.isEmpty() || (verb != Verb.ACK && verb != Verb.RETRY)) {
            GroupLimits.checkName("consumer", consumer);
        }
        if (ids != null) {
            GroupLimits.checkIds("ids", ids.size());
            ids = List.copyOf(ids);
        } else if (verb != Verb.RETRY) {
            throw Problem.badParameter("ids", "ids is missing; only a retry may leave it out");
        }
        if (delayMs != null) {
            GroupLimits.checkRange("delay", delayMs, 0, verb.delayMsMax(), " ms");
        } else if (verb == Verb.POSTPONE) {
            throw Problem.badParameter("delay", "delay is missing: the time until the events are due, such as 30m");
        }
        if (!GroupLimits.isPlain(reason)) {
            throw Problem.badParameter(
                    "reason",
                    "reason may have at most " + GroupLimits.NAME_BYTES_MAX
                            + " bytes of UTF-8, without control characters");
        }
    }

    public Settle(Verb verb, String consumer, @Nullable List<Position> ids, @Nullable Long delayMs, String reason) {
        this(verb, consumer, ids, delayMs, reason, false, Rest.STAYS);
    }

    public boolean endsDelays() {
        return verb == Verb.RETRY && Long.valueOf(0).equals(delayMs);
    }

    /** Creates a release of events that no handler has received. */
    public static Settle untried(String consumer, List<Position> ids, Rest rest) {
        return new Settle(Verb.RELEASE, consumer, ids, 0L, "", true, rest);
    }

    public static Settle of(Verb verb, String consumer, @Nullable List<Position> ids) {
        return new Settle(verb, consumer, ids, null, "");
    }
}
