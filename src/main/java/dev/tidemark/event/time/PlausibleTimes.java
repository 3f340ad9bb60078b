package dev.tidemark.event.time;

import dev.tidemark.event.id.Problem;
import java.math.RoundingMode;
import java.time.Instant;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The moments that a bare number may stand for. Any other number is <i>doubtful</i>: it is more likely a date without
 * separators, a duration or a count than a Unix time. A written date is never doubtful.
 *
 * <p>{@link #doubt} is the only place that decides this, for all routes and commands.
 */
public final class PlausibleTimes {
    /** The first Unix time with ten digits of seconds, or 13 of milliseconds. It lies in 2001. */
    private static final long FIRST_MS = 1_000_000_000_000L;

    /** The last such time. It lies in 2286. */
    private static final long LAST_MS = 9_999_999_999_999L;

    /** Programs write numbers below this for "since always", such as {@code from=0}. */
    private static final long ALWAYS_MS = 1_000;

    /** Programs write numbers from this on for "for ever". They have more digits than a date with seconds. */
    private static final long FOR_EVER_MS = 100_000_000_000_000L;

    private static final long YEAR_MS = 366L * 86_400_000;

    /** Ten digits that spell a date: 2026013112 with an hour, or 2601311200 with a short year and minutes. */
    private static final Pattern DATE_DIGITS = Pattern.compile("20[2-9]\\d(0[1-9]|1[0-2])[0-3]\\d[0-2]\\d"
            + "|(2[4-9]|3\\d)(0[1-9]|1[0-2])(0[1-9]|[12]\\d|3[01])([01]\\d|2[0-3])[0-5]\\d");

    /** For a time that removes nothing, such as the bound of a read. Needs no clock. */
    public static final PlausibleTimes ANY = new PlausibleTimes(FIRST_MS, LAST_MS, true, true);

    private final long firstMs;
    private final long lastMs;
    private final boolean takesAlways;
    private final boolean takesForEver;

    private PlausibleTimes(long firstMs, long lastMs, boolean takesAlways, boolean takesForEver) {
        this.firstMs = firstMs;
        this.lastMs = lastMs;
        this.takesAlways = takesAlways;
        this.takesForEver = takesForEver;
    }

    /** For a time before which events are erased or skipped. A number over a year ahead is doubtful. */
    public static PlausibleTimes ofCutoff(long nowMs) {
        return new PlausibleTimes(FIRST_MS, nowMs + YEAR_MS, false, false);
    }

    /** For a time at which something happens, such as an expiry. A number over a year ago is doubtful. */
    public static PlausibleTimes ofDeadline(long nowMs) {
        return new PlausibleTimes(Math.max(FIRST_MS, nowMs - YEAR_MS), LAST_MS, false, true);
    }

    /** Explains why a text is a doubtful number. Returns null for a plausible number, and for any text that isn't a number. */
    public @Nullable String doubt(String text) {
        String number = text.strip();
        Long ms;
        try {
            ms = TimeText.unixOrNull(number, RoundingMode.FLOOR);
        } catch (Problem noTime) {
            return noTime.detail() + ".";
        }
        if (ms == null || (includes(ms) && !DATE_DIGITS.matcher(number).matches())) {
            return null;
        }
        return "'" + Problem.quote(number) + "' is read as a Unix time: " + Instant.ofEpochMilli(ms)
                + ". Write a date as 2026-01-31, and a time as 2026-01-31T12:00:00Z.";
    }

    /** @throws Problem bad request, if the text is a doubtful number */
    public void check(String text) {
        String doubt = doubt(text);
        if (doubt != null) {
            throw Problem.badRequest(doubt.substring(0, doubt.length() - 1));
        }
    }

    private boolean includes(long ms) {
        return (ms >= firstMs && ms <= lastMs)
                || (takesAlways && ms >= 0 && ms < ALWAYS_MS)
                || (takesForEver && ms >= FOR_EVER_MS);
    }
}
