package dev.tidemark.event.settings;

import java.util.List;

/**
 * The Redis stream that an adopted stream comes from, and the rules for trimming there.
 *
 * @param source name of the Redis, from the configuration
 * @param key the key that other programs write
 * @param hold true if the key has a consumer group of Tidemark even without a window, so that others don't trim beyond the archive
 * @param respectGroups true if a trim leaves whatever a consumer group still needs
 * @param ignoreGroups names of consumer groups that never keep a trim from going on
 * @param ignoreIdleMs groups that were idle for longer don't, either; 0 for none
 */
public record Adoption(
        String source, String key, boolean hold, boolean respectGroups, List<String> ignoreGroups, long ignoreIdleMs) {
    public Adoption {
        ignoreGroups = List.copyOf(ignoreGroups);
    }

    /** The same adoption from a source of that name. */
    public Adoption in(String otherSource) {
        return new Adoption(otherSource, key, hold, respectGroups, ignoreGroups, ignoreIdleMs);
    }

    /** True if the other one is of the same key in the same source. */
    public boolean isSameKey(Adoption other) {
        return source.equals(other.source) && key.equals(other.key);
    }

    /** An adoption with the default rules. */
    public Adoption(String source, String key) {
        this(source, key, false, true, List.of(), 0);
    }
}
