package dev.tidemark.adopt;

import dev.tidemark.adopt.AdoptionStatus.State;
import dev.tidemark.event.id.Position;

/**
 * Figures of an adopted stream. They belong to the event loop of the source, but {@link #shown}, which any thread may read.
 * {@link AdoptionStatus} describes them.
 */
final class AdoptionFigures {
    final Margin margin = new Margin();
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
        show();
    }

    /** Notes that Redis can't be asked. */
    void cantTell(State now, String reason) {
        behind = Math.min(behind, -1);
        is(now, reason);
    }

    /** Counts entries that are lost. */
    void lost(long entries) {
        lost += entries;
    }

    /** Notes the reason why the key can't be trimmed; empty if it can. */
    void trimFails(String reason) {
        if (!trimTrouble.equals(reason)) {
            trimTrouble = reason;
            show();
        }
    }

    /** Notes that everything in the key was read. */
    void atEnd(long first, long nowNs) {
        behind = 0;
        // Our own trims wait for us.
        margin.seen(nowNs, first - trimmedByUs, length);
    }

    /** Notes that we have trimmed the key. */
    void trimmed(long entries) {
        trimmedByUs += entries;
        length -= entries;
        show();
    }

    /** Notes the consumer group that keeps a trim from going further; empty if there is none. */
    void blockedBy(String group, long nowMs) {
        if (!blockingGroup.equals(group)) {
            blockingGroup = group;
            blockedSinceMs = group.isEmpty() ? 0 : nowMs;
            show();
        }
    }

    void show() {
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
