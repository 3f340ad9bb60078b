package dev.tidemark.group;

import dev.tidemark.event.id.Problem;
import java.nio.charset.StandardCharsets;

/** The limits of groups. */
public final class GroupLimits {

    public static final int GROUPS_MAX = 1_000;

    /**
     * Maximum number of consumers of a group. Above this number, the group forgets the longest-idle consumer that has
     * no pending events.
     */
    public static final int CONSUMERS_MAX = 10_000;

    /** Maximum number of pending and dead events of a group. */
    public static final int TRACKED_MAX = 100_000;

    /**
     * Maximum number of pending and dead events of all groups of a process. Each takes about 250 bytes, and together
     * they may take an eighth of the heap.
     */
    public static final long PROCESS_TRACKED_MAX =
            Math.min(1_000_000, Runtime.getRuntime().maxMemory() / 2_000);

    public static final int TRACKED_BYTES = 250;
    /**
     * The last part of {@link #PROCESS_TRACKED_MAX}. A group may use it only while it has fewer than {@link
     * #TRACKED_IN_RESERVE} events, so a few large groups can't stop all others.
     */
    public static final long PROCESS_TRACKED_RESERVE = PROCESS_TRACKED_MAX / 16;

    public static final int TRACKED_IN_RESERVE = 100;
    /** Maximum number of events or ids of one call. */
    public static final int EVENTS_MAX = 10_000;

    public static final long WAIT_MS_MAX = 30_000;

    /** Longest {@code ack_wait}, and longest delay of a release. */
    public static final long DELAY_MS_MAX = 7 * 86_400_000L;

    /** Longest {@code delay} of a group or a postponement. */
    public static final long GROUP_DELAY_MS_MAX = 366 * 86_400_000L;

    /** Maximum number of bytes of UTF-8 in the name of a group or consumer, and in the reason of a rejection. */
    public static final int NAME_BYTES_MAX = 200;

    private GroupLimits() {}

    /** Estimates the heap that a consumer takes, in bytes. */
    public static long consumerBytes(String name) {
        return 240 + 2L * name.length();
    }

    /** @throws Problem bad request naming the parameter */
    public static void checkName(String parameter, String name) {
        if (name.isEmpty() || name.equals(".") || name.equals("..") || !isPlain(name)) {
            throw Problem.badParameter(
                    parameter,
                    "not a name for a " + parameter + ": '" + Problem.quote(name) + "'; allowed are 1 to "
                            + NAME_BYTES_MAX + " bytes of UTF-8 without control characters, except '.' and '..'");
        }
    }

    /**
     * True if the text is short, and has no control or invisible characters that could disturb a page or a terminal.
     */
    static boolean isPlain(String text) {
        return text.length() <= NAME_BYTES_MAX
                && text.codePoints().noneMatch(GroupLimits::isUnseen)
                && text.getBytes(StandardCharsets.UTF_8).length <= NAME_BYTES_MAX;
    }

    private static boolean isUnseen(int c) {
        return Character.isBmpCodePoint(c)
                && (Character.isISOControl(c) || Character.isSurrogate((char) c) || Problem.isHidden((char) c));
    }

    static void checkRange(String parameter, long value, long min, long max, String unit) {
        if (value < min || value > max) {
            throw Problem.badParameter(
                    parameter, parameter + " is " + value + unit + "; allowed is " + min + " to " + max + unit);
        }
    }

    static void checkIds(String parameter, int count) {
        if (count > EVENTS_MAX) {
            throw Problem.badParameter(
                    parameter, parameter + " has " + count + " ids; allowed are at most " + EVENTS_MAX);
        }
    }
}
