package dev.tidemark.event.time;

import java.time.DateTimeException;
import java.time.LocalDate;
import java.time.LocalTime;
import java.time.ZoneOffset;
import java.time.ZonedDateTime;
import java.util.List;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A date, a time of day or both, in one of the forms that programs write and that have only one meaning. So no form has the day and the
 * month as numbers before the year, and no zone is an abbreviation such as CST. Digits below the millisecond are cut off, and a leap second
 * is the start of the next minute.
 *
 * @param dayMs milliseconds since midnight
 * @param belowMs true if digits that were cut off aren't all zero
 * @param offsetSeconds the zone, east of UTC
 */
public record WrittenTime(
        @Nullable LocalDate date,
        @Nullable Integer dayMs,
        boolean belowMs,
        @Nullable Integer offsetSeconds) {
    private static final int LENGTH_MAX = 120;
    private static final String MONTHS = "JAN|FEB|MAR|APR|MAY|JUN|JUL|AUG|SEP|OCT|NOV|DEC";

    private static final String YEAR = "(?<year>\\d{4})";
    private static final String MONTH_NAME = "(?<month>" + MONTHS + ")";
    private static final String WEEKDAY = "(?:(?:MON|TUE|WED|THU|FRI|SAT|SUN),? )?";
    private static final String FRACTION = "(?:[.,](?<fraction>\\d{1,30}))?";
    private static final String CLOCK = "(?<hour>\\d\\d):(?<minute>\\d\\d)(?::(?<second>\\d\\d)" + FRACTION + ")?";
    /** An offset may be followed by the zone's name, as Go, Java and JavaScript write it. */
    private static final String ZONE = "(?: ?(?<zone>Z|UTC|GMT|(?:UTC|GMT)?(?<sign>[+-])(?<east>\\d\\d)"
            + "(?::?(?<eastMinute>\\d\\d))?(?: [A-Z]{2,5}| [+-]\\d{2,4})?)(?:\\[[\\w/+-]+]| \\([^()]+\\))?)?";

    private static final List<Pattern> FORMS = Stream.of(
                    // 2026-01-31T12:00:00Z, with all that ISO 8601, databases and Go vary; also the date or the time
                    // alone
                    "(?:" + YEAR + "[-/](?<month>\\d\\d)[-/](?<day>\\d\\d)(?:[T ](?=\\d\\d:)|(?!\\d)))?(?:T?" + CLOCK
                            + ")?" + ZONE,
                    // 20260131T120000Z
                    YEAR + "(?<month>\\d\\d)(?<day>\\d\\d)T(?<hour>\\d\\d)(?<minute>\\d\\d)(?:(?<second>\\d\\d)"
                            + FRACTION + ")?" + ZONE,
                    // Sat, 31 Jan 2026 12:00:00 GMT (HTTP, mail), 31/Jan/2026:12:00:00 +0000 (access logs)
                    WEEKDAY + "(?<day>\\d\\d?)[ /-]" + MONTH_NAME + "[ /-]" + YEAR + "(?:[ :]" + CLOCK + ZONE + ")?",
                    // Sat Jan 31 12:00:00 UTC 2026 (date)
                    WEEKDAY + MONTH_NAME + " {1,2}(?<day>\\d\\d?) " + CLOCK + ZONE + " " + YEAR,
                    // Sat Jan 31 2026 12:00:00 GMT+0000 (JavaScript, git)
                    WEEKDAY + MONTH_NAME + " (?<day>\\d\\d?),? " + YEAR + "(?: " + CLOCK + ZONE + ")?",
                    WEEKDAY + MONTH_NAME + " (?<day>\\d\\d?) " + CLOCK + " " + YEAR + ZONE)
            .map(Pattern::compile)
            .toList();

    /**
     * Reads a text; null if it has none of the forms.
     *
     * @throws DateTimeException if it has a form, but there is no such day, time or offset
     */
    public static @Nullable WrittenTime parseOrNull(String text) {
        if (text.length() > LENGTH_MAX) {
            return null;
        }
        String upper = text.toUpperCase(Locale.ROOT);
        for (Pattern form : FORMS) {
            Matcher parts = form.matcher(upper);
            if (parts.matches() && (parts.group("year") != null || parts.group("hour") != null)) {
                String fraction = parts.group("fraction");
                boolean belowMs = fraction != null && fraction.chars().skip(3).anyMatch(digit -> digit != '0');
                return new WrittenTime(date(parts), dayMs(parts), belowMs, offsetSeconds(parts));
            }
        }
        return null;
    }

    /**
     * The time in Unix milliseconds. A missing time of day is midnight.
     *
     * @param here supplies the date and the zone where they are missing. Of an hour that the zone has twice, the first is meant.
     */
    public long toMs(ZonedDateTime here) {
        return toMs(here, Long.MIN_VALUE);
    }

    /** Like {@link #toMs(ZonedDateTime)}, but of an hour that the zone has twice the second is meant if the first is too early. */
    long toMs(ZonedDateTime here, long notBeforeMs) {
        var local = (date == null ? here.toLocalDate() : date)
                .atStartOfDay()
                .plusNanos((dayMs == null ? 0 : dayMs) * 1_000_000L);
        if (offsetSeconds != null) {
            return local.toInstant(ZoneOffset.UTC).toEpochMilli() - offsetSeconds * 1_000L;
        }
        ZonedDateTime first = local.atZone(here.getZone());
        long ms = first.toInstant().toEpochMilli();
        return ms >= notBeforeMs
                ? ms
                : first.withLaterOffsetAtOverlap().toInstant().toEpochMilli();
    }

    private static @Nullable LocalDate date(Matcher parts) {
        String month = parts.group("month");
        return month == null
                ? null
                : LocalDate.of(
                        number(parts, "year"),
                        month.length() == 2 ? Integer.parseInt(month) : MONTHS.indexOf(month) / 4 + 1,
                        number(parts, "day"));
    }

    private static @Nullable Integer dayMs(Matcher parts) {
        if (parts.group("hour") == null) {
            return null;
        }
        int second = number(parts, "second");
        int leap = second == 60 ? 1 : 0;
        LocalTime time = LocalTime.of(number(parts, "hour"), number(parts, "minute"), second - leap);
        String fraction = parts.group("fraction");
        return (time.toSecondOfDay() + leap) * 1_000
                + (fraction == null ? 0 : Integer.parseInt((fraction + "00").substring(0, 3)));
    }

    private static @Nullable Integer offsetSeconds(Matcher parts) {
        if (parts.group("zone") == null) {
            return null;
        }
        int seconds =
                LocalTime.of(number(parts, "east"), number(parts, "eastMinute")).toSecondOfDay();
        return "-".equals(parts.group("sign")) ? -seconds : seconds;
    }

    private static int number(Matcher parts, String name) {
        String digits = parts.group(name);
        return digits == null ? 0 : Integer.parseInt(digits);
    }
}
