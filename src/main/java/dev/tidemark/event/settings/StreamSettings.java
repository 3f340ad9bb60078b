package dev.tidemark.event.settings;

import dev.tidemark.event.id.Problem;
import java.util.Collections;
import java.util.EnumMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The settings of a stream, checked against each other.
 *
 * @param values the value of every setting, as {@link Setting#parse} returns it
 */
public record StreamSettings(Map<Setting, Object> values) {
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
        checkCollection(values);
        long liveMs = number(values, Setting.LIVE_MAX_AGE);
        long archiveMs = number(values, Setting.ARCHIVE_MAX_AGE);
        long reachMs = number(values, Setting.CHUNK_DURATION) + number(values, Setting.ACCEPTANCE_WINDOW);
        if (liveMs < reachMs) {
            throw new IllegalArgumentException("live_max_age is " + Setting.LIVE_MAX_AGE.format(liveMs)
                    + "; it can't be below chunk_duration + acceptance_window = " + Units.formatDuration(reachMs));
        }
        if (number(values, Setting.SPREAD) > 1 && number(values, Setting.STRIPES) > 1) {
            throw new IllegalArgumentException(
                    "spread and stripes don't go together: each member of a spread stream is one"
                            + " stripe; set stripes to 1");
        }
        for (Setting lifetime : List.of(Setting.FINISH_AFTER_IDLE, Setting.EXPIRE_AFTER)) {
            if (number(values, lifetime) != Units.NONE && !allows(values, lifetime)) {
                throw new IllegalArgumentException(
                        lifetime == Setting.EXPIRE_AFTER
                                ? "expire_after isn't possible in a spread stream, where no member knows the last append"
                                : "finish_after_idle isn't possible with several stripes or members, or with an"
                                        + " acceptance window: such a stream has no last event");
            }
        }
        checkOptional(values);
        if (archiveMs < liveMs) {
            throw new IllegalArgumentException("archive_max_age is " + Setting.ARCHIVE_MAX_AGE.format(archiveMs)
                    + "; it can't be below live_max_age = " + Setting.LIVE_MAX_AGE.format(liveMs));
        }
    }

    private static void checkCollection(Map<Setting, ?> values) {
        if (!isSet(values, Setting.COLLECT)) {
            return;
        }
        for (Setting setting : List.of(
                Setting.STRIPES,
                Setting.ACCEPTANCE_WINDOW,
                Setting.FINISH_AFTER_IDLE,
                Setting.EXPIRE_AFTER,
                Setting.EXPIRE_FROM,
                Setting.EXPIRE_AT,
                Setting.CONTENT_TYPE)) {
            if (isSet(values, setting)) {
                throw new IllegalArgumentException(
                        setting.key()
                                + " isn't possible in a collection; allowed are the settings of retention and memory, such as archive_max_age");
            }
        }
    }

    private static void checkOptional(Map<Setting, ?> values) {
        if (isSet(values, Setting.CONTENT_TYPE) && !allows(values, Setting.FINISH_AFTER_IDLE)) {
            throw new IllegalArgumentException("content_type isn't possible with several stripes or members, or with an"
                    + " acceptance window: such a stream has no last event");
        }
        for (Setting expiry : List.of(Setting.EXPIRE_AT, Setting.EXPIRE_FROM)) {
            if (isSet(values, expiry) && number(values, Setting.SPREAD) > 1) {
                throw new IllegalArgumentException(expiry.key() + " isn't possible in a spread stream");
            }
        }
    }

    private static boolean isSet(Map<Setting, ?> values, Setting setting) {
        return !setting.defaultValue().equals(values.get(setting));
    }

    private static boolean allows(Map<Setting, ?> values, Setting lifetime) {
        return number(values, Setting.SPREAD) == 1
                && !isSet(values, Setting.COLLECT)
                && (lifetime == Setting.EXPIRE_AFTER
                        || (number(values, Setting.STRIPES) == 1 && number(values, Setting.ACCEPTANCE_WINDOW) == 0));
    }

    /** True if a stream with these settings can have that lifetime. */
    public boolean allows(Setting lifetime) {
        return allows(values, lifetime);
    }

    /**
     * These settings with some replaced.
     *
     * @throws IllegalArgumentException naming the setting, what is wrong and what is allowed
     */
    public StreamSettings with(Map<Setting, ?> changes) {
        Map<Setting, Object> changed = new EnumMap<>(values);
        changed.putAll(changes);
        return new StreamSettings(changed);
    }

    /**
     * These settings with some replaced. The others give way if needed, so that chunk_duration + acceptance_window ≤ live_max_age ≤
     * archive_max_age.
     *
     * @throws IllegalArgumentException if the replaced ones contradict each other
     */
    public StreamSettings givingWayTo(Map<Setting, ?> chosen) {
        long most = Math.min(
                numberOr(chosen, Setting.LIVE_MAX_AGE, Long.MAX_VALUE),
                numberOr(chosen, Setting.ARCHIVE_MAX_AGE, Long.MAX_VALUE));
        long chunkMsMax = Math.max(1, most - numberOr(chosen, Setting.ACCEPTANCE_WINDOW, 0));
        long chunkMs = numberOr(chosen, Setting.CHUNK_DURATION, Math.min(chunkDurationMs(), chunkMsMax));
        long windowMs = numberOr(
                chosen, Setting.ACCEPTANCE_WINDOW, Math.min(acceptanceWindowMs(), Math.max(0, most - chunkMs)));
        long liveMs =
                numberOr(chosen, Setting.LIVE_MAX_AGE, Math.max(chunkMs + windowMs, Math.min(liveMaxAgeMs(), most)));
        Map<Setting, Object> fitting = new EnumMap<>(Setting.class);
        fitting.put(Setting.CHUNK_DURATION, chunkMs);
        fitting.put(Setting.ACCEPTANCE_WINDOW, windowMs);
        fitting.put(Setting.LIVE_MAX_AGE, liveMs);
        fitting.put(Setting.ARCHIVE_MAX_AGE, Math.max(archiveMaxAgeMs(), liveMs));
        if (chosen.containsKey(Setting.FINISH_AFTER_IDLE) || chosen.containsKey(Setting.CONTENT_TYPE)) {
            fitting.put(Setting.ACCEPTANCE_WINDOW, 0L);
        }
        fitting.putAll(chosen);
        return with(fitting);
    }

    private static long numberOr(Map<Setting, ?> chosen, Setting setting, long otherwise) {
        return chosen.containsKey(setting) ? number(chosen, setting) : otherwise;
    }

    /**
     * Makes sure that a stream with these settings can get {@code next} instead.
     *
     * @throws Problem conflict, naming the setting that is fixed when a stream is created
     */
    public void checkChange(StreamSettings next) {
        for (Setting setting : Setting.values()) {
            boolean fixed = setting.fixedAtCreation() || (setting == Setting.ACCEPTANCE_WINDOW && spread() > 1);
            if (fixed && !value(setting).equals(next.value(setting))) {
                throw new Problem(
                                spread() > 1 || next.spread() > 1 ? Problem.Kind.BAD_REQUEST : Problem.Kind.CONFLICT,
                                setting.key() + " is " + setting.format(value(setting))
                                        + " and can't be changed after the stream was created")
                        .with("parameter", setting.key());
            }
        }
    }

    /** The value as {@link Setting#parse} returns it. */
    public Object value(Setting setting) {
        return Objects.requireNonNull(values.get(setting), setting.key());
    }

    private long number(Setting setting) {
        return number(values, setting);
    }

    private static long number(Map<Setting, ?> values, Setting setting) {
        return (Long) Objects.requireNonNull(values.get(setting), setting.key());
    }

    /** A member's part of a limit of its spread stream. */
    private long share(Setting setting) {
        long limit = number(setting);
        return limit == Units.NONE ? limit : (limit + spread() - 1) / spread();
    }

    /** In a spread stream, the limit of each member. */
    public long liveMaxEvents() {
        return share(Setting.LIVE_MAX_EVENTS);
    }

    public long liveMaxAgeMs() {
        return number(Setting.LIVE_MAX_AGE);
    }

    /** In a spread stream, the limit of each member. */
    public long liveMaxBytes() {
        return share(Setting.LIVE_MAX_BYTES);
    }

    public long archiveMaxAgeMs() {
        return number(Setting.ARCHIVE_MAX_AGE);
    }

    public long archiveMaxBytes() {
        return number(Setting.ARCHIVE_MAX_BYTES);
    }

    /** The limit that an archive applies by itself. The members of a spread stream have none: their head decides how far they prune. */
    public long ownArchiveMaxBytes() {
        return spread() > 1 ? Units.NONE : archiveMaxBytes();
    }

    /** True if the archive's oldest files may be removed. */
    public boolean prunesArchive() {
        return archiveMaxAgeMs() != Units.NONE || archiveMaxBytes() != Units.NONE;
    }

    /** The differences in the settings that remove events or end the stream, in words; empty if there are none. */
    public String limitsChangedFrom(StreamSettings before) {
        return Stream.of(
                        Setting.EVENT_MAX_AGE,
                        Setting.ARCHIVE_MAX_AGE,
                        Setting.ARCHIVE_MAX_BYTES,
                        Setting.EXPIRE_AFTER,
                        Setting.EXPIRE_AT,
                        Setting.FINISH_AFTER_IDLE)
                .filter(limit -> number(limit) != before.number(limit))
                .map(limit -> limit.key() + " is " + limit.format(value(limit)) + " instead of "
                        + limit.format(before.value(limit)))
                .collect(Collectors.joining(", "));
    }

    /** The events before this time are too old for {@code event_max_age}; 0 if none are. */
    public long agedBeforeMs(long nowMs) {
        return Math.max(0, nowMs - number(Setting.EVENT_MAX_AGE)) / ageStepMs() * ageStepMs();
    }

    /** The time at which an event becomes too old; {@link Long#MAX_VALUE} if it never does. */
    public long agesAtMs(long eventMs) {
        return erasesByAge()
                ? (eventMs / ageStepMs() + 1) * ageStepMs() + number(Setting.EVENT_MAX_AGE)
                : Long.MAX_VALUE;
    }

    long eventMaxAgeMs() {
        return number(Setting.EVENT_MAX_AGE);
    }

    public boolean erasesByAge() {
        return number(Setting.EVENT_MAX_AGE) != Units.NONE;
    }

    /** The step in which events age: a day, an hour, a minute or a second, so that mostly whole files are removed. */
    private long ageStepMs() {
        long tenthMs = number(Setting.EVENT_MAX_AGE) / 10;
        return tenthMs >= 86_400_000
                ? 86_400_000
                : tenthMs >= 3_600_000 ? 3_600_000 : tenthMs >= 60_000 ? 60_000 : 1_000;
    }

    public long chunkDurationMs() {
        return number(Setting.CHUNK_DURATION);
    }

    public int chunkMaxEvents() {
        return (int) number(Setting.CHUNK_MAX_EVENTS);
    }

    public int chunkMaxBytes() {
        return (int) number(Setting.CHUNK_MAX_BYTES);
    }

    /** True if events arrive in the order of their ids, so that each event is final at once. That takes a single stripe and no acceptance window. */
    public boolean arrivesInOrder() {
        return stripes() == 1 && acceptanceWindowMs() == 0;
    }

    public long acceptanceWindowMs() {
        return number(Setting.ACCEPTANCE_WINDOW);
    }

    public boolean refusesLate() {
        return value(Setting.LATE).equals("refuse");
    }

    public long futureToleranceMs() {
        return number(Setting.FUTURE_TOLERANCE);
    }

    public int tailCapacity() {
        return (int) number(Setting.TAIL_CAPACITY);
    }

    public int stripes() {
        return (int) number(Setting.STRIPES);
    }

    /** Number of the stream's members; 1 for an ordinary stream. */
    public int spread() {
        return (int) number(Setting.SPREAD);
    }

    public long finishAfterIdleMs() {
        return number(Setting.FINISH_AFTER_IDLE);
    }

    public long expireAfterMs() {
        return number(Setting.EXPIRE_AFTER);
    }

    /** True if reads of the Durable Streams protocol renew {@code expire_after}, as appends do. */
    public boolean expiresFromUse() {
        return isSet(values, Setting.EXPIRE_FROM) && expireAfterMs() != Units.NONE;
    }

    /** Unix milliseconds; {@link Units#NONE} if the stream doesn't end at a fixed time. */
    public long expireAtMs() {
        return number(Setting.EXPIRE_AT);
    }

    /** The stream's content type; null if it has none. */
    public @Nullable String contentType() {
        return value(Setting.CONTENT_TYPE) instanceof String type ? type : null;
    }

    /** The prefix of a collection's sources; null for other streams. */
    public @Nullable String collect() {
        return value(Setting.COLLECT) instanceof String prefix ? prefix : null;
    }

    public boolean isCollection() {
        return collect() != null;
    }

    /** The shorter one of the two lifetimes; {@link Units#NONE} if the stream has none. */
    public long lifetimeMs() {
        return Math.min(finishAfterIdleMs(), expireAfterMs());
    }

    public Roll roll() {
        return value(Setting.ROLL).equals("hourly") ? Roll.HOURLY : Roll.DAILY;
    }

    /** All settings as users write them, in the order of {@link Setting}. */
    public Map<String, Object> written() {
        Map<String, Object> written = new LinkedHashMap<>();
        for (Setting setting : Setting.values()) {
            boolean applies = spread() > 1 ? !setting.isLifetime() : setting != Setting.SPREAD;
            if (setting.isOptional() ? isSet(values, setting) : applies) {
                written.put(setting.key(), setting.format(value(setting)));
            }
        }
        return written;
    }

    @Override
    public String toString() {
        return written().toString();
    }
}
