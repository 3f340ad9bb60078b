package dev.tidemark.cluster.nodes;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.support.Waiting;
import dev.tidemark.support.client.Api;
import dev.tidemark.support.client.GroupAt;
import dev.tidemark.support.cluster.LocalCluster;
import dev.tidemark.support.load.Ledger;
import dev.tidemark.support.load.ProducerWriter;
import dev.tidemark.support.load.Seen;
import io.vertx.core.json.JsonObject;
import java.io.UncheckedIOException;
import java.net.http.HttpRequest;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Producers, subscribers and a group's worker, each through any node of a cluster. */
final class ClusterClients implements AutoCloseable {
    static final String JOBS = "flights-0";
    static final String GROUP = Api.stream(JOBS) + "/groups/workers";

    private final LocalCluster cluster;
    private final List<ClusterStream> streams = new ArrayList<>();
    private final ClusterSpreadStream spread;
    private final Thread worker = new Thread(this::work, "worker");

    /** The ids that the group has delivered, and those whose acknowledgement it has confirmed. */
    private final Set<String> delivered = ConcurrentHashMap.newKeySet();

    private final Set<String> acknowledged = ConcurrentHashMap.newKeySet();
    private final Set<String> deliveredAfterAck = ConcurrentHashMap.newKeySet();
    private volatile boolean isClosed;

    ClusterClients(LocalCluster cluster) {
        this.cluster = cluster;
        for (int i = 0; i < LocalCluster.SHARDS; i++) {
            streams.add(new ClusterStream("flights-" + i, i, cluster, 1, 20));
        }
        spread = new ClusterSpreadStream(cluster, 1);
        assertEquals(
                201,
                new GroupAt(cluster.api(), JOBS, "workers")
                        .put("{\"ack_wait\":\"2s\",\"max_deliveries\":100}")
                        .status());
        writers().forEach(ProducerWriter::start);
        worker.start();
    }

    private Stream<ProducerWriter> writers() {
        return Stream.concat(streams.stream().map(ClusterStream::writer), spread.writers().stream());
    }

    List<String> names() {
        return Stream.concat(streams.stream().map(ClusterStream::name), Stream.of("spread"))
                .toList();
    }

    Set<String> acknowledged() {
        return Set.copyOf(acknowledged);
    }

    private void work() {
        while (!isClosed) {
            try {
                workOnce();
            } catch (UncheckedIOException nodeHasStopped) {
                // The next call goes to another node.
            }
            Waiting.ms(100);
        }
    }

    private void workOnce() {
        Api.Answer taken = post("take", JsonObject.of("consumer", "worker", "max", 50));
        List<String> ids = taken.status() != 200
                ? List.of()
                : taken.json().getJsonArray("events").stream()
                        .map(event -> ((JsonObject) event).getString("id"))
                        .toList();
        delivered.addAll(ids);
        ids.stream().filter(acknowledged::contains).forEach(deliveredAfterAck::add);
        if (!ids.isEmpty()
                && post("ack", JsonObject.of("consumer", "worker", "ids", ids)).status() == 200) {
            acknowledged.addAll(ids);
        }
    }

    private Api.Answer post(String verb, JsonObject body) {
        Api node = cluster.api();
        return node.send(node.request(GROUP + "/" + verb)
                .header("Content-Type", "application/json")
                .POST(HttpRequest.BodyPublishers.ofString(body.encode())));
    }

    /** Waits until each producer has got an answer to a request that it sent after this call. */
    void awaitAppends() throws InterruptedException {
        for (ClusterStream stream : streams) {
            stream.writer().awaitAckedAll(stream.ackedNext());
        }
        spread.awaitAppends();
    }

    /** Stops the producers. Reads, subscribers and the group must then have each acknowledged event, without a repeat or a gap. */
    void assertWhole() throws InterruptedException {
        awaitAppends();
        writers().forEach(ProducerWriter::stopSoon);
        writers().forEach(ProducerWriter::stop);
        Ledger ledger = new Ledger();
        for (ClusterStream stream : streams) {
            stream.settle(ledger);
        }
        spread.settle(ledger);
        cluster.checkLogs(ledger);
        ledger.assertClean();
        Set<String> jobs = ClusterStream.whole(cluster, JOBS, "/events").stream()
                .map(Seen::id)
                .collect(Collectors.toSet());
        assertTrue(jobs.size() > 10, jobs::toString);
        Waiting.await().untilAsserted(() -> assertEquals(jobs, delivered));
        assertEquals(Set.of(), deliveredAfterAck);
        assertEquals(0, cluster.api().get(GROUP).json().getInteger("missed"));
    }

    @Override
    public void close() throws InterruptedException {
        isClosed = true;
        worker.join();
        streams.forEach(ClusterStream::close);
        spread.close();
    }
}
