package dev.tidemark.cluster.nodes;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.tidemark.backend.ShardMap;
import dev.tidemark.client.Event;
import dev.tidemark.client.Follow;
import dev.tidemark.client.Gap;
import dev.tidemark.client.Subscriber;
import dev.tidemark.client.TidemarkClient;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.support.ServerProcess;
import dev.tidemark.support.Signals;
import dev.tidemark.support.Waiting;
import dev.tidemark.support.build.Nightly;
import dev.tidemark.support.client.Api;
import dev.tidemark.support.cluster.LocalCluster;
import dev.tidemark.support.cluster.NodeNetwork;
import dev.tidemark.support.cluster.NodeProcess;
import dev.tidemark.support.cluster.Patience;
import dev.tidemark.support.cluster.PortRelay;
import dev.tidemark.support.cluster.ZonedRedis;
import dev.tidemark.tier.FakeBucket;
import dev.tidemark.tier.S3Server;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.net.http.HttpRequest;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.IntConsumer;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Three nodes, three Sentinels, two replicas and a bucket. A partition needs root and {@code iproute2}. */
@Nightly
class ZonesIT {
    /** Time between an emptied Redis and the drain, in seconds. */
    private static final long QUIET_S = Long.getLong("tidemark.quiet", 3);

    @TempDir
    Path dir;

    private final List<AutoCloseable> resources = new ArrayList<>();
    /** The acknowledged ids of each stream. */
    private final Map<String, Set<String>> acknowledged = new ConcurrentHashMap<>();

    private final List<Process> relays = new ArrayList<>();
    private ZonedRedis redis;
    private FakeBucket bucket;
    private LocalCluster cluster;

    @AfterEach
    void end() throws Exception {
        Collections.reverse(resources);
        ServerProcess.closeAll(resources);
    }

    private void start(NodeNetwork network, int shards, String deadAfter) throws IOException {
        resources.add(network);
        redis = new ZonedRedis(dir, network);
        bucket = new FakeBucket(network.host());
        resources.add(bucket);
        for (NodeNetwork.Place place : redis.places()) {
            if (!place.entry().isEmpty()) {
                Process relay = PortRelay.start(place, network.host(), bucket.port());
                relays.add(relay);
                resources.add(relay::destroyForcibly);
            }
        }
        cluster = LocalCluster.inZones(dir, shards, network, redis)
                .deadAfter(deadAfter)
                .with(S3Server.LOGIN)
                .with(Map.of("TIDEMARK_TIER_URL", bucket.url()));
        resources.add(cluster);
        cluster.start();
        Waiting.await("the reservations are copied")
                .until(() -> IntStream.range(0, shards)
                        .allMatch(shard -> bucket.objects.keySet().stream()
                                .anyMatch(name -> name.startsWith("shard-" + shard + "/owner/reserved_"))));
    }

    /** One stream for each shard, with one event. */
    private List<String> createStreams(int shards) {
        Map<Integer, String> streams = new TreeMap<>();
        for (int i = 0; streams.size() < shards; i++) {
            streams.putIfAbsent(ShardMap.shardOf(new StreamName("s" + i), shards), "s" + i);
        }
        streams.values().forEach(this::awaitAppend);
        return List.copyOf(streams.values());
    }

    private boolean append(Api api, String stream) {
        Api.Answer response = api.append(stream, "application/json", "1".getBytes(StandardCharsets.UTF_8));
        if (response.status() == 201) {
            acknowledged
                    .computeIfAbsent(stream, none -> ConcurrentHashMap.newKeySet())
                    .add(response.json().getString("last"));
        } else {
            assertEquals(503, response.status(), response::text);
        }
        return response.status() == 201;
    }

    private void awaitAppend(String stream) {
        Waiting.await("an append to " + stream).pollInSameThread().until(() -> append(cluster.api(), stream));
    }

    /** The events and gaps that one reader of a stream has got. */
    private static final class Seen implements Subscriber {
        final Set<String> ids = ConcurrentHashMap.newKeySet();
        final List<Gap> gaps = new CopyOnWriteArrayList<>();

        @Override
        public void event(Event event) {
            ids.add(event.id());
        }

        @Override
        public void gap(Gap gap) {
            gaps.add(gap);
        }

