package dev.tidemark.cluster.nodes;

import static dev.tidemark.support.client.Api.envelope;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.support.Sample;
import dev.tidemark.support.Signals;
import dev.tidemark.support.Waiting;
import dev.tidemark.support.build.Nightly;
import dev.tidemark.support.client.Api;
import dev.tidemark.support.cluster.LocalCluster;
import dev.tidemark.support.cluster.NodeProcess;
import dev.tidemark.support.cluster.Patience;
import dev.tidemark.support.load.FlightGateway;
import dev.tidemark.support.load.Ledger;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.io.TempDir;

/** {@code POST /v1/events} on three nodes. The last case leaves one dead. More kills: {@code -Dtidemark.rounds=20}. */
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
@Nightly
class ManyAppendsClusterIT {
    private static final int ROUNDS = Integer.getInteger("tidemark.rounds", 1);
    private static final Ledger LOGS = new Ledger();

    @TempDir
    static Path dir;

    private static LocalCluster cluster;

    @BeforeAll
    static void start() throws IOException {
        cluster = LocalCluster.withFailover(dir).deadAfter(Patience.SHORT);
        cluster.start();
    }

    @AfterAll
    static void stop() {
        cluster.checkLogs(LOGS);
        cluster.close();
        LOGS.assertClean();
    }

    private static List<String> lines(List<String> streams, int n) {
        return streams.stream().map(stream -> envelope(stream, n)).toList();
    }

    /** Sends a request to any node until all of it is stored. */
    private static Api.Answer store(String producer, int epoch, List<String> lines) {
        return Waiting.await()
                .pollDelay(Duration.ZERO)
                .until(
                        () -> {
                            Api node = cluster.api();
                            return node.send(node.many(producer, epoch, lines));
                        },
                        answer -> answer.status() != 503);
    }

    @Test
    @Order(1)
    void anyNodeFindsAProducersMemberOfASpreadStream() {
        assertEquals(201, cluster.api().put("spread", "{\"spread\":4}").status());
        for (int producer = 0; producer < 4; producer++) {
            List<String> lines = lines(List.of("spread", "whole"), producer);
            assertTrue(store("p" + producer, 0, lines).status() < 300);
            assertEquals(200, store("p" + producer, 0, lines).status());
            assertEquals(200, store("p" + producer, 0, lines).status());
        }
        assertEquals(
                List.of("0", "1", "2", "3"),
                cluster.api().payloads("/v1/streams/spread/events").stream()
                        .sorted()
                        .toList());

        // The nodes still take the name for that of a spread stream.
        assertEquals(204, cluster.api().delete("spread").status());
        for (int epoch = 1; epoch <= 3; epoch++) {
            assertTrue(store("p0", epoch, lines(List.of("spread"), epoch)).status() < 300);
        }
        assertEquals(List.of("1", "2", "3"), cluster.api().payloads("/v1/streams/spread/events"));
    }

    @Test
    @Order(2)
    void thePartsOfAPausedNodeFailAndARetryCompletesThem() throws Exception {
        // On a busy machine, shards may move for other reasons too.
        for (int tries = 1; !failsExactlyAtThePausedNode("paused-" + tries + "-"); tries++) {
            assertTrue(tries < 3, "other parts fail than those of the paused node");
            cluster.awaitBalance();
        }
    }

    private static boolean failsExactlyAtThePausedNode(String prefix) throws Exception {
        List<String> streams = IntStream.range(0, 12).mapToObj(n -> prefix + n).toList();
        for (int epoch = 0; epoch < 3; epoch++) {
            assertTrue(store("p", epoch, lines(streams, epoch)).status() < 300);
        }
        NodeProcess paused = cluster.owner(streams.get(0));
        List<String> there = streams.stream()
                .filter(stream -> cluster.owner(stream).equals(paused))
                .toList();
        Api node = cluster.apiBeside(paused);
        Api.Answer answer;
        Signals.send("STOP", paused.process().pid());
        try {
            answer = node.send(node.many("p", 3, lines(streams, 3)));
        } finally {
            Signals.send("CONT", paused.process().pid());
        }
        List<String> failed = new ArrayList<>();
        for (Object each : answer.json().getJsonArray("streams")) {
            if (each instanceof JsonObject part && part.containsKey("problem")) {
                failed.add(part.getString("stream"));
                assertTrue(part.getJsonObject("problem").getBoolean("retryable"), answer::text);
            }
        }
        if (!failed.isEmpty()) {
            assertEquals(503, answer.status());
            assertTrue(store("p", 3, lines(failed, 3)).status() < 300);
        }
        streams.forEach(stream ->
                assertEquals(List.of("0", "1", "2", "3"), FlightGateway.payloads(cluster::api, stream), stream));
        return failed.equals(there);
    }

    @Test
    @Order(3)
    void flightsAreStoredOnceAndInOrderWhileNodesAreKilled() {
        List<String> flights = Sample.lines(Sample.flights(dir));
        try (FlightGateway gateway = new FlightGateway(flights, cluster.inTurn(0))) {
            for (int round = 0; round < ROUNDS; round++) {
                gateway.awaitProgress();
                NodeProcess killed = cluster.owner("from/" + new JsonObject(flights.get(round)).getString("origin"));
                killed.process().kill();
                gateway.awaitProgress();
                if (round + 1 < ROUNDS) {
                    killed.restart(LOGS);
                    cluster.awaitBalance();
                }
            }
            gateway.assertAllStoredOnce();
        }
    }
}
