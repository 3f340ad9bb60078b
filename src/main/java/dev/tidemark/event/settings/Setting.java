package dev.tidemark.event.settings;

import dev.tidemark.event.ContentType;
import dev.tidemark.event.id.Problem;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.event.time.PlausibleTimes;
import dev.tidemark.event.time.TimeText;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * One setting of a stream: its name, the form of its value, what is allowed and the built-in default. The value of a choice, a prefix or a media type is a
 * {@link String}. The others are {@link Long}s: a count, milliseconds, bytes, or {@link Units#NONE}.
 */
public enum Setting {
    LIVE_MAX_EVENTS("live_max_events", Form.COUNT, 100_000, 1, 1_000_000_000L, true),
    LIVE_MAX_AGE("live_max_age", Form.DURATION, 3_600_000, 1, Setting.CENTURY_MS, true),
    LIVE_MAX_BYTES("live_max_bytes", Form.SIZE, Units.NONE, 1, 1L << 50, true),
    ARCHIVE_MAX_AGE("archive_max_age", Form.DURATION, Units.NONE, 1, Setting.CENTURY_MS, true),
    ARCHIVE_MAX_BYTES("archive_max_bytes", Form.SIZE, Units.NONE, 1, 1L << 60, true),
    CHUNK_DURATION("chunk_duration", Form.DURATION, 1_000, 10, 3_600_000, false),
    CHUNK_MAX_EVENTS("chunk_max_events", Form.COUNT, 8_192, 1, 65_536, false),
    CHUNK_MAX_BYTES("chunk_max_bytes", Form.SIZE, 256 << 10, 1 << 10, 256 << 10, false),
    ACCEPTANCE_WINDOW("acceptance_window", Form.DURATION, 0, 0, 86_400_000, false),
    LATE("late", "rescue", "refuse"),
    FUTURE_TOLERANCE("future_tolerance", Form.DURATION, 600_000, 0, Setting.CENTURY_MS, false),
    TAIL_CAPACITY("tail_capacity", Form.COUNT, 65_536, 1, 10_000_000, false),
    STRIPES("stripes", Form.COUNT, 1, 1, Setting.STRIPES_MAX, false),
    ROLL("roll", "daily", "hourly"),
    SPREAD("spread", Form.COUNT, 1, 1, Setting.STRIPES_MAX, false),
    FINISH_AFTER_IDLE("finish_after_idle", Form.DURATION, Units.NONE, 1_000, Setting.CENTURY_MS, true),
    EXPIRE_AFTER("expire_after", Form.DURATION, Units.NONE, 1_000, Setting.CENTURY_MS, true),
    EXPIRE_FROM("expire_from", "append", "use"),
    EXPIRE_AT("expire_at", Form.TIME, Units.NONE, TimeText.FIRST_MS, TimeText.LAST_MS, true),
    CONTENT_TYPE("content_type", Form.MEDIA_TYPE, Units.NONE, 0, 0, true),
    COLLECT("collect", Form.PREFIX, Units.NONE, 0, 0, false),
    EVENT_MAX_AGE("event_max_age", Form.DURATION, Units.NONE, 1_000, Setting.CENTURY_MS, true);

    /** Forms of a value. Another form needs a case in {@link #read} and {@link #format}. */
    public enum Form {
        COUNT,
        DURATION,
        SIZE,
        CHOICE,
        TIME,
        MEDIA_TYPE,
        PREFIX
    }

    /** Greatest number of stripes. A cursor among provisional events names a position in each stripe, and must fit a request line. */
    public static final long STRIPES_MAX = 64;

    public static final long CENTURY_MS = 36_525L * 86_400_000L;

    /** The limits of a live log. */
    public static final Set<Setting> WINDOW = Set.of(LIVE_MAX_EVENTS, LIVE_MAX_AGE, LIVE_MAX_BYTES);

    private final String key;
    private final Form form;
    private final Object defaultValue;
    private final long min;
    private final long max;
    private final boolean noneAllowed;

    private final List<String> choices;

    Setting(String key, Form form, long defaultValue, long min, long max, boolean noneAllowed) {
        this(key, form, defaultValue, min, max, noneAllowed, List.of());
    }

    /** A choice among words. The first one is the default. */
    Setting(String key, String... choices) {
        this(key, Form.CHOICE, choices[0], 0, 0, false, List.of(choices));
    }

    Setting(String key, Form form, Object defaultValue, long min, long max, boolean noneAllowed, List<String> choices) {
        this.key = key;
        this.form = form;
        this.defaultValue = defaultValue;
        this.min = min;
        this.max = max;
        this.noneAllowed = noneAllowed;
        this.choices = choices;
    }

    /** The setting of that name, or null. */
    public static @Nullable Setting byKey(String key) {
        for (Setting setting : values()) {
            if (setting.key.equals(key)) {
                return setting;
            }
        }
        return null;
    }

    /** @throws IllegalArgumentException if there is no setting of that name; names those that there are */
    public static Setting named(String key) {
        Setting setting = byKey(key);
        if (setting == null) {
            throw new IllegalArgumentException("unknown setting '" + Problem.quote(key) + "'; allowed are "
                    + Stream.of(values()).map(Setting::key).collect(Collectors.joining(", ")));
        }
        return setting;
    }

    /**
     * Checks the times among the settings that a user has written.
     *
     * @throws Problem bad request, if one is a {@linkplain PlausibleTimes doubtful number}
     */
    public static void refuseDoubtfulTimes(Map<String, @Nullable Object> written, long nowMs) {
        written.forEach((key, value) -> {
            Setting setting = byKey(key);
            String doubt = setting == null || setting.form != Form.TIME || value == null
                    ? null
                    : PlausibleTimes.ofDeadline(nowMs).doubt(value.toString());
            if (doubt != null) {
                throw Problem.badParameter(key, key + ": " + doubt + " Nothing was changed");
            }
        });
    }

    public String key() {
        return key;
    }

    public Object defaultValue() {
        return defaultValue;
    }

    /** True if the setting can only be chosen when the stream is created. */
    public boolean fixedAtCreation() {
        return this == STRIPES || this == ROLL || this == SPREAD || this == CONTENT_TYPE || this == COLLECT;
    }

    /** True if the setting has no default in the configuration, and is shown only where it is set. */
    public boolean isOptional() {
        return this == EXPIRE_FROM
                || this == EXPIRE_AT
                || this == CONTENT_TYPE
                || this == COLLECT
                || this == EVENT_MAX_AGE;
    }

    /** True for a time after which the server ends a stream without appends. No default can set one, so no change of the configuration deletes a stream. */
    public boolean isLifetime() {
        return this == FINISH_AFTER_IDLE || this == EXPIRE_AFTER;
    }

    /** The settings that {@code streams.defaults} can set. Only a spread stream has {@link #SPREAD}. */
    public static List<Setting> common() {
        return Stream.of(values())
                .filter(setting -> setting != SPREAD && !setting.isLifetime() && !setting.isOptional())
                .toList();
    }

    /**
     * The value of what a user wrote.
     *
     * @param written a {@link String} or a {@link Number}
     * @throws IllegalArgumentException naming the setting, what is wrong and what is allowed
     */
    public Object parse(Object written) {
        try {
            return read(written);
        } catch (IllegalArgumentException e) {
            throw new IllegalArgumentException(key + ": " + e.getMessage(), e);
        }
    }

    /** Like {@link #parse}, but errors don't name the setting. */
    public Object read(Object written) {
        String text = String.valueOf(written);
        if (noneAllowed && text.equals("none")) {
            return Units.NONE;
        }
        if ((form == Form.DURATION || form == Form.SIZE) && !(written instanceof String)) {
            throw wrong(text, "has no unit");
        }
        return switch (form) {
            case COUNT -> inRange(text, parseCount(text));
            case DURATION -> inRange(text, Units.parseDurationMs(text));
            case SIZE -> inRange(text, Units.parseSizeBytes(text));
            case CHOICE -> parseChoice(text);
            case TIME -> parsed(text, TimeText::parse);
            case MEDIA_TYPE -> parsed(text, ContentType::normalize);
            case PREFIX -> parsePrefix(text);
        };
    }

    private static Object parsed(String text, Function<String, Object> parser) {
        try {
            return parser.apply(text);
        } catch (Problem wrong) {
            throw new IllegalArgumentException(wrong.detail(), wrong);
        }
    }

    private long inRange(String text, long value) {
        if (value < min || value > max) {
            throw wrong(text, "is out of range");
        }
        return value;
    }

    private IllegalArgumentException wrong(String text, String what) {
        String range = min == max ? String.valueOf(format(min)) : format(min) + " to " + format(max);
        return new IllegalArgumentException(
                "'" + Problem.quote(text) + "' " + what + "; allowed is " + range + (noneAllowed ? ", or none" : ""));
    }

    private long parseCount(String text) {
        if (!text.matches("-?\\d{1,18}")) {
            throw wrong(text, "isn't a whole number");
        }
        return Long.parseLong(text);
    }

    private static Object parsePrefix(String text) {
        if (text.isEmpty() || text.endsWith("*")) {
            throw new IllegalArgumentException("'" + Problem.quote(text)
                    + "' isn't a prefix; allowed is the beginning of the names without '*', such as orders/");
        }
        return text.matches("\\.\\.?")
                ? text
                : parsed(text, prefix -> StreamName.ofUser(prefix).value());
    }

    private String parseChoice(String text) {
        if (!choices.contains(text)) {
            throw new IllegalArgumentException(
                    "'" + Problem.quote(text) + "' isn't one of " + String.join(", ", choices));
        }
        return text;
    }

    /** The value as users write it: a {@link Long} for counts, else a {@link String}. */
    public Object format(Object value) {
        if (value.equals(Units.NONE)) {
            return "none";
        }
        return switch (form) {
            case COUNT, CHOICE, MEDIA_TYPE, PREFIX -> value;
            case TIME -> Instant.ofEpochMilli((Long) value).toString();
            case DURATION -> Units.formatDuration((Long) value);
            case SIZE -> Units.formatSize((Long) value);
        };
    }
}
