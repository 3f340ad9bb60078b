package dev.tidemark.event.settings;

import dev.tidemark.event.id.Problem;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Durations ({@code 500ms}, {@code 1s}, {@code 15m}, {@code 1h}, {@code 7d}) and sizes ({@code 512B}, {@code 64KiB}, {@code 1MiB},
 * {@code 4GiB}) as people write them.
 */
public final class Units {
    /** Stands for {@code none}: no bound. */
    public static final long NONE = Long.MAX_VALUE;

    private static final Pattern WRITTEN = Pattern.compile("(\\d{1,15})([A-Za-z]+)");
    private static final Pattern MONTHS_OR_YEARS =
            Pattern.compile("[\\d.]{1,15} ?(M|(?i:mos?|mon|mths?|months?|y|yrs?|years?))");
    private static final List<Map.Entry<String, Long>> DURATIONS = List.of(
            Map.entry("d", 86_400_000L),
            Map.entry("h", 3_600_000L),
            Map.entry("m", 60_000L),
            Map.entry("s", 1_000L),
            Map.entry("ms", 1L));
    private static final List<Map.Entry<String, Long>> SIZES = List.of(
            Map.entry("TiB", 1L << 40),
            Map.entry("GiB", 1L << 30),
            Map.entry("MiB", 1L << 20),
            Map.entry("KiB", 1L << 10),
            Map.entry("B", 1L));

    private Units() {}

    /**
     * A duration in milliseconds.
     *
     * @throws IllegalArgumentException saying what is allowed
     */
    public static long parseDurationMs(String text) {
        String advice = MONTHS_OR_YEARS.matcher(text).matches()
                ? "m means minutes, so write months and years in days, such as 180d or 365d; "
                : "";
        return parse(
                text,
                DURATIONS,
                "a duration; " + advice + "allowed is a whole number with ms, s, m, h or d, such as 500ms or 15m");
    }

    /**
     * A size in bytes.
     *
     * @throws IllegalArgumentException saying what is allowed
     */
    public static long parseSizeBytes(String text) {
        return parse(
                text, SIZES, "a size; allowed is a whole number with B, KiB, MiB, GiB or TiB, such as 64KiB or 1MiB");
    }

    private static long parse(String text, List<Map.Entry<String, Long>> units, String expected) {
        Matcher matcher = WRITTEN.matcher(text);
        for (Map.Entry<String, Long> unit : units) {
            if (matcher.matches() && unit.getKey().equals(matcher.group(2))) {
                try {
                    return Math.multiplyExact(Long.parseLong(matcher.group(1)), unit.getValue());
                } catch (ArithmeticException e) {
                    throw new IllegalArgumentException("'" + Problem.quote(text) + "' is too large", e);
                }
            }
        }
        throw new IllegalArgumentException("'" + Problem.quote(text) + "' isn't " + expected);
    }

    /** The shortest whole form: {@code 90000} is {@code 90s}. */
    public static String formatDuration(long ms) {
        return ms == 0 ? "0s" : format(ms, DURATIONS);
    }

    /** The shortest whole form: {@code 262144} is {@code 256KiB}. */
    public static String formatSize(long bytes) {
        return bytes == 0 ? "0B" : format(bytes, SIZES);
    }

    private static String format(long value, List<Map.Entry<String, Long>> units) {
        return units.stream()
                .filter(unit -> value % unit.getValue() == 0)
                .findFirst()
                .map(unit -> value / unit.getValue() + unit.getKey())
                .orElseThrow();
    }
}
