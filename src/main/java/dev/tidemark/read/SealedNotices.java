package dev.tidemark.read;

import dev.tidemark.event.chunk.Slice;
import dev.tidemark.event.id.Position;
import java.util.List;

/**
 * Decides when to send a subscriber a {@code sealed} notice, which reports that provisional events up to the frontier
 * are final now. Each instance belongs to one subscription.
 */
public final class SealedNotices {
    /** Minimum distance between the frontiers of two notices, as long as some delivered events stay provisional. */
    private static final long STEP_MS = 250;

    /** The highest event that was provisional when it was delivered. */
    private Position provisionalMax = Position.ZERO;
    /** The highest frontier that the subscriber knows. */
    private Position sealedThrough = Position.ZERO;

    /** The highest id among the provisional events; {@link Position#ZERO} if there are none. */
    public static Position highestProvisional(List<Slice> events) {
        Position highest = Position.ZERO;
        for (Slice slice : events) {
            for (int i = slice.from(); i < slice.to(); i++) {
                if (slice.chunk().provisional(i)) {
                    highest = Position.max(highest, slice.chunk().position(i));
                }
            }
        }
        return highest;
    }

    /** Records that provisional events up to this id were delivered. */
    public void delivered(Position provisional) {
        provisionalMax = Position.max(provisionalMax, provisional);
    }

    /** Records a frontier that the subscriber knows without a notice. */
    public void knows(Position frontier) {
        sealedThrough = Position.max(sealedThrough, frontier);
    }

    /**
     * Returns true if the subscriber should get a notice of this frontier now, and then records the notice as sent. All
     * events at or below the frontier must have been delivered.
     */
    public boolean takeNoticeIfDue(Position frontier) {
        // A notice is useful only if the subscriber has events that it still takes for provisional, and the frontier
        // has moved. Send it at once if it makes all of them final. Otherwise send one only for every STEP_MS.
        boolean all = frontier.compareTo(provisionalMax) >= 0;
        boolean enough = all || frontier.ms() - sealedThrough.ms() >= STEP_MS;
        boolean tell = provisionalMax.isAfter(sealedThrough) && frontier.isAfter(sealedThrough) && enough;
        if (tell) {
            sealedThrough = frontier;
        }
        return tell;
    }
}
