package dev.tidemark.read;

import dev.tidemark.event.chunk.Slice;
import dev.tidemark.event.id.Position;
import java.util.List;

/** Decides when a subscriber that was given provisional events is told the frontier. Owned by its subscription. */
public final class SealedNotices {
    /** Smallest step of the frontier that a subscriber is told of while some of its events are provisional. */
    private static final long STEP_MS = 250;

    /** The highest event that was provisional when it was given. */
    private Position provisionalMax = Position.ZERO;
    /** The frontier that the subscriber knows of. */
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

    /** Notes that provisional events up to this id were given. */
    public void given(Position provisional) {
        provisionalMax = Position.max(provisionalMax, provisional);
    }

    /** Notes a frontier that the subscriber knows without being told. */
    public void knows(Position frontier) {
        sealedThrough = Position.max(sealedThrough, frontier);
    }

    /**
     * True if the subscriber should be told the frontier now. Everything at or below the frontier must have been given. Counts the frontier
     * as told.
     */
    public boolean seals(Position frontier) {
        boolean all = frontier.compareTo(provisionalMax) >= 0;
        boolean enough = all || frontier.ms() - sealedThrough.ms() >= STEP_MS;
        boolean tell = provisionalMax.isAfter(sealedThrough) && frontier.isAfter(sealedThrough) && enough;
        if (tell) {
            sealedThrough = frontier;
        }
        return tell;
    }
}
