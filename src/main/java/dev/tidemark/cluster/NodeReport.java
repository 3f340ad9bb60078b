package dev.tidemark.cluster;

import dev.tidemark.backend.Health;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * A node's report about itself, for the status of the cluster. Nodes of different versions exchange it, so fields may
 * only be added:
 *
 * <pre>
 * {"id":"a-3f0a91c2","version":"0.2.0","line":"0 http://…","faults":["disk: …"],
 *  "shards":{"4":{"interim":false,"fold_lag_ms":120,"tier_lag_ms":0,"tier_trouble":""}}}
 * </pre>
 *
 * @param line the node's current line, which is newer than the one in the table, and available without Redis
 * @param faults descriptions of its failing checks, its {@link Fitness} and a start that has just failed
 * @param shards the lags of the shards that it serves
 */
record NodeReport(String id, String version, NodeLine line, List<String> faults, Map<Integer, Health.Lags> shards) {
    JsonObject json() {
        JsonObject lags = new JsonObject();
        shards.forEach((shard, of) -> lags.put(
                shard.toString(),
                JsonObject.of(
                        "interim",
                        of.isInterim(),
                        "fold_lag_ms",
                        of.foldMs(),
                        "tier_lag_ms",
                        of.tierMs(),
                        "tier_trouble",
                        of.tierTrouble())));
        return JsonObject.of(
                "id", id, "version", version, "line", line.text(0), "faults", new JsonArray(faults), "shards", lags);
    }

    static NodeReport of(JsonObject json) {
        Map<Integer, Health.Lags> shards = new TreeMap<>();
        JsonObject lags = json.getJsonObject("shards");
        for (String shard : lags.fieldNames()) {
            JsonObject of = lags.getJsonObject(shard);
            shards.put(
                    Integer.valueOf(shard),
                    new Health.Lags(
                            of.getBoolean("interim"),
                            of.getLong("fold_lag_ms"),
                            of.getLong("tier_lag_ms"),
                            of.getString("tier_trouble")));
        }
        return new NodeReport(
                json.getString("id"),
                json.getString("version"),
                NodeLine.of(json.getString("line")),
                json.getJsonArray("faults").stream().map(String::valueOf).toList(),
                shards);
    }
}
