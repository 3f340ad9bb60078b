package dev.tidemark.relay;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.support.Waiting;
import dev.tidemark.support.build.Nightly;
import dev.tidemark.support.client.Api;
import dev.tidemark.support.client.Crowd;
import dev.tidemark.support.client.FollowConnection;
import dev.tidemark.support.cluster.LocalCluster;
import dev.tidemark.support.cluster.NodeProcess;
import dev.tidemark.support.load.Ledger;
import io.vertx.core.json.JsonObject;
import java.net.http.HttpRequest;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Subscribers on two nodes, while the third is killed and comes back. {@code tidemark.subscribers}: so many on each of the two. */
@Nightly
class RelayIT {
    private static final int SUBSCRIBERS = Integer.getInteger("tidemark.subscribers", 200);
    private static final int BATCH = 20;
    private static final String CROWDED = "crowded";
    private static final String SPREAD = "spread";
    /** One stream in each shard. */
    private static final List<String> OTHERS =
            IntStream.range(0, LocalCluster.SHARDS).mapToObj(i -> "other-" + i).toList();

    @TempDir
    Path dir;

    private final List<Crowd> crowds = new ArrayList<>();
    private final List<FollowConnection> eventStreams = new ArrayList<>();
    private int appended;
    private int seen;

    @AfterEach
    void leave() {
        crowds.forEach(Crowd::close);
        eventStreams.forEach(FollowConnection::close);
    }

    @Test
    void nobodyIsDisconnectedOrMissesAnythingWhenOwnersChange() throws Exception {
        try (LocalCluster cluster = LocalCluster.withFailover(dir)) {
            cluster.start();
            assertEquals(
                    201, cluster.api().put(OTHERS.get(0), "{\"stripes\":3}").status());
            assertEquals(
                    201,
                    cluster.api()
                            .put(OTHERS.get(1), "{\"acceptance_window\":\"300ms\"}")
                            .status());
            assertEquals(
                    201,
                    cluster.api()
                            .put(SPREAD, "{\"spread\":" + LocalCluster.SHARDS + "}")
                            .status());
            append(cluster.api());
            NodeProcess owner = cluster.owner(CROWDED);
            Supplier<Api> inTurn = cluster.inTurn(0);
            List<Api> others = Stream.generate(inTurn)
                    .limit(3)
                    .filter(api -> !api.url().equals(owner.api().url()))
                    .toList();
            for (Api api : others) {
                subscribeAt(api, owner);
            }
            awaitAll();
            assertThatEachEventCrossesOnce(others);

            append(others.get(0));
            owner.process().kill();
            append(others.get(0));
            awaitAll();

            // The two nodes give shards back, with subscribers on them.
            Ledger ledger = new Ledger();
            owner.restart(ledger);
            Waiting.await().pollInSameThread().until(() -> {
                append(others.get(1));
                return owner.shards() == LocalCluster.SHARDS / 3;
            });
            append(others.get(1));
            awaitAll();

            crowds.forEach(Crowd::close);
            eventStreams.forEach(FollowConnection::close);
            Waiting.await("the relays end")
                    .until(() ->
                            others.stream().allMatch(api -> figure(api, "relays") + figure(api, "relay_bytes") == 0));
            cluster.checkLogs(ledger);
            ledger.assertClean();
        }
    }

    private void subscribeAt(Api node, NodeProcess owner) throws InterruptedException {
        Crowd crowd = new Crowd(node.url());
        crowds.add(crowd);
        for (int i = 0; i < SUBSCRIBERS; i++) {
            var unused = crowd.join(CROWDED, i % 2 == 0 ? "after=earliest" : "tail=" + appended, Crowd.Pace.FAST);
        }
        for (String stream : OTHERS) {
            eventStreams.add(Objects.requireNonNull(
                    FollowConnection.open(FollowConnection.Kind.EVENT_STREAM, node.url(), stream, "after=earliest")));
        }
        for (String view : List.of("live", "sealed")) {
            eventStreams.add(Objects.requireNonNull(FollowConnection.open(
                    FollowConnection.Kind.EVENT_STREAM, node.url(), SPREAD, "after=earliest&view=" + view)));
        }
        HttpRequest.Builder head =
                node.request(Api.stream(CROWDED) + "/events?after=nowhere").header("Accept", "text/event-stream");
        Api.Answer refused = node.send(head);
        assertEquals(400, refused.status());
        assertEquals(List.of(owner.api().url()), refused.response().headers().allValues("Tidemark-Owner"));
    }

    private void assertThatEachEventCrossesOnce(List<Api> nodes) throws InterruptedException {
        List<Double> before =
                nodes.stream().map(api -> figure(api, "link_payloads_total")).toList();
        append(nodes.get(0));
        awaitAll();
        for (int i = 0; i < nodes.size(); i++) {
            Api node = nodes.get(i);
            // The crowded stream, those of the others that lie on other nodes, and perhaps the producer's member in
            // both views.
            int remote = 1 + LocalCluster.SHARDS * 2 / 3;
            double crossed = figure(node, "link_payloads_total") - before.get(i);
            assertTrue(crossed == remote * BATCH || crossed == (remote + 2) * BATCH, () -> crossed + " events");
            assertEquals(1 + OTHERS.size() + 2, figure(node, "relays"));
            assertEquals(SUBSCRIBERS + OTHERS.size() + 2, figure(node, "subscribers"));
        }
    }

    private static double figure(Api node, String name) {
        return Api.figure(node.get("/metrics").text(), "tidemark_" + name);
    }

    /** Appends the next numbers to every stream. */
    private void append(Api node) {
        String lines = IntStream.range(appended, appended + BATCH)
                .mapToObj(n -> Crowd.payload(n) + "\n")
                .collect(Collectors.joining());
        for (String stream :
                Stream.concat(Stream.of(CROWDED, SPREAD), OTHERS.stream()).toList()) {
            HttpRequest.Builder request = node.request(Api.stream(stream) + "/events")
                    .headers(
                            "Content-Type",
                            "application/x-ndjson",
                            "Producer-Id",
                            "numbers",
                            "Producer-Epoch",
                            "0",
                            "Producer-Seq",
                            "" + appended / BATCH)
                    .POST(HttpRequest.BodyPublishers.ofString(lines));
            Waiting.await().pollDelay(Duration.ZERO).pollInSameThread().untilAsserted(() -> {
                Api.Answer answer = node.send(request);
                assertEquals(2, answer.status() / 100, answer.text());
            });
        }
        appended += BATCH;
    }

    private void awaitAll() throws InterruptedException {
        for (Crowd crowd : crowds) {
            crowd.await("the last event", crowd.members(), member -> member.gone() || member.last() == appended - 1);
            for (Crowd.Member member : crowd.members()) {
                assertTrue(!member.gone() && member.wrong() == 0 && member.events() == appended, member::toString);
            }
        }
        for (FollowConnection connection : eventStreams) {
            for (int n = seen; n < appended; ) {
                FollowConnection.Message message = Objects.requireNonNull(connection.next(), "disconnected");
                assertFalse(List.of("gap", "error").contains(message.type()), message::json);
                if (message.type().equals("event")) {
                    assertEquals(
                            n++,
                            new JsonObject(message.json()).getJsonObject("data").getInteger("n"));
                }
            }
        }
        seen = appended;
    }
}
