package dev.tidemark.http.exchange;

import dev.tidemark.event.id.Problem;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.event.settings.Setting;
import dev.tidemark.event.settings.StreamRule;
import dev.tidemark.event.settings.Units;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Keeps a writer from deleting events by a short lifetime, which is a deletion, and so needs the right {@code manage}.
 * The check ignores whether the stream exists, so a writer's result doesn't depend on who comes first.
 */
public final class LifetimeRight {
    private static final List<Setting> AGE_LIMITS = List.of(Setting.EVENT_MAX_AGE, Setting.ARCHIVE_MAX_AGE);

    private LifetimeRight() {}

    /** The check of an append's lifetimes, for each of its streams. Any thread may use it. */
    public static Consumer<StreamName> of(Exchange exchange, Map<Setting, ?> lifetimes) {
        return of(exchange, lifetimes.get(Setting.EXPIRE_AFTER) instanceof Long ms ? ms : Units.NONE);
    }

    /**
     * @param lifetimeMs the least time that the stream would outlive an append: 0 with a fixed end, and {@link
     *     Units#NONE} if it wouldn't expire
     */
    public static Consumer<StreamName> of(Exchange exchange, long lifetimeMs) {
        if (lifetimeMs == Units.NONE) {
            return stream -> {};
        }
        List<StreamRule> rules = exchange.edge.options.streamRules();
        Predicate<StreamName> onlyWrites = exchange.caller().onlyWrites();
        return stream -> {
            long keptMs = keptMs(StreamRule.lifetimes(rules, stream));
            if (lifetimeMs < keptMs && onlyWrites.test(stream)) {
                throw new Problem(
                                Problem.Kind.FORBIDDEN,
                                "a fixed end, or a lifetime that is shorter than the rule for stream '" + stream + "' ("
                                        + Setting.EXPIRE_AFTER.format(keptMs) + ") needs the right 'manage'")
                        .with("stored", Problem.Stored.NO.text());
            }
        };
    }

    /** The time for which a rule keeps events: its lifetime, or else its lower age limit. 0 if it names none. */
    private static long keptMs(Map<Setting, Object> rule) {
        return rule.get(Setting.EXPIRE_AFTER) instanceof Long ms
                ? ms
                : AGE_LIMITS.stream()
                        .flatMap(limit -> Stream.ofNullable((Long) rule.get(limit)))
                        .min(Long::compare)
                        .orElse(0L);
    }
}
