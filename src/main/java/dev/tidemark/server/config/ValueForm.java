package dev.tidemark.server.config;

import static dev.tidemark.server.config.PathText.wrong;

import dev.tidemark.event.settings.Units;
import java.math.BigDecimal;
import java.net.URI;
import java.net.URISyntaxException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.TreeSet;
import java.util.function.ToLongFunction;
import java.util.stream.Stream;

/**
 * The form in which a key's values are written, and the values that are allowed.
 *
 * @param <T> type of the value
 */
@FunctionalInterface
interface ValueForm<T> {
    /** Greatest share of a whole, because its other uses need the rest. */
    int SHARE_PERCENT_MAX = 75;

    /** Reads a value; throws {@link IllegalArgumentException} saying what is wrong and what is allowed. */
    T read(String text);

    /** A whole number. */
    static ValueForm<Integer> count(int min, int max) {
        return count(min, max, "a whole number from " + min + " to " + max);
    }

    private static ValueForm<Integer> count(int min, int max, String allowed) {
        return text -> (int) inRange(text, digits(text, "", "a whole number", allowed), min, max, allowed);
    }

    /** A whole number, or {@code auto} for one that fits the machine. */
    static ValueForm<Integer> countOrAuto(int min, int max, int auto) {
        ValueForm<Integer> count = count(min, max, "auto, or a whole number from " + min + " to " + max);
        return text -> text.equals("auto") ? (Integer) auto : count.read(text);
    }

    /** A whole number, or {@code none} for no limit. */
    static ValueForm<Integer> countOrNone(int min, int max) {
        ValueForm<Integer> count = count(min, max, "none, or a whole number from " + min + " to " + max);
        return text -> text.equals("none") ? (Integer) Integer.MAX_VALUE : count.read(text);
    }

    /** A TCP port, or {@code none} for none. */
    static ValueForm<OptionalInt> portOrNone() {
        ValueForm<Integer> port = count(0, 65_535, "none, or a whole number from 0 to 65535");
        return text -> text.equals("none") ? OptionalInt.empty() : OptionalInt.of(port.read(text));
    }

    /** A size, or {@code none} for no limit. */
    static ValueForm<Long> sizeOrNone(String min, String max) {
        return orNone(size(min, max));
    }

    /** A value of a form, or a word that stands for one. */
    static ValueForm<Long> orWords(ValueForm<Long> form, Map<String, Long> words) {
        return text -> {
            try {
                Long named = words.get(text);
                return named == null ? form.read(text) : named;
            } catch (IllegalArgumentException e) {
                throw new IllegalArgumentException(
                        e.getMessage() + ", or " + String.join(" or ", new TreeSet<>(words.keySet())), e);
            }
        };
    }

    private static ValueForm<Long> orNone(ValueForm<Long> form) {
        return orWords(form, Map.of("none", Long.MAX_VALUE));
    }

    /** A duration; the value is in milliseconds. */
    static ValueForm<Long> duration(String min, String max) {
        return range(min, max, Units::parseDurationMs);
    }

    /** A duration in milliseconds, or {@code none} for no limit. */
    static ValueForm<Long> durationOrNone(String min, String max) {
        return orNone(duration(min, max));
    }

    /** A size; the value is in bytes. */
    static ValueForm<Long> size(String min, String max) {
        return range(min, max, Units::parseSizeBytes);
    }

    private static ValueForm<Long> range(String min, String max, ToLongFunction<String> parser) {
        long least = parser.applyAsLong(min);
        long greatest = parser.applyAsLong(max);
        String allowed = min + " to " + max;
        return text -> inRange(text, parser.applyAsLong(text), least, greatest, allowed);
    }

    /** A duration, which may be negative; the value is in milliseconds. */
    static ValueForm<Long> offset() {
        ValueForm<Long> size = duration("0ms", "36500d");
        return text -> text.startsWith("-") ? -size.read(text.substring(1)) : size.read(text);
    }

    /** A speed, as a multiple of the normal one. */
    static ValueForm<BigDecimal> rate() {
        ValueForm<String> number =
                text("(\\d{1,5}(\\.\\d{1,6})?|100000)", "a number from 0 to 100000, such as 1 or 0.5");
        return text -> new BigDecimal(number.read(text));
    }

