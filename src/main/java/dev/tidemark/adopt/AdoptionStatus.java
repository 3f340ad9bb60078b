package dev.tidemark.adopt;

import dev.tidemark.event.id.Position;
import java.util.Locale;

/**
 * The state of an adopted stream, as people see it. Immutable; any thread.
 *
 * @param state the current activity on the key
 * @param behind number of entries that Redis has and that weren't read yet; -1 if unknown, because Redis can't be queried; {@link #UNPOLLED} before the first
 *     poll of this process
 * @param marginMs time that a server may be down before the producers' own trimming removes unread entries; {@link Long#MAX_VALUE} if nobody trims
 * @param trimmedBefore number of entries that were trimmed before the adoption; -1 if this process didn't see the beginning, or Redis doesn't count
 * @param lost number of entries that were lost since the start of the process; a loss of unknown number counts as one
 * @param length number of entries in Redis at the last full poll
 * @param blockingGroup the consumer group that keeps a trim from going further; empty if there is none
 * @param blockedSinceMs time since which that is so, Unix milliseconds; 0 if it isn't
 * @param tooLarge the first entry that is too large for the archive, and that holds the trim until it is released; {@link Position#ZERO} if there is none
 * @param trimTrouble the reason why the key can't be trimmed; empty if it can
 * @param trouble the last error, or a reason for the state; empty if all is well
 */
public record AdoptionStatus(
        State state,
        long behind,
        long marginMs,
        long trimmedBefore,
        long lost,
        long length,
        String blockingGroup,
        long blockedSinceMs,
        Position tooLarge,
        String trimTrouble,
        String trouble) {
    /** The value of {@code behind} before the first poll. The stream may lack entries then that readers had before a kill. */
    public static final long UNPOLLED = -2;

    /** The {@code trouble} of a stream that is paused only until its archive has caught up. */
    static final String ARCHIVE_IS_BEHIND = "the archive has to catch up first";

    /** The beginning of the {@code trouble} of a stream whose source responds, but doesn't have the key. */
    static final String NO_KEY = "there is no stream ";

    /** The status of a stream that wasn't polled yet. */
    public static final AdoptionStatus NONE = unseen(State.CATCHING_UP, "");
    /** The status of a stream whose source isn't configured any more. */
    public static final AdoptionStatus NO_SOURCE = unseen(
            State.AWAY, "nothing is archived: the server was started without its source (--source, or adopt.sources)");

    private static AdoptionStatus unseen(State state, String trouble) {
        return new AdoptionStatus(state, UNPOLLED, Long.MAX_VALUE, -1, 0, 0, "", 0, Position.ZERO, "", trouble);
    }

    /** True if the last poll has found no stream under the key. */
    public boolean isKeyGone() {
        return state == State.AWAY && trouble.startsWith(NO_KEY);
    }

    /** The fault that an operator has to repair; empty if there is none. */
    public String needsRepair() {
        boolean isStuck = state == State.PAUSED && !trouble.equals(ARCHIVE_IS_BEHIND);
        return isStuck || equals(NO_SOURCE) ? trouble : trimTrouble;
    }

    /** States of an adopted stream. */
    public enum State {
        /** A backlog of entries is being read. */
        CATCHING_UP,
        /** Redis reports each change. */
        LIVE,
        /** Redis doesn't report changes, so the key is polled periodically. */
        TIMED,
        /** There is no such stream in Redis, or Redis can't be reached. */
        AWAY,
        /** Nothing is read until the archive has caught up, or until an operator has repaired the fault that {@code trouble} names. */
        PAUSED;

        public String text() {
            return name().toLowerCase(Locale.ROOT);
        }
    }
}
