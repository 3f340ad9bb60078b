package dev.tidemark.group;

/**
 * A group's counts of events since its creation. A client may move the group's position. Events that a move forward
 * skips aren't counted, and those that a move back repeats count again.
 *
 * @param passed all events that the position has passed, including pending and dead ones
 * @param acknowledged acknowledged events, and the pending events of removed consumers
 * @param filtered events that didn't match the filter
 * @param missed events that were gone. A gap of unknown size counts as one event
 */
public record Tally(long passed, long acknowledged, long filtered, long missed) {

    public static final Tally NONE = new Tally(0, 0, 0, 0);

    public Tally plus(long morePassed, long moreAcknowledged, long moreFiltered, long moreMissed) {
        return new Tally(
                passed + morePassed, acknowledged + moreAcknowledged, filtered + moreFiltered, missed + moreMissed);
    }
}
