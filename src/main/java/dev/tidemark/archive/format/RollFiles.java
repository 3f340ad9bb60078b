package dev.tidemark.archive.format;

import dev.tidemark.event.id.Position;
import dev.tidemark.event.settings.StreamSettings;
import java.time.DateTimeException;
import java.time.Instant;
import java.time.LocalDate;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.Locale;
import java.util.regex.Pattern;
import net.openhft.chronicle.queue.RollCycle;
import net.openhft.chronicle.queue.RollCycles;

/**
 * Names and time ranges of roll files. A cycle is the number of a roll file: the hours or days from 1970 (UTC) to the start of its range.
 */
public enum RollFiles {
    DAILY(RollCycles.FAST_DAILY, 86_400_000, "uuuuMMdd'F'"),
    HOURLY(RollCycles.FAST_HOURLY, 3_600_000, "uuuuMMdd-HH'F'");

    public static final String SUFFIX = ".cq4";

    private static final Pattern NAME = Pattern.compile("\\d{8}(-\\d\\d)?F\\.cq4");
    /** Stands for "no file". */
    public static final int NONE = -1;
    /** Latest time that a name can have, because its year has four digits. */
    private static final long LAST_MS = 253_402_300_799_999L;

    @SuppressWarnings("ImmutableEnumChecker") // an enum constant
    private final RollCycle rollCycle;

    private final long lengthMs;

    @SuppressWarnings("ImmutableEnumChecker") // a DateTimeFormatter is immutable
    private final DateTimeFormatter format;

    RollFiles(RollCycle rollCycle, long lengthMs, String pattern) {
        this.rollCycle = rollCycle;
        this.lengthMs = lengthMs;
        format = DateTimeFormatter.ofPattern(pattern, Locale.ROOT).withZone(ZoneOffset.UTC);
    }

    public static RollFiles of(StreamSettings.Roll roll) {
        return switch (roll) {
            case DAILY -> DAILY;
            case HOURLY -> HOURLY;
        };
    }

    public RollCycle rollCycle() {
        return rollCycle;
    }

    public int cycleOf(Position id) {
        return (int) (Math.min(id.ms(), LAST_MS) / lengthMs);
    }

    /** First millisecond of the cycle's range. */
    public long startMs(int cycle) {
        return cycle * lengthMs;
    }

    /** Last position of the cycle's range. */
    public Position last(int cycle) {
        return cycle >= LAST_MS / lengthMs ? Position.MAX : Position.before((cycle + 1L) * lengthMs);
    }

    public String fileName(int cycle) {
        return format.format(Instant.ofEpochMilli(startMs(cycle))) + SUFFIX;
    }

    /** The cycle of a file, or {@link #NONE} if its name isn't that of a roll file. */
    public int cycleOf(String fileName) {
        if (!fileName.endsWith(SUFFIX) || !NAME.matcher(fileName).matches()) {
            return NONE;
        }
        try {
            long day = LocalDate.parse(fileName.substring(0, 8), DateTimeFormatter.BASIC_ISO_DATE)
                    .toEpochDay();
            long hour = fileName.charAt(8) == '-' ? Integer.parseInt(fileName, 9, 11, 10) : 0;
            long cycle = (day * 24 + hour) * 3_600_000 / lengthMs;
            return cycle >= 0 && fileName.equals(fileName((int) cycle)) ? (int) cycle : NONE;
        } catch (DateTimeException e) {
            return NONE;
        }
    }
}
