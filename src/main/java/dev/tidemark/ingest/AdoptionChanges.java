package dev.tidemark.ingest;

import dev.tidemark.event.id.Problem;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.event.settings.Adoption;
import dev.tidemark.event.settings.Units;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Parses the settings of an adoption: the key to adopt, and the rules for trimming that key. */
final class AdoptionChanges {
    private static final String ADOPT = "adopt";
    private static final String HOLD = "hold";
    private static final String RESPECT_GROUPS = "respect_groups";
    private static final String IGNORE_GROUPS = "ignore_groups";
    private static final String IGNORE_IDLE = "ignore_idle";

    private AdoptionChanges() {}

    /**
     * Takes the settings of an adoption out of the others.
     *
     * @param written settings by name, as written; those of an adoption are removed
     * @param before the adoption of the existing stream; null if there is none
     * @return null if the stream isn't to be adopted
     * @throws Problem {@link Problem.Kind#BAD_REQUEST} naming the setting, what is wrong and what is allowed
     */
    static @Nullable Adoption take(StreamName name, Map<String, @Nullable Object> written, @Nullable Adoption before) {
        Object adopt = written.remove(ADOPT);
        boolean changesRules =
                written.keySet().stream().anyMatch(Set.of(HOLD, RESPECT_GROUPS, IGNORE_GROUPS, IGNORE_IDLE)::contains);
        if (adopt == null && (before == null || !changesRules)) {
            return null;
        }
        Adoption from = adopt == null ? Objects.requireNonNull(before) : from(name, adopt, before);
        return new Adoption(
                from.source(),
                from.key(),
                take(written, HOLD, AdoptionChanges::holds, from.hold()),
                take(written, RESPECT_GROUPS, AdoptionChanges::respectsGroups, from.respectGroups()),
                take(written, IGNORE_GROUPS, AdoptionChanges::ignored, from.ignoreGroups()),
                take(written, IGNORE_IDLE, AdoptionChanges::idleMs, from.ignoreIdleMs()));
    }

    private static Adoption from(StreamName name, Object adopt, @Nullable Adoption before) {
        if (!(adopt instanceof Map<?, ?> fields)) {
            throw Problem.badParameter(
                    ADOPT, "adopt must be an object, such as {\"source\":\"shop\",\"key\":\"orders\"}");
        }
        Set<String> unknown = new TreeSet<>();
        fields.keySet().forEach(field -> unknown.add(String.valueOf(field)));
        unknown.removeAll(Set.of("source", "key"));
        if (!unknown.isEmpty()) {
            throw Problem.badParameter(
                    ADOPT, "adopt has '" + Problem.quote(unknown.iterator().next()) + "'; allowed are source and key");
        }
        Adoption named = new Adoption(text(fields, "source", ""), text(fields, "key", name.value()));
        return before == null || !before.key().equals(named.key())
                ? named
                : new Adoption(
                        named.source().isEmpty() ? before.source() : named.source(),
                        named.key(),
                        before.hold(),
                        before.respectGroups(),
                        before.ignoreGroups(),
                        before.ignoreIdleMs());
    }

    private static String text(Map<?, ?> fields, String field, String missing) {
        Object value = fields.get(field);
        if (value == null) {
            return missing;
        }
        if (!(value instanceof String text) || text.isEmpty()) {
            throw Problem.badParameter(ADOPT + "." + field, "adopt." + field + " must be a text that isn't empty");
        }
        return text;
    }

    /** Removes a rule from {@code written} and reads it; {@code before} if it isn't there. */
    private static <T> T take(
            Map<String, @Nullable Object> written, String rule, Function<@Nullable Object, T> reader, T before) {
        return written.containsKey(rule) ? reader.apply(written.remove(rule)) : before;
    }

    private static boolean holds(@Nullable Object value) {
        return switch (String.valueOf(value)) {
            case "true" -> true;
            case "false", "null" -> false;
            default -> throw wrong(HOLD, value, "true or false");
        };
    }

    private static boolean respectsGroups(@Nullable Object value) {
        return switch (String.valueOf(value)) {
            case "all", "null" -> true;
            case "none" -> false;
            default -> throw wrong(RESPECT_GROUPS, value, "all or none");
        };
    }

    private static List<String> ignored(@Nullable Object value) {
        if (value == null) {
            return List.of();
        }
        if (value instanceof List<?> list) {
            return list.stream().map(String::valueOf).toList();
        }
        if (value instanceof String text) {
            return text.isEmpty() ? List.of() : List.of(text.split(","));
        }
        throw wrong(IGNORE_GROUPS, value, "a list of names");
    }

    private static long idleMs(@Nullable Object value) {
        if (value == null || value.equals("none")) {
            return 0;
        }
        try {
            return Units.parseDurationMs(String.valueOf(value));
        } catch (IllegalArgumentException e) {
            throw wrong(IGNORE_IDLE, value, "none, or a duration such as 7d");
        }
    }

    private static Problem wrong(String setting, @Nullable Object value, String allowed) {
        return Problem.badParameter(
                setting, setting + " is '" + Problem.quote(String.valueOf(value)) + "'; allowed is " + allowed);
    }
}
