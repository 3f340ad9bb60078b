package dev.tidemark.retention;

import dev.tidemark.event.settings.Units;
import dev.tidemark.stream.LiveStream;
import dev.tidemark.stream.SafeMark;

/**
 * The rules for events that the tier has, or must have before they are removed elsewhere.
 *
 * @param trimmable nothing above this mark is trimmed from live logs
 * @param prunable no archive file with an event above this mark is removed, whatever the limits of its stream say
 * @param leavable archive files may leave the local disk up to this mark
 * @param localMaxAgeMs age of a file's newest event at which the file leaves; {@link Units#NONE} if all files stay
 */
public record TierRules(SafeMark trimmable, SafeMark prunable, SafeMark leavable, long localMaxAgeMs) {
    /** For a server without a tier. */
    public static final TierRules NONE =
            new TierRules(SafeMark.NOT_NEEDED, SafeMark.NOT_NEEDED, SafeMark.NOT_NEEDED, Units.NONE);

    /**
     * The age that counts for a stream. Files of adopted streams stay: the ids of their events needn't be times, and their past can get another
     * name, under which the tier has no copy yet.
     */
    long localMaxAgeMs(LiveStream stream) {
        return stream.id().generation().isAdopted() ? Units.NONE : localMaxAgeMs;
    }
}
