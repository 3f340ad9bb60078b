package dev.tidemark.http.forward;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.tidemark.event.Seeds;
import dev.tidemark.http.ListQuery;
import dev.tidemark.support.client.Listed;
import io.vertx.core.Future;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.NavigableSet;
import java.util.Random;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class FlatListWalkTest {
    private static final List<String> PIECES = List.of("a", "b", "/", "/", "0", " ", "&", "😀", "\uffff");

    @Test
    void theMergedPagesOfOlderNodesHaveEachNameAndFolderOnce() {
        for (int seed = 0; seed < 200; seed++) {
            Random random = Seeds.random(seed);
            List<NavigableSet<String>> nodes = List.of(new TreeSet<>(), new TreeSet<>());
            for (int i = 0; i < 300; i++) {
                nodes.get(random.nextInt(2)).add(name(random, 1 + random.nextInt(5)));
            }
            String prefix = name(random, random.nextInt(3));
            boolean withFolders = random.nextBoolean();
            String asked = "limit=" + (1 + random.nextInt(40)) + (withFolders ? "&delimiter=/" : "")
                    + (prefix.isEmpty() ? "" : "&prefix=" + URLEncoder.encode(prefix, StandardCharsets.UTF_8));
            List<String> expected = nodes.stream()
                    .flatMap(NavigableSet::stream)
                    .filter(name -> name.startsWith(prefix))
                    .map(name -> withFolders
                            ? prefix + name.substring(prefix.length()).replaceFirst("/.*", "/")
                            : name)
                    .distinct()
                    .sorted()
                    .toList();
            assertEquals(
                    expected,
                    Listed.names(after -> merged(nodes, ListQuery.of(asked + after), random)),
                    "seed " + seed);
        }
    }

    private static String name(Random random, int pieces) {
        return Stream.generate(() -> PIECES.get(random.nextInt(PIECES.size())))
                .limit(pieces)
                .collect(Collectors.joining());
    }

    private static JsonObject merged(List<NavigableSet<String>> nodes, ListQuery query, Random random) {
        List<NodePage> pages = nodes.stream()
                .map(names -> new FlatListWalk(query, uri -> flat(names, uri), random::nextBoolean)
                        .page()
                        .result())
                .toList();
        return NodePage.merge(pages, query.limit());
    }

    private static Future<NodePage> flat(NavigableSet<String> names, String uri) {
        ListQuery query = ListQuery.of(uri.substring(uri.indexOf('?') + 1));
        List<String> rest = List.copyOf(names.tailSet(query.range().after(), false));
        JsonArray streams = new JsonArray();
        rest.stream().limit(query.limit()).forEach(name -> streams.add(JsonObject.of("stream", name)));
        String next = rest.size() > query.limit() ? rest.get(query.limit() - 1) : null;
        return Future.succeededFuture(new NodePage(
                List.of(), JsonObject.of("streams", streams, "next", next).toBuffer()));
    }
}
