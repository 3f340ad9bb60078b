package dev.tidemark.client;

import dev.tidemark.client.wire.JsonFields;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/**
 * The state of a consumer group at one moment.
 *
 * @param settings by name, as text; without {@code filter} if there is none
 * @param position id of the last event that was delivered or passed; null before the first
 * @param missed number of events that were gone before the group could deliver them; a gap of unknown size counts as one
 * @param behind number of events above the position, if the server knows it
 * @param behindMs age of the oldest event above the position, if the server knows it; 0 if there is none
 * @param consumers by name; empty in a list of groups
 * @param trouble the reason why takes return nothing new; empty if nothing is wrong
 */
public record GroupInfo(
        String name,
        Map<String, String> settings,
        @Nullable String position,
        long acknowledged,
        long pending,
        long dead,
        long missed,
        OptionalLong behind,
        OptionalLong behindMs,
        int consumerCount,
        List<Consumer> consumers,
        String trouble) {

    /**
     * A consumer of the group.
     *
     * @param pending number of its pending events
     * @param idleMs time since its last call
     */
    public record Consumer(String name, long pending, long idleMs) {}

    /** The setting {@code order_key}: the path of the key whose events are delivered one after the other. Empty if the group has none. */
    public Optional<String> orderKey() {
        return Optional.ofNullable(settings.get("order_key"));
    }

    static GroupInfo of(JsonFields fields) {
        byte[] written = fields.raw("settings");
        if (written == null) {
            throw new JsonFields.Malformed("a group without settings");
        }
        JsonFields all = JsonFields.of(written);
        Map<String, String> settings = new LinkedHashMap<>();
        all.names().stream()
                .filter(name -> all.text(name) != null)
                .forEach(name -> settings.put(name, all.text(name, "")));
        return new GroupInfo(
                fields.text("group", ""),
                Collections.unmodifiableMap(settings),
                fields.text("position"),
                fields.number("acknowledged", 0),
                fields.number("pending", 0),
                fields.number("dead", 0),
                fields.number("missed", 0),
                optional(fields, "behind"),
                optional(fields, "behind_ms"),
                (int) fields.number("consumer_count", 0),
                fields.objects("consumers").stream()
                        .map(one ->
                                new Consumer(one.text("name", ""), one.number("pending", 0), one.number("idle_ms", 0)))
                        .toList(),
                fields.text("trouble", ""));
    }

    static OptionalLong optional(JsonFields fields, String name) {
        return fields.text(name) == null ? OptionalLong.empty() : OptionalLong.of(fields.number(name, 0));
    }
}