    /** A percentage from {@code min} to {@code max}; the value is the number. */
    static ValueForm<Integer> percentage(int min, int max) {
        String allowed = min + "% to " + max + "%";
        return text -> (int) inRange(text, digits(text, "%", "a percentage", allowed), min, max, allowed);
    }

    /** A share of {@code whole} bytes, written as a percentage or as a size; the value is in bytes. */
    static ValueForm<Long> shareOf(String name, long whole, String min) {
        long minBytes = Units.parseSizeBytes(min);
        long maxBytes = whole / 100 * SHARE_PERCENT_MAX;
        String allowed = "1% to " + SHARE_PERCENT_MAX + "% of " + name + " (" + (whole >> 20) + "MiB), or a size from "
                + min + " up to that";
        return text -> {
            if (text.endsWith("%")) {
                long percent = digits(text, "%", "a percentage", allowed);
                return whole / 100 * inRange(text, percent, 1, SHARE_PERCENT_MAX, allowed);
            }
            return inRange(text, Units.parseSizeBytes(text), minBytes, maxBytes, allowed);
        };
    }

    /** {@code true} or {@code false}, in the spellings of YAML 1.2. */
    static ValueForm<Boolean> flag() {
        ValueForm<String> words = choice("true", "false");
        return text -> Boolean.valueOf(text.matches("True|TRUE|False|FALSE") ? text : words.read(text));
    }

    /** One of the given words. */
    static ValueForm<String> choice(String... words) {
        String allowed = String.join(", ", words);
        return text -> {
            if (!List.of(words).contains(text)) {
                throw wrong(text, "isn't one of " + allowed);
            }
            return text;
        };
    }

    /** Text that matches a regular expression. */
    static ValueForm<String> text(String pattern, String allowed) {
        return text -> {
            if (!text.matches(pattern)) {
                throw wrong(text, "isn't allowed; allowed is " + allowed);
            }
            return text;
        };
    }

    /** A text that no message repeats. */
    static ValueForm<String> secret() {
        String allowed = "none, or 32 to 256 ASCII characters without blanks";
        return text -> {
            if (!text.matches("none|[!-~]{32,256}")) {
                throw new IllegalArgumentException("this value isn't allowed; allowed is " + allowed);
            }
            return text;
        };
    }

    /** Words that match a regular expression, as a list or separated by commas. */
    static ValueForm<List<String>> list(String pattern, String allowed) {
        ValueForm<String> word = text(pattern, allowed);
        return text -> text.isBlank()
                ? List.of()
                : Stream.of(text.split(",", -1))
                        .map(part -> word.read(part.strip()))
                        .toList();
    }

    /** A path of the file system. */
    static ValueForm<Path> path() {
        return text -> {
            if (text.isBlank()) {
                throw wrong(text, "isn't a path");
            }
            return text.equals("none") ? Path.of(text) : PathText.parse(text);
        };
    }

    /** A path, or the URL of something to download. Errors never quote a URL, because it may hold a secret. */
    static ValueForm<String> pathOrUrl() {
        String allowed = "a path, or https://HOST/PATH or http://HOST/PATH without user and password";
        return text -> {
            if (!isUrl(text)) {
                return path().read(text).toString();
            }
            try {
                URI url = new URI(text);
                if (url.getHost() != null && url.getUserInfo() == null && url.getPort() <= 65_535) {
                    return text;
                }
            } catch (URISyntaxException e) {
                // The message below says what is allowed.
            }
            throw new IllegalArgumentException("this URL can't be used; allowed is " + allowed);
        };
    }

    static boolean isUrl(String text) {
        return text.matches("(?is)https?://.*");
    }

    /** The number in front of a unit. */
    private static long digits(String text, String unit, String what, String allowed) {
        if (!text.matches("\\d{1,18}" + unit)) {
            throw wrong(text, "isn't " + what + "; allowed is " + allowed);
        }
        return Long.parseLong(text.substring(0, text.length() - unit.length()));
    }

    private static long inRange(String text, long value, long min, long max, String allowed) {
        if (value < min || value > max) {
            throw wrong(text, "is out of range; allowed is " + allowed);
        }
        return value;
    }
}
