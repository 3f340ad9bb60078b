package dev.tidemark.group;

import dev.tidemark.event.id.Position;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A consumer's request for events that are pending. Dead events can't be claimed. In a group with {@code max_deliveries}, a claim that
 * counts gives events alone, and makes dead letters, as a take does.
 *
 * @param ids for {@link Kind#LISTED} and {@link Kind#FORCED}
 * @param from for the other kinds: the first id to look at
 * @param max for the other kinds: most events
 * @param bytesMax the answer ends with the event that reaches this many bytes of JSON; later ones aren't claimed
 * @param idleMsMin leaves out events that were given less long ago
 * @param counts true if the claim counts as a delivery
 * @param deliveries the count that the events get instead; null for none
 * @param givenMs the time of delivery that the events get, Unix milliseconds; null, or a later one, for now
 * @param position raises the group's position to this; null for none
 * @param dropsBlanks true to report pending blanks as gone, idle or not. They count as acknowledged, but stay pending with {@link Kind#OWN}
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
        @Nullable Position position,
        boolean dropsBlanks) {

    /** A claim that hands out blanks like other events. */
    public Claim(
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
        this(kind, consumer, ids, from, max, bytesMax, idleMsMin, counts, deliveries, givenMs, position, false);
    }

    /** The events that are claimed. */
    public enum Kind {
        /** Those of the list that are pending. */
        LISTED,
        /** All of the list that the stream has. */
        FORCED,
        /** Those of any consumer. Ten times {@code max} pending events are looked at. */
        ANY,
        /** The consumer's own. Events that are gone stay pending. */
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
