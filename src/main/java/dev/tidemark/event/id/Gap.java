package dev.tidemark.event.id;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/**
 * Events that can't be delivered. They are always reported, never skipped silently.
 *
 * @param from position before the gap (exclusive)
 * @param to last position that may be missing (inclusive)
 * @param reason cause of the gap
 * @param events number of missing events; 0 if it isn't known exactly
 * @param member the member of a spread stream whose events are missing; {@link #NO_MEMBER} in other streams
 */
public record Gap(Position from, Position to, Reason reason, long events, int member) {
    public static final int NO_MEMBER = -1;

    public Gap(Position from, Position to, Reason reason, long events) {
        this(from, to, reason, events, NO_MEMBER);
    }

    /** The same gap, as one of a member. */
    public Gap of(int ofMember) {
        return new Gap(from, to, reason, events, ofMember);
    }

    /** A gap of an unknown number of events. */
    public Gap(Position from, Position to, Reason reason) {
        this(from, to, reason, 0);
    }

    /** The gap for lost ordinals, one for each event. */
    public static Gap lost(Position from, Position to, OrdinalRange ordinals) {
        return new Gap(from, to, Reason.LOST, ordinals.isCounted() ? ordinals.count() : 0);
    }

    /**
     * The part of this gap between two positions. The number of events in a part is unknown. If events are lost between two ids that leave no room for others,
     * the gap belongs to the range that continues after it.
     */
    public Optional<Gap> within(Position after, Position through) {
        if (events > 0 && from.equals(to)) {
            return after.isAfter(from) || !through.isAfter(from) ? Optional.empty() : Optional.of(this);
        }
        Position start = Position.max(from, after);
        Position end = Position.min(to, through);
        if (!end.isAfter(start)) {
            return Optional.empty();
        }
        return Optional.of(start.equals(from) && end.equals(to) ? this : new Gap(start, end, reason, 0, member));
    }

    /** True if another gap has the same reason, and lies between the ends of this one. */
    public boolean contains(Gap other) {
        return other.reason == reason && !other.from.isBefore(from) && !other.to.isAfter(to);
    }

    /** This gap joined with another one, whose events are others. */
    public Gap and(Gap other) {
        return new Gap(
                Position.min(from, other.from),
                Position.max(to, other.to),
                reason,
                events == 0 || other.events == 0 ? 0 : events + other.events);
    }

    /** The gaps in rising order. Gaps of the same reason that meet are joined. */
    public static List<Gap> joined(List<Gap> gaps) {
        List<Gap> rising = new ArrayList<>(gaps);
        rising.sort(Comparator.comparing(Gap::from));
        List<Gap> joined = new ArrayList<>();
        for (Gap gap : rising) {
            Gap before = joined.isEmpty() ? null : joined.get(joined.size() - 1);
            boolean meets = before != null && before.reason == gap.reason && !gap.from.isAfter(before.to);
            joined.add(meets ? joined.remove(joined.size() - 1).and(gap) : gap);
        }
        return joined;
    }

    /** Causes of gaps. */
    public enum Reason {
        /** Removed by the retention that the user set. */
        EXPIRED,
        /** Lost outside Tidemark's control. */
        LOST,
        /** The subscriber asked to skip. */
        SKIPPED,
        /** A file of the archive is damaged or missing. */
        DAMAGED,
        /** The stream was deleted and created again. */
        RESET;

        public String text() {
            return name().toLowerCase(java.util.Locale.ROOT);
        }
    }
}
