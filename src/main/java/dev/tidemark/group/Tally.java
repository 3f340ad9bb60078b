package dev.tidemark.group;

/**
 * The events that a group is done with, since its creation. Events that a move skips aren't counted, and those that it repeats count again.
 *
 * @param passed all events that the position has passed, pending and dead ones too
 * @param acknowledged those of a removed consumer count too
 * @param filtered those that didn't match
 * @param missed those that were gone. A gap of unknown size counts as one event
 */
public record Tally(long passed, long acknowledged, long filtered, long missed) {

    public static final Tally NONE = new Tally(0, 0, 0, 0);

    public Tally plus(long morePassed, long moreAcknowledged, long moreFiltered, long moreMissed) {
        return new Tally(
                passed + morePassed, acknowledged + moreAcknowledged, filtered + moreFiltered, missed + moreMissed);
    }
}
