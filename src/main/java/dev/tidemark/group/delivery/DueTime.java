package dev.tidemark.group.delivery;

import dev.tidemark.event.chunk.Chunk;
import dev.tidemark.event.filter.KeyPath;
import dev.tidemark.event.id.Problem;
import dev.tidemark.event.time.PlausibleTimes;
import dev.tidemark.event.time.TimeText;
import java.time.Instant;
import java.time.ZoneOffset;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Parses an event's value at {@code due_at} as Unix milliseconds. A negative result is an error code, which journals
 * store in the same field.
 */
final class DueTime {
    /** A value of this size or more isn't a time. */
    private static final int BYTES_MAX = 128;

    private static final long NO_TIME = -1;
    private static final long NO_ZONE = -2;
    private static final long TOO_LATE = -3;
    private static final long END_MS = Instant.parse("2090-01-01T00:00:00Z").toEpochMilli();
    private static final Pattern NOW = Pattern.compile("null|0(\\.0+)?");

    /** Numbers that are too small for a Unix time, and probably meant as a duration. */
    private static final Pattern SMALL_NUMBER = Pattern.compile("-\\d+|\\d{1,9}");

    private DueTime() {}

    /** Returns the text at the path in an event; null if there is none. */
    static @Nullable String written(KeyPath path, Chunk chunk, int index) {
        return path.value(chunk, index, BYTES_MAX);
    }

    /** Returns the due time; 0 for "at once", or a negative error code that {@link #fault} describes. */
    static long of(@Nullable String value) {
        if (value == null || NOW.matcher(value).matches()) {
            return 0;
        }
        if (value.length() >= BYTES_MAX || SMALL_NUMBER.matcher(value.strip()).matches()) {
            return NO_TIME;
        }
        try {
            long ms = TimeText.parseClaimed(value);
            // parseBound rounds up, so that a fraction of a millisecond makes no job early.
            return ms >= END_MS ? TOO_LATE : Math.max(0, TimeText.parseBound(value));
        } catch (Problem wrong) {
            return lacksOnlyAZone(value) ? NO_ZONE : NO_TIME;
        }
    }

    private static boolean lacksOnlyAZone(String value) {
        try {
            PlausibleTimes.ANY.check(value);
            return TimeText.parse(value, ZoneOffset.UTC, Long.MIN_VALUE) < END_MS;
        } catch (Problem wrong) {
            return false;
        }
    }

    /**
     * Describes an error code. The text doesn't quote the value, because a dead letter may outlive the erasure of its
     * payload.
     */
    static String fault(long code) {
        if (code == NO_ZONE) {
            return "the due time has no zone; write it as 2030-01-31T12:00:00Z, or with an offset such as +01:00";
        }
        return code == TOO_LATE
                ? "the due time must be before 2090"
                : "the due time is neither a time with a zone, nor Unix seconds or milliseconds; write a date with dashes, a Unix time from 2034 on in milliseconds, and a zone as Z or +01:00, not as a name such as CET";
    }
}
