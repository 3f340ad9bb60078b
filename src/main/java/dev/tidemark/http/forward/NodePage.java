package dev.tidemark.http.forward;

import io.vertx.core.buffer.Buffer;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.TreeMap;

/**
 * One node's page of a list. Each of its arrays is sorted by stream, and holds names or objects with a {@code stream}.
 *
 * @param shards the numbers of the shards that the page covers
 */
record NodePage(List<String> shards, Buffer body) {
    private record Entry(String array, Object value) {}

    /** Merges pages into one, which ends with the name that brings it to {@code limit} entries, or where the shortest page ends. */
    static JsonObject merge(List<NodePage> pages, int limit) {
        List<JsonObject> bodies =
                pages.stream().map(page -> page.body.toJsonObject()).toList();
        JsonObject merged = new JsonObject();
        NavigableMap<String, List<Entry>> byName = new TreeMap<>();
        for (JsonObject body : bodies) {
            arraysOf(body).forEach(array -> merged.put(array, new JsonArray()));
            // Several nodes may list the same folder, or the streams of a shard that moves.
            byName.putAll(entriesOf(body));
        }
        String next = bodies.stream()
                .map(body -> body.getString("next"))
                .filter(Objects::nonNull)
                .min(Comparator.naturalOrder())
                .orElse(null);
        int count = 0;
        for (var named : (next == null ? byName : byName.headMap(next, true)).entrySet()) {
            if (count >= limit) {
                return merged.put("next", byName.lowerKey(named.getKey()));
            }
            named.getValue().forEach(entry -> merged.getJsonArray(entry.array).add(entry.value));
            count += named.getValue().size();
        }
        return merged.put("next", next);
    }

    private static List<String> arraysOf(JsonObject body) {
        return body.fieldNames().stream()
                .filter(field -> body.getValue(field) instanceof JsonArray)
                .toList();
    }

    private static Map<String, List<Entry>> entriesOf(JsonObject body) {
        Map<String, List<Entry>> entries = new HashMap<>();
        for (String array : arraysOf(body)) {
            for (Object value : body.getJsonArray(array)) {
                String name = value instanceof JsonObject object ? object.getString("stream") : (String) value;
                entries.computeIfAbsent(name, first -> new ArrayList<>()).add(new Entry(array, value));
            }
        }
        return entries;
    }
}
