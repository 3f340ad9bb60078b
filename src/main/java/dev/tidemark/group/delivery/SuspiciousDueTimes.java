package dev.tidemark.group.delivery;

import dev.tidemark.event.id.Position;
import dev.tidemark.group.Warnings;

/** Warns of due times that are valid, but probably a duration or a date without separators. Not stored. One event loop. */
final class SuspiciousDueTimes {
    private static final long YEAR_MS = 365 * 86_400_000L;
    private static final int YEARS_BEFORE = 2;
    private static final int YEARS_AFTER = 20;

    /** The last job that was due years before its event. Such a job runs at once, so nothing else remembers it. */
    private Position early = Position.ZERO;

    private long earlyYears;
    private long untilMs = Long.MIN_VALUE;

    /** Checks the due time of an event that the group passes. */
    void check(JournaledGroups journaled, Position id, long dueMs) {
        long years = (eventMs(journaled, id) - dueMs) / YEAR_MS;
        if (dueMs > 0 && years >= YEARS_BEFORE) {
            early = id;
            earlyYears = years;
            untilMs = journaled.ports.nowMs() + Warnings.LOSS_MS;
        }
    }

    private static long eventMs(JournaledGroups journaled, Position id) {
        return id.hasTime() ? id.ms() : journaled.ports.clock().wallMs();
    }

    /** @param nowMs monotonic */
    boolean isWarning(long nowMs) {
        return nowMs < untilMs;
    }

    /**
     * Returns the warning; empty if no time is suspicious. The text quotes no payload, because that may be erased
     * later.
     */
    String warning(JournaledGroups journaled, Group group) {
        TrackedEvent last = group.settings.dueAt() == null || group.scheduled.isEmpty() ? null : group.scheduled.last();
        long lateYears = last == null ? 0 : (last.dueMs - eventMs(journaled, last.id)) / YEAR_MS;
        String odd = BlockageWarnings.join(
                isWarning(journaled.ports.nowMs())
                        ? "a job was due years before its event, and so at once; " + text(journaled, early) + " by "
                                + earlyYears + " years"
                        : "",
                last != null && lateYears >= YEARS_AFTER
                        ? "a job is due decades after its event; " + text(journaled, last.id) + " waits " + lateYears
                                + " years"
                        : "");
        return odd.isEmpty() ? "" : odd + "; a number at due_at is a Unix time, not a duration or a date";
    }

    private static String text(JournaledGroups journaled, Position id) {
        return journaled.source.id().generation().idText(id);
    }
}
