package dev.tidemark.client;

import java.util.AbstractMap;
import java.util.Collections;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** The headers of an event that was read. Their names are in lower case, and lookups ignore case. Immutable. */
final class EventHeaders extends AbstractMap<String, String> {
    private final Map<String, String> byName;

    EventHeaders(Map<String, String> byName) {
        this.byName = Collections.unmodifiableMap(byName);
    }

    @Override
    public @Nullable String get(@Nullable Object name) {
        return name instanceof String text ? byName.get(text.toLowerCase(Locale.ROOT)) : null;
    }

    @Override
    public boolean containsKey(@Nullable Object name) {
        return get(name) != null;
    }

    @Override
    public Set<Map.Entry<String, String>> entrySet() {
        return byName.entrySet();
    }
}
