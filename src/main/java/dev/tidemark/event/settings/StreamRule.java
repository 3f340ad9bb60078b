package dev.tidemark.event.settings;

import dev.tidemark.event.id.Problem;
import dev.tidemark.event.id.StreamName;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * The lifetimes and the retention that new streams get by their names. Written as {@code prefix=runs/;finish_after_idle=5m;expire_after=24h}.
 *
 * @param prefix beginning of the names; empty for all
 */
public record StreamRule(String prefix, Map<Setting, Object> lifetimes) {

    private static final Pattern WRITTEN =
            Pattern.compile("prefix=([^\\p{Cntrl}]{0,200}?);((?:\\w+=[^;]*;){0,15}\\w+=[^;]*)");
    private static final List<Setting> ALLOWED = List.of(
            Setting.FINISH_AFTER_IDLE,
            Setting.EXPIRE_AFTER,
            Setting.EVENT_MAX_AGE,
            Setting.ARCHIVE_MAX_AGE,
            Setting.ARCHIVE_MAX_BYTES,
            Setting.LIVE_MAX_AGE,
            Setting.LIVE_MAX_BYTES,
            Setting.LIVE_MAX_EVENTS);

    /** @throws IllegalArgumentException saying what is allowed */
    public static StreamRule parse(String text) {
        Matcher rule = WRITTEN.matcher(text);
        if (!rule.matches() || rule.group(1).matches(".*;\\w+=.*")) {
            throw wrong(text);
        }
        Map<Setting, Object> lifetimes = new EnumMap<>(Setting.class);
        for (String pair : rule.group(2).split(";", -1)) {
            String[] parts = pair.split("=", 2);
            Setting setting = Setting.byKey(parts[0]);
            if (setting == null
                    || !ALLOWED.contains(setting)
                    || lifetimes.put(setting, setting.parse(parts[1])) != null) {
                throw wrong(text);
            }
        }
        return new StreamRule(rule.group(1), Map.copyOf(lifetimes));
    }

    private static IllegalArgumentException wrong(String text) {
        return new IllegalArgumentException(
                "'" + Problem.quote(text) + "' isn't a rule; allowed is a prefix without comma, with one or more of "
                        + ALLOWED.stream().map(Setting::key).collect(Collectors.joining(", "))
                        + ", such as { prefix: \"runs/\", finish_after_idle: 5m, expire_after: 24h }");
    }

    /** The lifetimes of the first rule that matches a name. */
    public static Map<Setting, Object> lifetimes(List<StreamRule> rules, StreamName name) {
        return rules.stream()
                .filter(rule -> !name.isJournal() && name.value().startsWith(rule.prefix))
                .findFirst()
                .map(StreamRule::lifetimes)
                .orElse(Map.of());
    }
}
