package dev.tidemark.cli.terminal;

import dev.tidemark.event.id.Problem;
import dev.tidemark.event.settings.Units;
import dev.tidemark.event.time.PlausibleTimes;
import dev.tidemark.event.time.TimeText;
import dev.tidemark.event.time.WrittenTime;
import java.time.DateTimeException;
import java.time.Instant;
import java.time.ZonedDateTime;
import java.time.format.DateTimeFormatter;
import java.util.Locale;
import java.util.regex.Pattern;

/**
 * Times as people write them, for all options that take one. A time without a zone is local, and so are the times that commands print. A printed time is valid
 * as input.
 */
public final class TimeArgument {
    /** Describes the allowed forms in the help of an option. */
    public static final String FORMS = "10:00, '2026-12-17 10:00', RFC 3339, Unix time, or an age such as 5m";

    private static final Pattern AGE = Pattern.compile("\\d+[a-zA-Z]+");
    private static final DateTimeFormatter PRINTED =
            DateTimeFormatter.ofPattern("uuuu-MM-dd HH:mm:ss.SSSxxx", Locale.ROOT);

    private TimeArgument() {}

    static long parseMs(String option, String text, ZonedDateTime now) {
        try {
            if (AGE.matcher(text).matches()) {
                return Math.max(0, now.toInstant().toEpochMilli() - Units.parseDurationMs(text));
            }
            WrittenTime written = WrittenTime.parseOrNull(text.strip());
            if (written == null) {
                return TimeText.parseClaimed(text);
            }
            if (written.offsetSeconds() == null) {
                LocalZone.checkKnown(option);
            }
            return written.toMs(now);
        } catch (Problem e) {
            throw CommandFailure.usage(
                    option + ": " + e.detail().replaceFirst("; allowed is .*", "; allowed is " + FORMS));
        } catch (DateTimeException | IllegalArgumentException e) {
            throw CommandFailure.usage(option + ": '" + Problem.quote(text) + "' isn't a time; allowed is " + FORMS);
        }
    }

    /**
     * A start that an option names, in Unix milliseconds. A time without a date is the last such time: just after midnight, 23:50 is one of
     * yesterday.
     *
     * @throws CommandFailure if it isn't a time
     */
    public static long parseStartMs(String option, String text) {
        return parseStartMs(option, text, ZonedDateTime.now(LocalZone.get()));
    }

    static long parseStartMs(String option, String text, ZonedDateTime now) {
        long ms = parseMs(option, text, now);
        boolean isToCome = ms > now.toInstant().toEpochMilli();
        return isToCome && hasNoDate(text) ? parseMs(option, text, now.minusDays(1)) : ms;
    }

    /**
     * A time before which events are erased or skipped, in Unix milliseconds.
     *
     * @throws CommandFailure if it isn't a time, or is a {@linkplain PlausibleTimes doubtful number}
     */
    public static long parseCutoffMs(String option, String text) {
        refuseDoubtfulCutoff(option, text);
        return parseStartMs(option, text);
    }

    static void refuseDoubtfulCutoff(String option, String text) {
        String doubt = PlausibleTimes.ofCutoff(System.currentTimeMillis()).doubt(text);
        if (doubt != null) {
            throw CommandFailure.usage(option + ": " + doubt + " Nothing was changed");
        }
    }

    /**
     * The end of a range that begins at {@code startMs}, in Unix milliseconds. A time without a date is the first such time after the start.
     *
     * @throws CommandFailure if it isn't a time, or if the first such time is one of tomorrow
     */
    public static long parseEndMs(String option, String text, long startMs) {
        return parseEndMs(option, text, startMs, ZonedDateTime.now(LocalZone.get()));
    }

    static long parseEndMs(String option, String text, long startMs, ZonedDateTime now) {
        if (!hasNoDate(text)) {
            return parseMs(option, text, now);
        }
        ZonedDateTime start = Instant.ofEpochMilli(startMs).atZone(now.getZone());
        long sameDayMs = parseMs(option, text, start);
        long ms = sameDayMs > startMs ? sameDayMs : parseMs(option, text, start.plusDays(1));
        if (Instant.ofEpochMilli(ms).atZone(now.getZone()).toLocalDate().isAfter(now.toLocalDate())) {
            throw CommandFailure.usage(option + ": " + text + " is before the start, " + print(startMs));
        }
        return ms;
    }

    private static boolean hasNoDate(String text) {
        return text.indexOf(':') == 2;
    }

    /** Formats a time as the parameter of a request. As digits, an old time would be read as seconds, or be doubtful. */
    public static String parameter(long ms) {
        String digits = Long.toString(ms);
        return digits.length() == 10 || PlausibleTimes.ANY.doubt(digits) != null
                ? Instant.ofEpochMilli(ms).toString()
                : digits;
    }

    /** The local time with its zone, for people. */
    public static String print(long ms) {
        return PRINTED.format(Instant.ofEpochMilli(ms).atZone(LocalZone.get()));
    }
}
