package dev.tidemark.http.forward;

import dev.tidemark.backend.ShardMap;
import dev.tidemark.event.id.Problem;
import dev.tidemark.http.ListQuery;
import dev.tidemark.http.exchange.Exchange;
import io.vertx.core.Future;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.util.List;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** A page of the list of streams, put together from the pages of all nodes. Names the shards that no node has answered for. */
final class StreamList {
    /** Header in which a node names the shards of its page. */
    private static final String SHARDS = "tidemark-shards";

    private static final long ANSWER_MS = 2_000;

    /** Time in which all are asked again if a shard is missing, because it may be on its way to another node. */
    private static final long MOVE_NS = 1_000_000_000;

    private static final long AGAIN_MS = 200;

    private final Exchange exchange;
    private final ShardMap shards;
    private final NodeConnections nodes;
    private final int limit;
    private final long beganNs;

    private record Page(List<String> shards, Buffer body) {}

    /** @throws Problem if every node would refuse the request */
    StreamList(Exchange exchange, ShardMap shards, NodeConnections nodes) {
        this.exchange = exchange;
        this.shards = shards;
        this.nodes = nodes;
        limit = ListQuery.of(exchange.target.query()).limit();
        exchange.caller().mustBeKnown();
        beganNs = nodes.clock.monotonicNs();
    }

    /** Tells the node that asks which shards this node's page is about: those that were here both before and after it was made. */
    static void nameOwnShards(Exchange exchange, ShardMap shards) {
        List<Integer> before = IntStream.range(0, shards.shards())
                .filter(shards::isHere)
                .boxed()
                .toList();
        exchange.response.headersEndHandler(made -> exchange.response.putHeader(
                SHARDS,
                before.stream().filter(shards::isHere).map(String::valueOf).collect(Collectors.joining(","))));
    }

    Future<Buffer> gather() {
        List<Future<Page>> asked = IntStream.range(0, shards.shards())
                .mapToObj(shards::url)
                .filter(Objects::nonNull)
                .distinct()
                .map(this::ask)
                .toList();
        return Future.join(asked)
                .transform(done -> gathered(asked.stream()
                        .filter(Future::succeeded)
                        .map(Future::result)
                        .toList()));
    }

    private Future<Page> ask(String url) {
        return nodes.prepare(exchange, url, false)
                .compose(question -> question.setMethod(HttpMethod.GET)
                        .idleTimeout(ANSWER_MS)
                        .send())
                .expecting(answer -> answer.statusCode() == 200)
                .compose(answer -> answer.body()
                        .map(body -> new Page(List.of(answer.getHeader(SHARDS).split(",", -1)), body)))
                .timeout(ANSWER_MS, TimeUnit.MILLISECONDS);
    }

    private Future<Buffer> gathered(List<Page> pages) {
        List<Integer> missing = IntStream.range(0, shards.shards())
                .filter(shard -> pages.stream().noneMatch(page -> page.shards.contains(Integer.toString(shard))))
                .boxed()
                .toList();
        if (!missing.isEmpty() && nodes.clock.monotonicNs() - beganNs < MOVE_NS) {
            return nodes.vertx.timer(AGAIN_MS).compose(passed -> gather());
        }
        return pages.isEmpty()
                ? Future.failedFuture(
                        Problem.unavailable(Problem.Stored.NO, "no node of the cluster serves a shard now"))
                : nodes.vertx.executeBlocking(
                        () -> join(pages, missing).toBuffer().appendString("\n"));
    }

    private JsonObject join(List<Page> pages, List<Integer> missing) {
        NavigableMap<String, JsonObject> streams = new TreeMap<>();
        boolean more = false;
        for (Page page : pages) {
            JsonObject json = page.body.toJsonObject();
            json.getJsonArray("streams").stream()
                    .map(JsonObject.class::cast)
                    .forEach(stream -> streams.put(stream.getString("stream"), stream));
            more |= json.getValue("next") != null;
        }
        while (streams.size() > limit) {
            streams.pollLastEntry();
            more = true;
        }
        JsonObject all = JsonObject.of("streams", new JsonArray(List.copyOf(streams.values())));
        all.put("next", more ? streams.lastKey() : null);
        return missing.isEmpty() ? all : all.put("complete", false).put("missing_shards", new JsonArray(missing));
    }
}
