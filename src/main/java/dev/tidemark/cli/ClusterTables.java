package dev.tidemark.cli;

import dev.tidemark.cli.terminal.Table;
import dev.tidemark.cli.terminal.Terminal;
import io.vertx.core.json.JsonObject;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** Formats the response of {@code GET /v1/cluster} as tables for people. */
record ClusterTables(JsonObject status) {
    List<JsonObject> nodes() {
        return objects("nodes");
    }

    boolean isSettled() {
        return status.getBoolean("settled");
    }

    List<String> problems() {
        return status.getJsonArray("problems").stream()
                .map(problem -> Terminal.inLine(problem.toString()))
                .toList();
    }

    private List<JsonObject> objects(String field) {
        return status.getJsonArray(field).stream().map(JsonObject.class::cast).toList();
    }

    String text() {
        StringBuilder text = new StringBuilder(
                "cluster " + status.getString("name") + ": " + (isSettled() ? "settled" : "not settled") + ", format "
                        + Objects.toString(status.getValue("format"), "unknown") + "\n");
        problems().forEach(problem -> text.append("problem: ").append(problem).append('\n'));
        return text + "\n"
                + Table.of(
                        List.of("NODE", "STATE", "VERSION", "SHARDS", "MAY STOP"),
                        nodes().stream().map(ClusterTables::node).toList())
                + "\n"
                + Table.of(
                        List.of("SHARD", "OWNER", "FOLD LAG", "TIER LAG"),
                        objects("shards").stream().map(ClusterTables::shard).toList());
    }

    private static List<String> node(JsonObject node) {
        return List.of(
                node.getString("name"),
                node.getString("state"),
                Objects.toString(node.getString("version"), "-"),
                Integer.toString(node.getJsonArray("shards").size()),
                (node.getBoolean("may_stop") ? "yes: " : "no: ") + node.getString("reason"));
    }

    private static List<String> shard(JsonObject shard) {
        return List.of(
                shard.getInteger("shard").toString(),
                Objects.toString(shard.getString("owner"), "-")
                        + (Boolean.TRUE.equals(shard.getBoolean("interim")) ? " (interim)" : "")
                        + (shard.getString("waits_for") == null ? "" : " (waiting)"),
                seconds(shard.getLong("fold_lag_ms")),
                seconds(shard.getLong("tier_lag_ms")));
    }

    private static String seconds(@Nullable Long ms) {
        return ms == null ? "-" : String.format(Locale.ROOT, "%.1fs", ms / 1e3);
    }
}
