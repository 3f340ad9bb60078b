package dev.tidemark.loadtest.compare.cluster;

import dev.tidemark.loadtest.Events;
import dev.tidemark.loadtest.Http;
import dev.tidemark.loadtest.OpenLoop;
import dev.tidemark.loadtest.compare.measure.CompareOptions;
import dev.tidemark.loadtest.compare.measure.Destination;
import dev.tidemark.loadtest.compare.measure.HttpConnections;
import dev.tidemark.loadtest.compare.measure.InTurns;
import dev.tidemark.loadtest.compare.report.Table;
import dev.tidemark.loadtest.compare.report.Unit;
import dev.tidemark.loadtest.driver.CountingHttpClient;
import dev.tidemark.loadtest.system.Deployment;
import java.io.IOException;
import java.net.URL;
import java.net.URLClassLoader;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.HdrHistogram.Histogram;

/** Tails of spread streams beside that of an ordinary stream: their latency in the Java client, and the payloads that they move. */
final class ClusterTails {
    private static final int N = 10;
    private static final int EVENTS = 20 * Deployment.SHARDS;
    private static final int COUNTED_TAILS = 100;
    private static final int NAMES_MAX = 200;

    /** Each side is warmed up in so many times {@code --warm-up} short turns. */
    private static final int WARM_UPS = 5;

    private static final long WARM_UP_TURN_MS = 300;

    /** @param byNode true if a node merges the members, false for {@code TidemarkClient.tail} */
    private record Way(String title, String stream, boolean byNode) {
        void tail(JavaClient client) throws IOException {
            if (byNode) {
                client.tailFromNode(stream, N);
            } else {
                client.tail(stream, N);
            }
        }
    }

    private final CompareOptions options;
    private final Deployment cluster;

    /** The node that clients are given. It owns the ordinary streams. */
    private final int port;

    ClusterTails(CompareOptions options, Deployment cluster) {
        this.options = options;
        this.cluster = cluster;
        port = cluster.ports().get(0);
    }

    Table run() throws IOException, InterruptedException {
        List<Way> ways = ways();
        URL[] urls = {options.jar().toUri().toURL()};
        try (URLClassLoader jar = new URLClassLoader(urls, ClassLoader.getPlatformClassLoader())) {
            JavaClient client = new JavaClient(jar, port, null);
            for (int i = 0; i < WARM_UPS * options.times().warmUpSeconds(); i++) {
                for (Way way : ways) {
                    double unused = p50Ms(client, way, WARM_UP_TURN_MS);
                }
            }
            long turnMs = TimeUnit.SECONDS.toMillis(options.times().seconds()) / 4;
            InTurns<Way, Double> p50 = InTurns.measure(2 * options.rounds(), ways, way -> p50Ms(client, way, turnMs));
            Table table = new Table(
                    "tail of " + N, "p50", "beside the first", "requests", "payloads to the client", "between nodes");
            for (Way way : ways) {
                List<String> cells = new ArrayList<>(List.of(
                        way.title,
                        Unit.MILLISECONDS.shown(p50.median(way, ms -> ms)),
                        way.equals(ways.get(0))
                                ? ""
                                : p50.ratios(way, ways.get(0), ms -> ms).shown()));
                cells.addAll(counts(jar, way));
                table.row(cells.toArray(String[]::new));
            }
            return table;
        }
    }

    private List<Way> ways() throws IOException, InterruptedException {
        List<Way> ways = new ArrayList<>();
        for (String title : List.of("an ordinary stream at its owner", "control: another one")) {
            String stream = cluster.createAt(port, "tail-" + ways.size(), "{}");
            fill(stream, Collections.singletonList(port));
            ways.add(new Way(title, stream, false));
        }
        List<Integer> owners = cluster.createSpread("tail-wide", Deployment.SHARDS);
        fill("tail-wide", owners);
        int fewest = fewestOnAllNodes(owners);
        String narrow = createOnAllNodes(fewest);
        for (boolean byNode : new boolean[] {false, true}) {
            String how = byNode ? ", merged by a node" : ", direct";
            ways.add(new Way("`spread: " + fewest + "`" + how, narrow, byNode));
            ways.add(new Way("`spread: " + Deployment.SHARDS + "`" + how, "tail-wide", byNode));
        }
        return ways;
    }

    /** The fewest neighbouring shards that cover all nodes. {@code owners} has the node of each shard, and its end joins its start. */
    static int fewestOnAllNodes(List<Integer> owners) {
        List<Integer> twice = new ArrayList<>(owners);
        twice.addAll(owners);
        for (int count = 1; count < owners.size(); count++) {
            for (int first = 0; first < owners.size(); first++) {
                if (Set.copyOf(twice.subList(first, first + count)).containsAll(owners)) {
                    return count;
                }
            }
        }
        return owners.size();
    }

    private String createOnAllNodes(int members) throws IOException, InterruptedException {
        for (int i = 0; i < NAMES_MAX; i++) {
            List<Integer> owners = cluster.createSpread("tail-narrow-" + i, members);
            if (owners.containsAll(cluster.ports())) {
                fill("tail-narrow-" + i, owners);
                return "tail-narrow-" + i;
            }
        }
        throw new IOException("none of " + NAMES_MAX + " streams with " + members + " members lies on all nodes");
    }

    /** Appends to the members in turn, each event in a later millisecond. So the newest events lie on all their nodes. */
    private void fill(String stream, List<Integer> owners) throws IOException, InterruptedException {
        Events events = options.payload();
        try (HttpConnections connections = HttpConnections.open(owners)) {
            for (int i = 0; i < EVENTS; i++) {
                int member = i % owners.size();
                Destination to = new Destination(owners.get(member), stream, owners.size() == 1 ? -1 : member);
                Http.Answer unused = connections.all().get(member).expect(201, to.append(events.numbered(i)));
                Thread.sleep(1);
            }
        }
    }

    private static double p50Ms(JavaClient client, Way way, long forMs) throws IOException {
        Histogram latencies = OpenLoop.histogram();
        long end = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(forMs);
        for (long start = System.nanoTime(); start - end < 0; start = System.nanoTime()) {
            way.tail(client);
            latencies.recordValue(System.nanoTime() - start);
        }
        return latencies.getValueAtPercentile(50) / 1e6;
    }

    /** Requests, payloads to the client and payloads between nodes, for each tail of a client that knows the owners. */
    private List<String> counts(ClassLoader jar, Way way) throws IOException {
        CountingHttpClient http = new CountingHttpClient();
        JavaClient client = new JavaClient(jar, port, http);
        way.tail(client);
        long unused = http.takeRequests() + http.takePayloads();
        long before = cluster.linkPayloads();
        for (int i = 0; i < COUNTED_TAILS; i++) {
            way.tail(client);
        }
        return List.of(each(http.takeRequests()), each(http.takePayloads()), each(cluster.linkPayloads() - before));
    }

    private static String each(long count) {
        return String.format(Locale.ROOT, "%.2f", (double) count / COUNTED_TAILS);
    }
}