        /** Adds the response of a read or a take. */
        Seen add(JsonObject page) {
            page.getJsonArray("events").forEach(event -> ids.add(((JsonObject) event).getString("id")));
            page.getJsonArray("gaps").stream()
                    .map(JsonObject.class::cast)
                    .forEach(gap -> gaps.add(
                            new Gap(gap.getString("from"), gap.getString("to"), "lost", null, 0, Gap.NO_MEMBER)));
            return this;
        }

        List<String> unexplained(Set<String> expected) {
            return expected.stream()
                    .filter(id -> !ids.contains(id))
                    .filter(id -> gaps.stream()
                            .noneMatch(gap -> (gap.from() == null || id.compareTo(gap.from()) > 0)
                                    && id.compareTo(gap.to()) <= 0))
                    .toList();
        }
    }

    private Seen read(String stream) {
        Api.Answer page = Waiting.await("a complete read of " + stream)
                .until(() -> cluster.api().get(Api.stream(stream) + "/events?limit=1000"), read -> {
                    assertNotEquals(404, read.status(), read::text);
                    return read.status() == 200 && read.json().getBoolean("complete");
                });
        return new Seen().add(page.json());
    }

    private void assertWhole() {
        acknowledged.forEach((stream, ids) -> {
            Seen seen = read(stream);
            assertEquals(List.of(), seen.gaps, stream);
            assertEquals(List.of(), seen.unexplained(ids), stream);
        });
    }

    // ---- a partition

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aPartitionLosesNothingInSilence(boolean reachesBucket) throws Exception {
        assumeTrue(NodeNetwork.hasNamespaces(), "network namespaces need root and iproute2");
        NodeNetwork network = NodeNetwork.ofNamespaces();
        start(network, 6, "4s");
        List<NodeProcess> nodes = cluster.nodes();
        List<NodeProcess> healthy = nodes.subList(1, 3);
        List<String> streams = createStreams(6);
        TidemarkClient client = TidemarkClient.at(healthy.get(0).api().url());
        Map<String, Seen> subscribers = new TreeMap<>();
        Map<String, Seen> groups = new TreeMap<>();
        for (String stream : streams) {
            subscribers.put(stream, new Seen());
            resources.add(client.subscribe(stream, Follow.earliest(), subscribers.get(stream)));
            groups.put(stream, new Seen());
            Api api = cluster.api();
            assertEquals(
                    201,
                    api.send(api.request(Api.stream(stream) + "/groups/g").PUT(HttpRequest.BodyPublishers.noBody()))
                            .status());
        }
        AtomicBoolean runs = new AtomicBoolean(true);
        ExecutorService threads = Executors.newCachedThreadPool();
        resources.add(threads::shutdownNow);
        List<Future<?>> clients = new ArrayList<>();
        for (String stream : streams) {
            Api owner = cluster.owner(stream).api();
            clients.add(threads.submit(() -> repeat(runs, turn -> append(owner, stream))));
            clients.add(threads.submit(() ->
                    repeat(runs, turn -> take(healthy.get(1).api(), stream, groups.get(stream)))));
            int shard = streams.indexOf(stream);
            clients.add(threads.submit(() -> repeat(runs, turn -> {
                String name = "new-" + turn;
                if (ShardMap.shardOf(new StreamName(name), 6) == shard) {
                    append(owner, name);
                }
            })));
        }
        List<Integer> logged =
                healthy.stream().map(node -> node.process().log().size()).toList();

        if (!reachesBucket) {
            Signals.send("STOP", relays.get(0).pid());
        }
        network.partition(nodes.get(0).place());
        Waiting.await("the other zones serve all shards")
                .until(() -> redis.primary() != 0
                        && healthy.stream().mapToInt(NodeProcess::shards).sum() == 6);
        network.reunite(nodes.get(0).place());
        Signals.send("CONT", relays.get(0).pid());
        redis.awaitWhole();
        cluster.awaitBalance();
        runs.set(false);
        for (Future<?> ended : clients) {
            ended.get(Waiting.DEADLINE_S, TimeUnit.SECONDS);
        }

        streams.forEach(this::awaitAppend);
        acknowledged.forEach(
                (stream, ids) -> assertEquals(List.of(), read(stream).unexplained(ids), stream));
        for (String stream : streams) {
            Set<String> ids = acknowledged.get(stream);
            Waiting.await()
                    .untilAsserted(() ->
                            assertEquals(List.of(), subscribers.get(stream).unexplained(ids)));
            Waiting.await().pollInSameThread().untilAsserted(() -> {
                take(cluster.api(), stream, groups.get(stream));
                assertEquals(List.of(), groups.get(stream).unexplained(ids));
            });
        }
        for (int i = 0; i < healthy.size(); i++) {
            assertEquals(
                    List.of(),
                    healthy.get(i).process().log().stream()
                            .skip(logged.get(i))
                            .filter(line -> line.matches(".*(belongs to .* now|is fenced under epoch).*"))
                            .toList());
        }
        System.out.printf(
                "%d events in %d streams, %d of them in gaps%n",
                acknowledged.values().stream().mapToInt(Set::size).sum(),
                acknowledged.size(),
                acknowledged.entrySet().stream()
                        .mapToLong(stream -> {
                            Set<String> read = read(stream.getKey()).ids;
                            return stream.getValue().stream()
                                    .filter(id -> !read.contains(id))
                                    .count();
                        })
                        .sum());
    }

