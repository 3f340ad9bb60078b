package dev.tidemark.ingest;

import dev.tidemark.event.id.Problem;
import dev.tidemark.event.settings.Setting;
import java.util.EnumMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Reads the settings that a user wants to change. */
final class SettingChanges {
    private SettingChanges() {}

    /**
     * The changes as values; null resets a setting.
     *
     * @param written settings by name: strings, whole numbers or null
     * @throws Problem {@link Problem.Kind#BAD_REQUEST} naming the setting, what is wrong and what is allowed
     */
    static Map<Setting, @Nullable Object> parse(Map<String, @Nullable Object> written) {
        Map<Setting, @Nullable Object> changes = new EnumMap<>(Setting.class);
        written.forEach((key, value) -> {
            try {
                Setting setting = Setting.named(key);
                changes.put(setting, value == null ? null : setting.parse(value));
            } catch (IllegalArgumentException e) {
                throw Problem.badParameter(Problem.quote(key), String.valueOf(e.getMessage()));
            }
        });
        return changes;
    }
}
