package dev.tidemark.cluster.nodes;

import dev.tidemark.ingest.ProducerHeaders;
import dev.tidemark.support.Waiting;
import dev.tidemark.support.client.Api;
import dev.tidemark.support.cluster.LocalCluster;
import dev.tidemark.support.load.Ledger;
import dev.tidemark.support.load.ProducerClient;
import dev.tidemark.support.load.ProducerWriter;
import dev.tidemark.support.load.ResumingFollower;
import dev.tidemark.support.load.Seen;
import dev.tidemark.support.load.WatchedStream;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;
import java.util.stream.IntStream;

/**
 * The spread stream of {@link ClusterHarness}. It has a member in every shard, a producer for each member, and a subscriber in each view, all
 * through any node.
 */
final class ClusterSpreadStream implements AutoCloseable {
    private static final String NAME = "spread";
    private static final String SETTINGS =
            "{\"spread\":" + LocalCluster.SHARDS + ",\"live_max_events\":600,\"chunk_duration\":\"50ms\"}";

    private static final int BATCH_MAX = 3;
    private static final int PAUSE_MS = 200;

    /** Silence after which a producer or a subscriber tries another node. */
    private static final int ANSWER_MS_MAX = 2_000;

    /** Milliseconds by which an event may sort below one that was acknowledged before it was sent. */
    private static final long ORDER_MS = 100;

    private static final int TAIL = 50;

    private final LocalCluster cluster;
    private final List<ProducerWriter> writers = new ArrayList<>();
    private final ResumingFollower live;
    private final ResumingFollower sealed;
    private final List<Mark> marks = new ArrayList<>();
    private List<Seen> before = List.of();

    ClusterSpreadStream(LocalCluster cluster, long seed) {
        this.cluster = cluster;
        Api.Answer created = cluster.api().put(NAME, SETTINGS);
        if (created.status() != 201) {
            throw new AssertionError(NAME + ": " + created.status() + " " + created.text());
        }
        for (int member = 0; member < LocalCluster.SHARDS; member++) {
            Supplier<Api> nodes = cluster.inTurn(member);
            ProducerClient client = new ProducerClient(
                    producerOf(member), NAME, () -> ClusterStream.address(nodes.get()), ANSWER_MS_MAX);
            writers.add(new ProducerWriter(member, seed, BATCH_MAX, PAUSE_MS, client));
        }
        live = new ResumingFollower(NAME, cluster::api, "&heartbeat=1&batch=true", ANSWER_MS_MAX);
        sealed = new ResumingFollower(NAME, cluster::api, "&heartbeat=1&view=sealed", ANSWER_MS_MAX);
    }

    private static String producerOf(int member) {
        return IntStream.iterate(0, n -> n + 1)
                .mapToObj(n -> "producer-" + n)
                .filter(id -> new ProducerHeaders(id, "0", "0", null).memberAmong(LocalCluster.SHARDS, "") == member)
                .findFirst()
                .orElseThrow();
    }

    List<ProducerWriter> writers() {
        return writers;
    }

    /** Waits until each producer has got an answer to a request that it sent after this call. */
    void awaitAppends() throws InterruptedException {
        long[] wanted = writers.stream()
                .mapToLong(writer -> writer.acked() + BATCH_MAX + 1)
                .toArray();
        for (int i = 0; i < wanted.length; i++) {
            writers.get(i).awaitAckedAll(wanted[i]);
        }
    }

    /** Notes a moment while producers write. {@link #settle} checks that no later event is hidden below one that is acknowledged by now. */
    void markOrder() throws InterruptedException {
        long[] acked = writers.stream().mapToLong(ProducerWriter::acked).toArray();
        Waiting.ms(ORDER_MS);
        // The next request of each may have been sent already.
        long[] later =
                writers.stream().mapToLong(writer -> writer.acked() + BATCH_MAX).toArray();
        awaitAppends();
        marks.add(new Mark(acked, later));
    }

    /** Numbers of each writer's events: those below {@code acked} were acknowledged well before those from {@code later} on were sent. */
    @SuppressWarnings("ArrayRecordComponent") // nobody compares marks
    private record Mark(long[] acked, long[] later) {}

    /** Compares everything; nobody writes meanwhile. */
    void settle(Ledger ledger) throws InterruptedException {
        List<Seen> whole = ClusterStream.whole(cluster, NAME, "/events");
        ledger.compare(NAME, whole, writers, true);
        ledger.stretch("what was read of " + NAME + " before", before, whole, Ledger.places(whole));
        before = whole;
        marks.forEach(mark -> checkOrder(mark, whole, ledger));
        marks.clear();
        for (int node = 0; node < 3; node++) {
            List<Seen> tail = ClusterStream.whole(cluster, NAME, "/tail?n=" + TAIL);
            if (!tail.equals(whole.subList(Math.max(0, whole.size() - TAIL), whole.size()))) {
                ledger.other("the complete tail of " + NAME + " isn't the end of a whole read: " + tail);
            }
        }
        WatchedStream.followed(ledger, "the sealed subscriber of " + NAME, sealed, whole, true);
        WatchedStream.followed(ledger, "the live subscriber of " + NAME, live, whole, false);
        for (ProducerWriter writer : writers) {
            ledger.rising(
                    "the live subscriber of " + NAME,
                    live.seen().stream()
                            .filter(event -> event.writer() == writer.number())
                            .toList());
        }
    }

    private static void checkOrder(Mark mark, List<Seen> whole, Ledger ledger) {
        Seen newer = null;
        for (Seen event : whole) {
            if (newer == null && event.number() >= mark.later[event.writer()]) {
                newer = event;
            } else if (newer != null && event.number() < mark.acked[event.writer()]) {
                ledger.disordered(1, NAME + ": " + newer + " is hidden below the older " + event);
            }
        }
    }

    @Override
    public void close() {
        writers.forEach(ProducerWriter::close);
        live.close();
        sealed.close();
    }
}