    private static void repeat(AtomicBoolean runs, IntConsumer step) {
        for (int turn = 0; runs.get(); turn++) {
            step.accept(turn);
            Waiting.ms(300);
        }
    }

    /** Takes events for a group, which gets them again unless the response arrives. */
    private static void take(Api api, String stream, Seen group) {
        Api.Answer taken = api.send(api.request(Api.stream(stream) + "/groups/g/take")
                .header("Content-Type", "application/json")
                .POST(HttpRequest.BodyPublishers.ofString("{\"consumer\":\"a\",\"max\":500}")));
        if (taken.status() == 200) {
            group.add(taken.json());
        }
    }

    // ---- a slow bucket

    @Test
    void withASlowBucketAppendsResumeAndGoOnWithoutReplicas() throws IOException {
        start(NodeNetwork.ofLoopback(), 12, Patience.LONG);
        List<String> streams = createStreams(12);
        bucket.delay = Duration.ofMillis(600);

        redis.restart(false);
        atOnce(streams, this::awaitAppend);

        int primary = redis.primary();
        for (int lost = 1; lost < ZonedRedis.ZONES; lost++) {
            redis.server((primary + lost) % ZonedRedis.ZONES).kill();
            atOnce(streams, this::awaitAppend);
            // Each shard needs several copies meanwhile.
            AtomicInteger refused = new AtomicInteger();
            atOnce(streams, stream -> {
                for (int round = 0; round < 10; round++) {
                    Waiting.ms(1_000);
                    refused.addAndGet(append(cluster.api(), stream) ? 0 : 1);
                }
                awaitAppend(stream);
            });
            System.out.println("without " + lost + " replicas, " + refused + " of 120 appends got 503");
        }
        bucket.delay = Duration.ZERO;
        assertWhole();
    }

    private static void atOnce(List<String> streams, Consumer<String> client) {
        streams.stream()
                .map(stream ->
                        CompletableFuture.runAsync(() -> client.accept(stream), task -> new Thread(task).start()))
                .toList()
                .forEach(CompletableFuture::join);
    }

    // ---- no false gaps

    @Test
    void drainsRestartsAndFailOversAddNoGap() throws IOException {
        start(NodeNetwork.ofLoopback(), 6, Patience.LONG);
        createStreams(6);

        redis.restart(true);
        redis.awaitWhole();
        assertWhole();
        Waiting.ms(QUIET_S * 1_000);
        drain(0);
        drain(1);

        redis.restart(false);
        redis.awaitWhole();
        assertWhole();
        drain(2);

        cluster.killRedis("s0");
        redis.repair();
        redis.awaitWhole();
        assertWhole();
        drain(0);
    }

    private void drain(int number) {
        NodeProcess node = cluster.nodes().get(number);
        Api api = node.api();
        HttpRequest.Builder drain = api.request("/v1/cluster/nodes/" + node.name() + "/drain");
        Waiting.await("the drain begins")
                .until(() -> api.send(drain.copy().PUT(HttpRequest.BodyPublishers.noBody()))
                                .status()
                        < 300);
        Waiting.await("the shards leave").until(() -> node.shards() == 0);
        assertWhole();
        assertTrue(api.send(drain.copy().DELETE()).status() < 300);
        cluster.awaitBalance();
    }
}
