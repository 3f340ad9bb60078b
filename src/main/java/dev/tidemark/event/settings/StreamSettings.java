package dev.tidemark.event.settings;

import dev.tidemark.event.id.Problem;
import java.util.Collections;
import java.util.EnumMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The settings of a stream, checked against each other.
 *
 * @param values the value of every setting, as {@link Setting#parse} gives it
 */
public record StreamSettings(Map<Setting, Long> values) {
    /** Lengths of time that one archive file covers. */
    public enum Roll {
        DAILY,
        HOURLY
    }

    /** The built-in defaults. */
    public static final StreamSettings DEFAULT =
            new StreamSettings(Stream.of(Setting.values()).collect(Collectors.toMap(s -> s, Setting::defaultValue)));

    /** @throws IllegalArgumentException naming the setting that contradicts others */
    public StreamSettings {
        values = Collections.unmodifiableMap(new EnumMap<>(values));
        long liveMs = valueOf(values, Setting.LIVE_MAX_AGE);
        long archiveMs = valueOf(values, Setting.ARCHIVE_MAX_AGE);
        long reachMs = valueOf(values, Setting.CHUNK_DURATION) + valueOf(values, Setting.ACCEPTANCE_WINDOW);
        if (liveMs < reachMs) {
            throw new IllegalArgumentException("live_max_age is " + Setting.LIVE_MAX_AGE.format(liveMs)
                    + "; it can't be below chunk_duration + acceptance_window = " + Units.formatDuration(reachMs));
        }
        if (archiveMs < liveMs) {
            throw new IllegalArgumentException("archive_max_age is " + Setting.ARCHIVE_MAX_AGE.format(archiveMs)
                    + "; it can't be below live_max_age = " + Setting.LIVE_MAX_AGE.format(liveMs));
        }
    }

    /**
     * These settings with some replaced.
     *
     * @throws IllegalArgumentException naming the setting, what is wrong and what is allowed
     */
    public StreamSettings with(Map<Setting, Long> changes) {
        Map<Setting, Long> changed = new EnumMap<>(values);
        changed.putAll(changes);
        return new StreamSettings(changed);
    }

    /**
     * These settings with some replaced. The others give way if needed, so that chunk_duration + acceptance_window ≤ live_max_age ≤
     * archive_max_age.
     *
     * @throws IllegalArgumentException if the replaced ones contradict each other
     */
    public StreamSettings givingWayTo(Map<Setting, Long> chosen) {
        long most = Math.min(
                chosen.getOrDefault(Setting.LIVE_MAX_AGE, Long.MAX_VALUE),
                chosen.getOrDefault(Setting.ARCHIVE_MAX_AGE, Long.MAX_VALUE));
        Map<Setting, Long> fitting = new EnumMap<>(chosen);
        long chunkMsMax = Math.max(1, most - chosen.getOrDefault(Setting.ACCEPTANCE_WINDOW, 0L));
        long chunkMs = fitting.computeIfAbsent(Setting.CHUNK_DURATION, setting -> Math.min(value(setting), chunkMsMax));
        long windowMs = fitting.computeIfAbsent(
                Setting.ACCEPTANCE_WINDOW, setting -> Math.min(value(setting), Math.max(0, most - chunkMs)));
        long liveMs = fitting.computeIfAbsent(
                Setting.LIVE_MAX_AGE, setting -> Math.max(chunkMs + windowMs, Math.min(value(setting), most)));
        fitting.putIfAbsent(Setting.ARCHIVE_MAX_AGE, Math.max(value(Setting.ARCHIVE_MAX_AGE), liveMs));
        return with(fitting);
    }

    /**
     * Makes sure that a stream with these settings can get {@code next} instead.
     *
     * @throws Problem conflict, naming the setting that is fixed when a stream is created
     */
    public void checkChange(StreamSettings next) {
        for (Setting setting : Setting.values()) {
            if (setting.fixedAtCreation() && value(setting) != next.value(setting)) {
                throw new Problem(
                                Problem.Kind.CONFLICT,
                                setting.key() + " is " + setting.format(value(setting))
                                        + " and can't be changed after the stream was created")
                        .with("parameter", setting.key());
            }
        }
    }

    /** The value as {@link Setting#parse} gives it. */
    public long value(Setting setting) {
        return valueOf(values, setting);
    }

    private static long valueOf(Map<Setting, Long> values, Setting setting) {
        return Objects.requireNonNull(values.get(setting), setting.key());
    }

    public long liveMaxEvents() {
        return value(Setting.LIVE_MAX_EVENTS);
    }

    public long liveMaxAgeMs() {
        return value(Setting.LIVE_MAX_AGE);
    }

    public long liveMaxBytes() {
        return value(Setting.LIVE_MAX_BYTES);
    }

    public long archiveMaxAgeMs() {
        return value(Setting.ARCHIVE_MAX_AGE);
    }

    public long archiveMaxBytes() {
        return value(Setting.ARCHIVE_MAX_BYTES);
    }

    /** True if the archive's oldest files may be removed. */
    public boolean prunesArchive() {
        return archiveMaxAgeMs() != Units.NONE || archiveMaxBytes() != Units.NONE;
    }

    public long chunkDurationMs() {
        return value(Setting.CHUNK_DURATION);
    }

    public int chunkMaxEvents() {
        return (int) value(Setting.CHUNK_MAX_EVENTS);
    }

    public int chunkMaxBytes() {
        return (int) value(Setting.CHUNK_MAX_BYTES);
    }

    /**
     * True if events arrive in the order of their ids, so that each place is final at once. That takes a single stripe and no acceptance
     * window.
     */
    public boolean arrivesInOrder() {
        return stripes() == 1 && acceptanceWindowMs() == 0;
    }

    public long acceptanceWindowMs() {
        return value(Setting.ACCEPTANCE_WINDOW);
    }

    public boolean refusesLate() {
        return value(Setting.LATE) == 1;
    }

    public long futureToleranceMs() {
        return value(Setting.FUTURE_TOLERANCE);
    }

    public int tailCapacity() {
        return (int) value(Setting.TAIL_CAPACITY);
    }

    public int stripes() {
        return (int) value(Setting.STRIPES);
    }

    public Roll roll() {
        return Roll.values()[(int) value(Setting.ROLL)];
    }

    /** All settings as users write them, in the order of {@link Setting}. */
    public Map<String, Object> written() {
        Map<String, Object> written = new LinkedHashMap<>();
        for (Setting setting : Setting.values()) {
            written.put(setting.key(), setting.format(value(setting)));
        }
        return written;
    }

    @Override
    public String toString() {
        return written().toString();
    }
}
