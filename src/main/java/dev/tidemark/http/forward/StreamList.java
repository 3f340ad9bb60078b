package dev.tidemark.http.forward;

import dev.tidemark.backend.ShardMap;
import dev.tidemark.event.id.Problem;
import dev.tidemark.http.ListQuery;
import dev.tidemark.http.exchange.Exchange;
import dev.tidemark.http.group.AllGroups;
import io.vertx.core.Future;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpClientResponse;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** A page of the list of streams or of their groups, put together from the pages of all nodes. Names the shards that no node has responded for. */
final class StreamList {
    /** Header in which a node names the shards of its page. */
    private static final String SHARDS = "tidemark-shards";

    private static final String STREAMS = "/v1/streams";
    private static final String GROUPS = "/v1/groups";

    private static final long RESPONSE_MS = 2_000;

    /** Time for which all nodes are asked again if a shard is missing, because the shard may be moving to another node. */
    private static final long MOVE_NS = 1_000_000_000;

    private static final long RETRY_MS = 200;

    private final Exchange exchange;
    private final ShardMap shards;
    private final NodeConnections nodes;
    private final int limit;
    private final long beganNs;

    /** @throws Problem if every node would refuse the request */
    StreamList(Exchange exchange, ShardMap shards, NodeConnections nodes) {
        this.exchange = exchange;
        this.shards = shards;
        this.nodes = nodes;
        String query = exchange.target.query();
        limit = exchange.target.path().equals(STREAMS)
                ? ListQuery.of(query).limit()
                : AllGroups.Query.of(query).limit();
        exchange.caller().requireKnown();
        beganNs = nodes.clock.monotonicNs();
    }

    static boolean isAt(String path) {
        return path.equals(STREAMS) || path.equals(GROUPS);
    }

    /** Names, in a header for the requesting node, the shards that this node's page covers: those that were here both before and after the page was built. */
    static void nameOwnShards(Exchange exchange, ShardMap shards) {
        exchange.pageWithinMs = RESPONSE_MS / 2;
        List<Integer> before = IntStream.range(0, shards.shards())
                .filter(shards::isHere)
                .boxed()
                .toList();
        exchange.response.headersEndHandler(made -> exchange.response.putHeader(
                SHARDS,
                before.stream().filter(shards::isHere).map(String::valueOf).collect(Collectors.joining(","))));
    }

    Future<Buffer> gather() {
        List<Future<NodePage>> asked = IntStream.range(0, shards.shards())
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

    /** Requests one node's page. */
    private Future<NodePage> ask(String url) {
        return nodes.prepare(exchange, url, false)
                .compose(question -> question.setMethod(HttpMethod.GET)
                        .idleTimeout(RESPONSE_MS)
                        .send())
                .compose(StreamList::pageOf)
                .timeout(RESPONSE_MS, TimeUnit.MILLISECONDS);
    }

    private static Future<NodePage> pageOf(HttpClientResponse response) {
        return response.statusCode() == 200
                ? response.body()
                        .map(body ->
                                new NodePage(List.of(response.getHeader(SHARDS).split(",", -1)), body))
                : Future.failedFuture("the node responded with status " + response.statusCode());
    }

    private Future<Buffer> gathered(List<NodePage> pages) {
        List<Integer> missing = IntStream.range(0, shards.shards())
                .filter(shard -> pages.stream().noneMatch(page -> page.shards().contains(Integer.toString(shard))))
                .boxed()
                .toList();
        if (!missing.isEmpty() && nodes.clock.monotonicNs() - beganNs < MOVE_NS) {
            return nodes.vertx.timer(RETRY_MS).compose(passed -> gather());
        }
        return pages.isEmpty()
                ? Future.failedFuture(
                        Problem.unavailable(Problem.Stored.NO, "no node of the cluster serves a shard now"))
                : nodes.vertx.executeBlocking(
                        () -> join(pages, missing).toBuffer().appendString("\n"));
    }

    private JsonObject join(List<NodePage> pages, List<Integer> missing) {
        JsonObject all = NodePage.merge(pages, limit);
        return missing.isEmpty() ? all : all.put("complete", false).put("missing_shards", new JsonArray(missing));
    }
}
