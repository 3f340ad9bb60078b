package dev.tidemark.catalog;

import dev.tidemark.event.Aged;
import dev.tidemark.event.ErasedCopies;
import dev.tidemark.event.Erasure;
import dev.tidemark.event.id.Generation;
import dev.tidemark.event.id.Position;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.Set;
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
 *
 * <p>A collection may have {@code "copies":{"stamp":…,"sources":{"GENERATION":{"through":"…-2","singles":["…-7"],"last":"…-9"}}}}. An
 * older server drops that too, and shows the copies that aren't swept.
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
                            .put("singles", json(aged.singles())));
        }
        if (!erasure.copies().isEmpty()) {
            json.put("copies", json(erasure.copies()));
        }
        JsonObject proofs = new JsonObject();
        erasure.proofs().forEach((id, cursor) -> proofs.put(id.entryId(), cursor));
        return proofs.isEmpty() ? json : json.put("proofs", proofs);
    }

    private static JsonArray json(Set<Position> events) {
        return new JsonArray(events.stream().map(Position::entryId).toList());
    }

    private static JsonObject json(ErasedCopies copies) {
        JsonObject sources = new JsonObject();
        copies.sources()
                .forEach((generation, source) -> sources.put(
                        new Generation(generation).toString(),
                        new JsonObject()
                                .put("through", source.through().entryId())
                                .put("singles", json(source.singles()))
                                .put("last", source.lastCopy().entryId())));
        return new JsonObject().put("stamp", copies.stamp()).put("sources", sources);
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
                aged == null ? Aged.noneBelow(through) : aged(aged),
                copies(json.getJsonObject("copies", new JsonObject())));
    }

    private static ErasedCopies copies(JsonObject json) {
        NavigableMap<Long, ErasedCopies.Source> sources = new TreeMap<>();
        json.getJsonObject("sources", new JsonObject()).forEach(one -> {
            Generation generation = Generation.parseOrNull(one.getKey());
            if (generation == null) {
                throw new IllegalArgumentException("'" + one.getKey() + "' is no generation");
            }
            JsonObject source = (JsonObject) one.getValue();
            sources.put(
                    generation.number(),
                    new ErasedCopies.Source(
                            Position.ofEntryId(source.getString("through", "")),
                            singles(source),
                            Position.ofEntryId(source.getString("last", ""))));
        });
        return ErasedCopies.of(sources, json.getLong("stamp", 0L));
    }

    private static NavigableSet<Position> singles(JsonObject json) {
        NavigableSet<Position> singles = new TreeSet<>();
        json.getJsonArray("singles", new JsonArray()).forEach(id -> singles.add(Position.ofEntryId((String) id)));
        return singles;
    }

    private static Aged aged(JsonObject json) {
        return new Aged(
                Position.ofEntryId(json.getString("requested", "")),
                Position.ofEntryId(json.getString("by_event_age", "")),
                singles(json));
    }
}
