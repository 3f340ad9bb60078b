package dev.tidemark.group.delivery;

import dev.tidemark.event.settings.Units;
import dev.tidemark.group.GroupLimits;

/** Tells why waiting events hold up a group, and which setting helps. */
final class Blockage {
    /** Fewer events without a key are no sign of a mistyped path. */
    private static final int KEYLESS_MIN = 10;

    private Blockage() {}

    /**
     * The reason in words; empty if there is none.
     *
     * @param hasMore true if the stream has events above the group's position
     */
    static String of(Ledger ledger, Group group, boolean hasMore) {
        String queue = longQueue(ledger, group);
        String limit = queue.isEmpty() && hasMore ? delays(ledger, group) : queue;
        if (group.hasSeenKey || group.keyless < KEYLESS_MIN) {
            return limit;
        }
        String lack = group.keys == null
                ? "no time at the path of due_at, so they are due at once;"
                : "no key at the path of order_key, so they go one at a time;";
        return "the last " + group.keyless + " events have " + lack + " if the path is wrong, create another group"
                + (limit.isEmpty() ? "" : "; " + limit);
    }

    private static String longQueue(Ledger ledger, Group group) {
        KeyQueues keys = group.keys;
        if (keys == null || keys.waiting() == 0 || group.roomToPass() > 0 || group.roomForKeys() <= 0) {
            return "";
        }
        KeyQueues.Backlog longest = keys.longest();
        if (longest.events() < 2) {
            return "";
        }
        String limit = "max_waiting";
        String advice = "raise max_waiting";
        if (group.settings.waitingMax() == 0) {
            limit = "max_pending";
            advice = "raise max_pending, or set max_waiting";
        } else if (group.isServerCrowded()) {
            limit = "three quarters of the server's room for " + GroupLimits.PROCESS_KEPT_MAX
                    + " pending and dead events, above which max_waiting doesn't count";
            advice = "raise max_pending";
        }
        return "no new keys are delivered, because waiting events fill " + limit + "; the longest queue has "
                + longest.events() + " events, and begins with "
                + ledger.source.id().generation().idText(longest.first())
                + "; acknowledge or reject that event, or " + advice;
    }

    private static String delays(Ledger ledger, Group group) {
        if (!group.scheduled.isEmpty() && group.roomToSchedule() == 0) {
            return "no new events are delivered, because the server has used three quarters of its room for "
                    + GroupLimits.PROCESS_KEPT_MAX
                    + " pending and dead events, so scheduled ones count for max_pending; raise max_pending, or use delay";
        }
        int max = group.settings.pendingMax();
        boolean isFull = group.keys == null ? group.roomToWake() == 0 : group.roomToPass() == 0;
        if (!isFull || group.settings.ordered() || 2 * group.delayed.size() < max) {
            return "";
        }
        long seconds = Math.max(1, (group.delayed.first().atMs - ledger.ports.nowMs() + 999) / 1_000);
        return "no new events are delivered, because max_pending is full, with " + group.delayed.size()
                + " delayed; the next is due in " + Units.formatDuration(seconds * 1_000)
                + "; raise max_pending, or schedule jobs with due_at or delay";
    }
}
