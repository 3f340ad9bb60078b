package dev.tidemark.cluster.nodes;

import dev.tidemark.support.Waiting;
import dev.tidemark.support.client.Api;
import dev.tidemark.support.cluster.LocalCluster;
import dev.tidemark.support.load.Ledger;
import dev.tidemark.support.load.ProducerClient;
import dev.tidemark.support.load.ProducerWriter;
import dev.tidemark.support.load.ResumingFollower;
import dev.tidemark.support.load.Seen;
import dev.tidemark.support.load.WatchedStream;
import java.net.InetSocketAddress;
import java.net.URI;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;

/** A stream of {@link ClusterHarness} with its producer and a subscriber, both through any node. */
final class ClusterStream implements AutoCloseable {
    private static final String SETTINGS = "{\"live_max_events\":300,\"chunk_duration\":\"50ms\"}";
    /** Between two requests of a producer. */
    private static final int PAUSE_MS = 100;
    /** Silence after which a producer or a subscriber tries another node. */
    private static final int ANSWER_MS_MAX = 2_000;

    private static final long READ_MS_MAX = 20_000;

    private final String name;
    private final LocalCluster cluster;
    private final int batchMax;
    private final ProducerWriter writer;
    private final ResumingFollower follower;
    private List<Seen> before = List.of();

    /** @param rate events per second */
    ClusterStream(String name, int number, LocalCluster cluster, long seed, int rate) {
        this.name = name;
        this.cluster = cluster;
        Api.Answer created = cluster.api().put(name, SETTINGS);
        if (created.status() != 201) {
            throw new AssertionError(name + ": " + created.status() + " " + created.text());
        }
        Supplier<Api> nodes = cluster.inTurn(number);
        ProducerClient client =
                new ProducerClient("producer-" + number, name, () -> address(nodes.get()), ANSWER_MS_MAX);
        // A request has between 1 and so many events. A tenth more makes up for the time that answers take.
        // Some streams also get batches that are large enough for packs.
        batchMax = Math.max(number % 6 == 0 ? 14 : 1, 22 * rate * PAUSE_MS / 10_000);
        writer = new ProducerWriter(number, seed, batchMax, PAUSE_MS, client);
        follower = new ResumingFollower(name, cluster::api, "&heartbeat=1&batch=true", ANSWER_MS_MAX);
    }

    static InetSocketAddress address(Api node) {
        URI url = URI.create(node.url());
        return new InetSocketAddress(url.getHost(), url.getPort());
    }

    String name() {
        return name;
    }

    ProducerWriter writer() {
        return writer;
    }

    /** Number of acknowledged events from which on a request is among them that is sent after this call. */
    long ackedNext() {
        return writer.acked() + batchMax + 1;
    }

    /** Compares everything; nobody writes meanwhile. */
    void settle(Ledger ledger) throws InterruptedException {
        List<Seen> whole = whole(cluster, name, "/events");
        ledger.compare(name, whole, List.of(writer), true);
        Map<String, Integer> places = Ledger.places(whole);
        ledger.stretch("what was read of " + name + " before", before, whole, places);
        before = whole;
        WatchedStream.followed(ledger, "the subscriber of " + name, follower, whole, true);
    }

    /** A complete answer. While a shard moves, a node may say that it should be asked again, or that a spread stream lacks a member. */
    static List<Seen> whole(LocalCluster cluster, String name, String below) throws InterruptedException {
        long untilNs = System.nanoTime() + READ_MS_MAX * 1_000_000;
        while (true) {
            Api.Answer answer = cluster.api().ndjson(Api.stream(name) + below);
            boolean lacksMembers = answer.status() == 200 && answer.text().contains("\"missing_members\"");
            if (answer.status() == 200 && !lacksMembers) {
                return Seen.ofLines(answer.text());
            }
            if ((answer.status() != 503 && !lacksMembers) || System.nanoTime() > untilNs) {
                throw new AssertionError("the whole of " + name + ": " + answer.status() + " " + answer.text());
            }
            Waiting.ms(50);
        }
    }

    @Override
    public void close() {
        writer.close();
        follower.close();
    }
}
