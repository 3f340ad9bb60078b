package dev.tidemark.ingest;

import dev.tidemark.event.settings.Setting;
import dev.tidemark.event.settings.StreamSettings;
import java.util.Map;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Warns a writer that its stream doesn't have the lifetimes that the append names. */
final class LifetimeHint {
    private LifetimeHint() {}

    /** Adds to the response's other hint, if a lifetime differs. */
    static @Nullable String after(@Nullable String other, Map<Setting, ?> named, StreamSettings actual) {
        if (named.isEmpty() || actual.values().entrySet().containsAll(named.entrySet())) {
            return other;
        }
        String kept = named.keySet().stream()
                .filter(lifetime -> !actual.value(lifetime).equals(named.get(lifetime)))
                .sorted()
                .map(lifetime -> lifetime.key() + "=" + lifetime.format(actual.value(lifetime)))
                .collect(Collectors.joining(" and "));
        return (other == null ? "" : other + "; ") + "the stream keeps " + kept
                + ", because only the append that creates a stream sets its lifetimes; change them with PUT or 'tidemark streams set'";
    }
}
