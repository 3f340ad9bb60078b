package dev.tidemark.catalog;

import dev.tidemark.event.id.Problem;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.event.settings.Setting;
import dev.tidemark.event.settings.StreamRule;
import dev.tidemark.event.settings.StreamSettings;
import dev.tidemark.event.settings.Units;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;

/** Decides which settings a stream can have, and fills in the defaults. */
final class SettingRules {
    /** The defaults of adopted streams. Nothing is trimmed in the user's Redis unless a setting asks for that. */
    private static final Map<Setting, Object> ADOPTED = Map.of(
            Setting.LIVE_MAX_EVENTS, Units.NONE,
            Setting.LIVE_MAX_AGE, Units.NONE,
            Setting.LIVE_MAX_BYTES, Units.NONE,
            Setting.ARCHIVE_MAX_AGE, Units.NONE,
            // A kill loses what is only in memory, if the producers have trimmed that already.
            Setting.CHUNK_DURATION, 100L,
            Setting.ACCEPTANCE_WINDOW, 0L,
            Setting.STRIPES, 1L);

    /** The defaults of journals. A journal is read only when it is loaded, and pruned only below its snapshots. */
    private static final StreamSettings JOURNAL = StreamSettings.DEFAULT.with(
            Map.of(Setting.ROLL, "hourly", Setting.LIVE_MAX_EVENTS, 1_000L, Setting.TAIL_CAPACITY, 1L));

    private final StreamSettings managed;
    private final StreamSettings adopted;

    SettingRules(StreamSettings defaults) {
        managed = defaults;
        adopted = defaults.with(ADOPTED);
    }

    long defaultWindowMs() {
        return managed.acceptanceWindowMs();
    }

    StreamSettings defaults(StreamId stream) {
        if (stream.name().isJournal()) {
            return JOURNAL;
        }
        return stream.generation().isAdopted() ? adopted : managed;
    }

    /**
     * The settings to store: those that were chosen, and those that are fixed at creation.
     *
     * @param changes new values; null resets to the default
     */
    Map<Setting, Object> merge(StreamId stream, Map<Setting, ?> chosen, Map<Setting, ?> changes) {
        Map<Setting, Object> merged = new EnumMap<>(Setting.class);
        merged.putAll(chosen);
        changes.forEach((setting, value) -> merged.compute(setting, (same, old) -> value));
        if (merged.get(Setting.COLLECT) instanceof String) {
            merged.putIfAbsent(Setting.STRIPES, 1L);
            merged.putIfAbsent(Setting.ACCEPTANCE_WINDOW, 0L);
        }
        for (Setting setting : Setting.common()) {
            if (setting.fixedAtCreation()) {
                merged.putIfAbsent(setting, defaults(stream).value(setting));
            }
        }
        merged.remove(Setting.SPREAD, 1L);
        merged.remove(Setting.FINISH_AFTER_IDLE, Units.NONE);
        merged.remove(Setting.EXPIRE_AFTER, Units.NONE);
        merged.entrySet()
                .removeIf(chose -> chose.getKey().isOptional()
                        && chose.getValue().equals(chose.getKey().defaultValue()));
        return merged;
    }

    /** The chosen settings of a new stream: the requested ones, and those lifetimes of its rule that the stream can have. */
    Map<Setting, Object> ofNew(StreamId stream, Map<Setting, ?> wanted, List<StreamRule> byName) {
        Map<Setting, Object> own = merge(stream, Map.of(), wanted);
        StreamSettings settings = checked(stream, own);
        Map<Setting, Object> ruled = new EnumMap<>(Setting.class);
        ruled.putAll(StreamRule.lifetimes(byName, stream.name()));
        ruled.keySet()
                .removeIf(lifetime -> wanted.containsKey(lifetime)
                        || (lifetime.isLifetime() && !settings.allows(lifetime))
                        || (lifetime != Setting.EXPIRE_AFTER
                                && stream.generation().isAdopted()));
        return merge(stream, own, ruled);
    }

    /** @throws Problem if the stream can't have these settings */
    StreamSettings checked(StreamId stream, Map<Setting, Object> chosen) {
        if (stream.generation().isAdopted()) {
            for (Setting setting : List.of(Setting.STRIPES, Setting.SPREAD, Setting.ACCEPTANCE_WINDOW, Setting.LATE)) {
                if (!chosen.getOrDefault(setting, setting.defaultValue()).equals(setting.defaultValue())) {
                    throw Problem.badParameter(
                            setting.key(),
                            setting.key() + " isn't possible in an adopted stream: events stand as Redis has them");
                }
            }
        }
        if (stream.generation().isAdopted() && chosen.containsKey(Setting.FINISH_AFTER_IDLE)) {
            throw Problem.badParameter(
                    Setting.FINISH_AFTER_IDLE.key(),
                    "finish_after_idle isn't possible in an adopted stream: only other programs write it");
        }
        for (Setting setting : chosen.keySet()) {
            if (stream.generation().isAdopted() && setting.isOptional()) {
                throw Problem.badParameter(
                        setting.key(),
                        setting.key() + " isn't possible in an adopted stream: only other programs write it");
            }
        }
        try {
            return defaults(stream).with(chosen);
        } catch (IllegalArgumentException e) {
            throw Problem.badRequest(String.valueOf(e.getMessage()));
        }
    }
}
