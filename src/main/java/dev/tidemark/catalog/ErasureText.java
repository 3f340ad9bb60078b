package dev.tidemark.catalog;

import dev.tidemark.event.Aged;
import dev.tidemark.event.Erasure;
import dev.tidemark.event.id.Position;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * The JSON form of an {@link Erasure} in a stream's record.
 *
 * <pre>
 * {"through":"…-4","events":5,"next":"…-5","stamp":1764440000123,"singles":{"…-9":1764440000456},"swept":0,"since":1764440000123}
 * </pre>
 *
 * If age limits have raised the horizon, or a request has named pruned events, it also has {@code "aged":{"requested":"…-1","by_event_age":"…-1","singles":["…-3"]}}. An older
 * server drops that, and exactly the erasures then count as requested.
 */
final class ErasureText {
    private ErasureText() {}

    static JsonObject json(Erasure erasure) {
        JsonObject singles = new JsonObject();
        erasure.singles().forEach((id, stamp) -> singles.put(id.entryId(), stamp));
        Erasure.Horizon horizon = erasure.horizon();
        JsonObject json = new JsonObject()
                .put("through", horizon.last().entryId())
                .put("events", horizon.events())
                .put("next", horizon.next().entryId())
                .put("stamp", horizon.stamp())
                .put("singles", singles)
                .put("swept", erasure.swept())
                .put("since", erasure.sinceMs());
        Aged aged = erasure.aged();
        if (!aged.equals(Aged.noneBelow(horizon.last()))) {
            json.put(
                    "aged",
                    new JsonObject()
                            .put("requested", aged.requested().entryId())
                            .put("by_event_age", aged.byEventAge().entryId())
                            .put(
                                    "singles",
                                    new JsonArray(aged.singles().stream()
                                            .map(Position::entryId)
                                            .toList())));
        }
        JsonObject proofs = new JsonObject();
        erasure.proofs().forEach((id, cursor) -> proofs.put(id.entryId(), cursor));
        return proofs.isEmpty() ? json : json.put("proofs", proofs);
    }

    static Erasure of(@Nullable JsonObject json) {
        if (json == null) {
            return Erasure.NONE;
        }
        NavigableMap<Position, Long> singles = new TreeMap<>();
        json.getJsonObject("singles", new JsonObject())
                .forEach(one -> singles.put(Position.ofEntryId(one.getKey()), ((Number) one.getValue()).longValue()));
        NavigableMap<Position, String> proofs = new TreeMap<>();
        json.getJsonObject("proofs", new JsonObject())
                .forEach(one -> proofs.put(Position.ofEntryId(one.getKey()), (String) one.getValue()));
        Position through = Position.ofEntryId(json.getString("through", ""));
        JsonObject aged = json.getJsonObject("aged");
        return new Erasure(
                new Erasure.Horizon(
                        through,
                        json.getLong("events", 0L),
                        Position.ofEntryId(json.getString("next", "")),
                        json.getLong("stamp", 0L)),
                singles,
                proofs,
                json.getLong("swept", 0L),
                json.getLong("since", 0L),
                aged == null ? Aged.noneBelow(through) : aged(aged));
    }

    private static Aged aged(JsonObject json) {
        NavigableSet<Position> singles = new TreeSet<>();
        json.getJsonArray("singles", new JsonArray()).forEach(id -> singles.add(Position.ofEntryId((String) id)));
        return new Aged(
                Position.ofEntryId(json.getString("requested", "")),
                Position.ofEntryId(json.getString("by_event_age", "")),
                singles);
    }
}
