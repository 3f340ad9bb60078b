package dev.tidemark.http.forward;

import dev.tidemark.http.ListQuery;
import dev.tidemark.http.NameRange;
import io.vertx.core.Future;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Makes the page of an older node, which knows neither {@code prefix} nor {@code delimiter}, from pages of its flat list. One event loop. */
final class FlatListWalk {
    /** Streams in one request. Few, because all but one are wasted in a large folder. */
    private static final int STEP = 25;

    private final ListQuery query;
    private final NameRange range;
    private final Function<String, Future<NodePage>> node;
    private final BooleanSupplier hasTime;

    private final JsonArray streams = new JsonArray();
    private final JsonArray folders = new JsonArray();
    /** The shards that every response so far has covered. */
    private @Nullable List<String> shards;
    /** The last name or folder that was seen. */
    private String last = "";

    /**
     * @param node sends a request for a path with its query
     * @param hasTime false once the page must end, even if it is short
     */
    FlatListWalk(ListQuery query, Function<String, Future<NodePage>> node, BooleanSupplier hasTime) {
        this.query = query;
        this.node = node;
        this.hasTime = hasTime;
        range = query.range();
    }

    Future<NodePage> page() {
        return after(range.flatStart());
    }

    private Future<NodePage> after(String name) {
        return node.apply("/v1/streams?limit=" + STEP + "&seam=" + query.withSeam() + parameter("after", name)
                        + parameter("contains", query.part()))
                .compose(this::take);
    }

    private static String parameter(String name, String value) {
        return value.isEmpty() ? "" : "&" + name + "=" + URLEncoder.encode(value, StandardCharsets.UTF_8);
    }

    private Future<NodePage> take(NodePage flat) {
        List<String> covered = shards == null
                ? flat.shards()
                : shards.stream().filter(flat.shards()::contains).toList();
        shards = covered;
        JsonObject body = flat.body().toJsonObject();
        body.getJsonArray("streams").forEach(stream -> add((JsonObject) stream));
        boolean hasPassed = last.compareTo(range.prefix()) > 0 && !last.startsWith(range.prefix());
        boolean more = !hasPassed && body.getValue("next") != null;
        if (more && streams.size() + folders.size() <= query.limit() && hasTime.getAsBoolean()) {
            return after(range.past(last));
        }
        JsonObject page = JsonObject.of("streams", streams, "next", more ? last : null);
        return Future.succeededFuture(
                new NodePage(covered, (range.withFolders() ? page.put("prefixes", folders) : page).toBuffer()));
    }

    private void add(JsonObject stream) {
        String name = stream.getString("stream");
        String folder = range.folderOf(name);
        if (folder == null && name.startsWith(range.prefix())) {
            streams.add(stream);
        } else if (folder != null && !folder.equals(last)) {
            folders.add(folder);
        }
        last = folder == null ? name : folder;
    }
}
