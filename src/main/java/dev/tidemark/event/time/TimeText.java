package dev.tidemark.event.time;

import dev.tidemark.event.id.Problem;
import java.math.BigDecimal;
import java.math.RoundingMode;
import java.time.DateTimeException;
import java.time.Instant;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.time.ZonedDateTime;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Reads a point in time, in the years 0001 to 9999: a {@link WrittenTime} or a Unix time. All results are Unix milliseconds.
 *
 * <p>A Unix time of ten digits is in seconds, from 2001 to 2286. Any other is in milliseconds. Ten digits of milliseconds would be a day
 * between January and April 1970, which is written in RFC 3339.
 *
 * <p>All methods throw a {@link Problem} that names the cause: {@link Problem.Kind#BAD_REQUEST} if the text isn't a time,
 * {@link Problem.Kind#TIME_REFUSED} if the time is out of range.
 */
public final class TimeText {
    /** {@code 0001-01-01T00:00:00Z} in Unix milliseconds. */
    public static final long FIRST_MS = -62_135_596_800_000L;
    /** {@code 9999-12-31T23:59:59.999Z} in Unix milliseconds. */
    public static final long LAST_MS = 253_402_300_799_999L;

    // Digits of a Unix time from 2001 to 2286, by unit.
    private static final int SECONDS_DIGITS = 10;
    private static final int MS_DIGITS = 13;
    private static final int MICROS_DIGITS = 16;
    private static final int NANOS_DIGITS = 19;

    private static final Pattern WHOLE = Pattern.compile("-?\\d{1,400}");
    private static final Pattern DECIMAL = Pattern.compile("\\d{1,30}(\\.\\d{1,30})?([eE][+-]?\\d\\d?)?");
    private static final Pattern DAY_OR_MONTH_FIRST =
            Pattern.compile("\\d\\d?[./-]\\d\\d?[./-]\\d\\d(\\d\\d)?(\\D.*)?");
    private static final Pattern ZONE_NAME = Pattern.compile(":\\d\\d(?:[.,]\\d+)? ?([A-Z]{3,5}|[A-Z]\\w+/\\w+)\\b");
    private static final ZonedDateTime IN_UTC = Instant.EPOCH.atZone(ZoneOffset.UTC);

    private TimeText() {}

    /** Reads a time that says everything itself: date, time of day and zone. */
    public static long parse(String text) {
        return parse(text, null, Long.MIN_VALUE);
    }

    /** Reads the time that a writer claims for an event: like {@link #parse(String)}, but no doubtful number. */
    public static long parseClaimed(String text) {
        long ms = parse(text);
        PlausibleTimes.ANY.check(text);
        return ms;
    }

    /**
     * Reads one of a series of rising times.
     *
     * @param zone for a time without one, and for a date alone, which is its midnight; null refuses both
     * @param previousMs decides in the hour that a zone has twice
     */
    public static long parse(String text, @Nullable ZoneId zone, long previousMs) {
        String trimmed = text.strip();
        Long unix = unixOrNull(trimmed, RoundingMode.FLOOR);
        if (unix != null) {
            return unix;
        }
        WrittenTime written = written(text);
        if (zone == null && written.dayMs() == null) {
            throw notATime(trimmed, "it has no time of day; write " + written.date() + "T00:00:00Z");
        }
        if (zone == null && written.offsetSeconds() == null) {
            throw noZone(trimmed);
        }
        return checked(written.toMs(zone == null ? IN_UTC : Instant.EPOCH.atZone(zone), previousMs), trimmed);
    }

    /**
     * Reads the bound of a range. A date alone is its midnight in UTC. The result is rounded up, so that {@code at >= bound} and {@code at <
     * bound} stay the same for events, whose times are whole milliseconds.
     */
    public static long parseBound(String text) {
        String trimmed = text.strip();
        Long unix = unixOrNull(trimmed, RoundingMode.CEILING);
        if (unix != null) {
            return unix;
        }
        WrittenTime written = written(trimmed);
        if (written.dayMs() != null && written.offsetSeconds() == null) {
            throw noZone(trimmed);
        }
        return checked(written.toMs(IN_UTC), trimmed) + (written.belowMs() ? 1 : 0);
    }

    /** Null if the text isn't a number. */
    static @Nullable Long unixOrNull(String text, RoundingMode rounding) {
        boolean whole = WHOLE.matcher(text).matches();
        if (!whole && !DECIMAL.matcher(text).matches()) {
            return null;
        }
        BigDecimal number = new BigDecimal(text);
        int digits = number.precision() - number.scale();
        boolean seconds = digits == SECONDS_DIGITS && (!whole || text.length() == digits);
        if (!whole && !seconds && digits < MS_DIGITS) {
            throw notATime(text, "a Unix time with a fraction has ten digits of seconds, or 13 of milliseconds");
        }
        BigDecimal ms = (seconds ? number.movePointRight(3) : number).setScale(0, rounding);
        if (digits >= MICROS_DIGITS) {
            throw outOfRange(text, likelyUnit(number, digits));
        }
        return checked(ms.longValue(), text);
    }

    private static String likelyUnit(BigDecimal number, int digits) {
        if (digits != MICROS_DIGITS && digits != NANOS_DIGITS) {
            return "";
        }
        return "; it looks like " + (digits == MICROS_DIGITS ? "microseconds" : "nanoseconds")
                + ", so send it as milliseconds: "
                + number.movePointLeft(digits - MS_DIGITS).longValue();
    }

    private static WrittenTime written(String text) {
        WrittenTime written;
        try {
            written = WrittenTime.parseOrNull(text.strip());
        } catch (DateTimeException e) {
            throw notATime(text, "there is no such day, time of day or offset").causedBy(e);
        }
        if (written == null) {
            throw notATime(text, cause(text));
        }
        if (written.date() == null) {
            throw notATime(text, "it has no date");
        }
        return written;
    }

    private static String cause(String text) {
        String start = Problem.quote(text);
        if (DAY_OR_MONTH_FIRST.matcher(start).matches()) {
            return "day and month could be taken for each other; put the year first";
        }
        Matcher zone = ZONE_NAME.matcher(start);
        return zone.find() && !List.of("UTC", "GMT").contains(zone.group(1))
                ? "the zone " + zone.group(1) + " isn't an offset; write Z, or one such as +01:00"
                : "";
    }

    private static long checked(long ms, String text) {
        if (ms < FIRST_MS || ms > LAST_MS) {
            throw outOfRange(text, "");
        }
        return ms;
    }

    private static Problem outOfRange(String text, String advice) {
        String first = "0001-01-01T00:00:00Z";
        String last = "9999-12-31T23:59:59.999Z";
        return new Problem(
                        Problem.Kind.TIME_REFUSED,
                        "time " + Problem.quote(text) + " is out of range" + advice + "; accepted is " + first + " to "
                                + last + " (Unix milliseconds " + FIRST_MS + " to " + LAST_MS + ")")
                .with("accepted", List.of(first, last));
    }

    private static Problem noZone(String text) {
        return notATime(text, "the zone is missing; add Z for UTC, or an offset such as +01:00");
    }

    private static Problem notATime(String text, String cause) {
        return Problem.badRequest(
                "'" + Problem.quote(text) + "' isn't a time" + (cause.isEmpty() ? "" : ": " + cause)
                        + "; allowed is RFC 3339, such as 2018-01-31T02:18:21.235Z, or a Unix time in seconds (ten digits) or milliseconds");
    }
}
