package dev.tidemark.adopt;

import dev.tidemark.adopt.AdoptionStatus.State;
import dev.tidemark.event.id.Position;

/**
 * The metrics of an adopted stream, which {@link AdoptionStatus} describes. They belong to the event loop of the source, except {@link #shown}, which any
 * thread may read.
 */
final class AdoptionMetrics {
    final TrimMargin margin = new TrimMargin();
    State state = State.CATCHING_UP;
    String trouble = "";
    long behind = AdoptionStatus.UNPOLLED;
    long trimmedBefore = -1;
    long length;
    private long trimmedByUs;
    /** The first entry that is too large for the archive. */
    Position tooLarge = Position.ZERO;

    private long lost;
    private String trimTrouble = "";
    private String blockingGroup = "";
    private long blockedSinceMs;

    private volatile AdoptionStatus shown = AdoptionStatus.NONE;

    void is(State now, String reason) {
        state = now;
        trouble = reason;
        publish();
    }

    /** Records that Redis can't be queried. */
    void unreachable(State now, String reason) {
        behind = Math.min(behind, -1);
        is(now, reason);
    }

    /** Counts entries that are lost. */
    void lost(long entries) {
        lost += entries;
    }

    /** Records the reason why the key can't be trimmed; empty if it can. */
    void trimFails(String reason) {
        if (!trimTrouble.equals(reason)) {
            trimTrouble = reason;
            publish();
        }
    }

    /** Records that all entries of the key were read. */
    void atEnd(long first, long nowNs) {
        behind = 0;
        // Our own trims don't count for the margin, because they never pass an unread entry.
        margin.seen(nowNs, first - trimmedByUs, length);
    }

    /** Records that we have trimmed the key. */
    void trimmed(long entries) {
        trimmedByUs += entries;
        length -= entries;
        publish();
    }

    /** Records the consumer group that blocks a trim; empty if there is none. */
    void blockedBy(String group, long nowMs) {
        if (!blockingGroup.equals(group)) {
            blockingGroup = group;
            blockedSinceMs = group.isEmpty() ? 0 : nowMs;
            publish();
        }
    }

    void publish() {
        shown = new AdoptionStatus(
                state,
                behind,
                margin.ms(),
                trimmedBefore,
                lost,
                length,
                blockingGroup,
                blockedSinceMs,
                tooLarge,
                trimTrouble,
                trouble);
    }

    AdoptionStatus shown() {
        return shown;
    }
}
