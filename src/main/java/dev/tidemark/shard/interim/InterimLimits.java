package dev.tidemark.shard.interim;

import dev.tidemark.event.Event;
import dev.tidemark.event.id.OrdinalSet;
import dev.tidemark.event.id.Problem;
import dev.tidemark.event.id.StreamName;

/** The limit of an interim owner: it refuses each request that may need an event which only the tier has. */
public final class InterimLimits {
    private InterimLimits() {}

    /** The response to a request that needs the archive. */
    public static Problem needsTier(StreamName stream) {
        return new Problem(
                Problem.Kind.UNAVAILABLE,
                "the shard of stream '" + stream
                        + "' has a new owner, which hasn't got the archive from object storage yet; try again soon");
    }

    /**
     * True if no event is missing between an ordinal and a later event. Void ordinals, which the later event lists,
     * aren't missing: event 8 follows the ordinal 5 if it lists 6 and 7.
     */
    static boolean follows(long ordinal, Event next) {
        OrdinalSet known = OrdinalSet.through(ordinal);
        known.addAll(next.voided());
        return known.through() + 1 >= next.ordinal();
    }
}
