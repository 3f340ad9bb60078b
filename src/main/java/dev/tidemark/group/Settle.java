package dev.tidemark.group;

import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.Problem;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A verb for some events.
 *
 * @param consumer may be empty unless the verb is only for the holder
 * @param ids null stands for all dead events, and only goes with {@link Verb#RETRY}
 * @param delayMs for a release or a postponement; null gives a release a delay that grows with each delivery. With 0, a retry also ends delays
 * @param reason for a rejection, or the failure behind a release; may be empty
 * @param untried for a release: true if no handler has got the events, so that their delivery doesn't count
 * @param rest for a release
 */
public record Settle(
        Verb verb,
        String consumer,
        @Nullable List<Position> ids,
        @Nullable Long delayMs,
        String reason,
        boolean untried,
        Rest rest) {

    /** The fate of the other events that the consumer holds. */
    public enum Rest {
        STAYS,
        /** They are due at once, and their delivery doesn't count. */
        UNTRIED,
        /** The same, and the consumer's waiting takes end. */
        LEAVES,
        /** The same, and the group forgets the consumer's name. */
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
        /** Starts {@code ack_wait} again. Holder only. */
        EXTEND,
        /** Makes events dead. Holder only. */
        REJECT,
        /** Makes dead events due, with a count of 0. */
        RETRY,
        /** Schedules events for the end of a delay. Their delivery doesn't count, and they keep their turn. Holder only. */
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

    /** A release of events that no handler has got. */
    public static Settle untried(String consumer, List<Position> ids, Rest rest) {
        return new Settle(Verb.RELEASE, consumer, ids, 0L, "", true, rest);
    }

    public static Settle of(Verb verb, String consumer, @Nullable List<Position> ids) {
        return new Settle(verb, consumer, ids, null, "");
    }
}
