package dev.tidemark.event.settings;

import dev.tidemark.event.RetentionRules;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.StreamId;

/**
 * The bounds up to which a stream's newest roll file takes the events of later days too. Such a file is <b>long</b>. Retention removes only
 * whole files, so a long file has at most a tenth of what the stream's limits allow.
 *
 * @param bytes greatest size of a long file's excerpts
 * @param days length of a <b>span</b>. Spans count from 1970, and neither a long file nor a segment reaches into the next one
 */
public record FileBounds(long bytes, long days) {
    public static final long DAY_MS = 86_400_000;

    /** Greatest size of a long file in stored data. */
    public static final int BYTES_MAX = 16 << 20;

    /** The size up to which a file takes later days. */
    public static final long DEFAULT_BYTES = 4 << 20;

    /** Each day gets its own file. */
    public static final FileBounds DAILY = new FileBounds(0, 1);

    /** The span of a stream without an age limit, which ends after the last id. */
    private static final long DAYS_MAX = 3_000_000;

    /**
     * The bounds of a stream. Ids of adopted streams needn't be times. Members of a spread stream keep daily files, because their head
     * compares their files by age.
     *
     * @param fileBytes see {@link #DEFAULT_BYTES}; 0 for daily files
     */
    public static FileBounds of(long fileBytes, StreamId stream, StreamSettings settings) {
        long days = Math.min(settings.archiveMaxAgeMs(), settings.eventMaxAgeMs()) / 10 / DAY_MS;
        boolean isDaily = fileBytes == 0
                || days < 2
                || settings.roll() != StreamSettings.Roll.DAILY
                || settings.spread() > 1
                || stream.generation().isAdopted()
                || stream.name().isHidden();
        return isDaily
                ? DAILY
                : new FileBounds(
                        Math.min(fileBytes, RetentionRules.longBytesMax(settings.archiveMaxBytes())),
                        Math.min(days, DAYS_MAX));
    }

    public boolean allowsLongFiles() {
        return days > 1;
    }

    /** The first millisecond of the span that has a time. */
    public long spanStartMs(long timeMs) {
        return timeMs - timeMs % (days * DAY_MS);
    }

    /** The first millisecond after the span that has a time. */
    public long spanEndMs(long timeMs) {
        return spanStartMs(timeMs) + days * DAY_MS;
    }

    /** The last position in the span of an event. */
    public Position spanEnd(Position event) {
        return Position.before(spanEndMs(event.ms()));
    }
}
