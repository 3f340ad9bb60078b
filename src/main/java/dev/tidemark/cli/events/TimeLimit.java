package dev.tidemark.cli.events;

import dev.tidemark.event.settings.Units;
import java.time.Duration;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.TypeConversionException;

/** Reads the value of an option that limits a time. */
final class TimeLimit implements ITypeConverter<Duration> {
    private static final Duration LONGEST = Duration.ofDays(365);

    @Override
    public Duration convert(String text) {
        Duration time;
        try {
            time = Duration.ofMillis(Units.parseDurationMs(text));
        } catch (IllegalArgumentException e) {
            throw new TypeConversionException(e.getMessage());
        }
        if (time.isZero() || time.compareTo(LONGEST) > 0) {
            throw new TypeConversionException("allowed is 1ms to " + LONGEST.toDays() + "d");
        }
        return time;
    }
}
