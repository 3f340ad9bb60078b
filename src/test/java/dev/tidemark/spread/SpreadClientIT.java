package dev.tidemark.spread;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.client.Event;
import dev.tidemark.client.Follow;
import dev.tidemark.client.NewEvent;
import dev.tidemark.client.Producer;
import dev.tidemark.client.Subscription;
import dev.tidemark.client.Tail;
import dev.tidemark.client.TidemarkClient;
import dev.tidemark.client.TidemarkException;
import dev.tidemark.event.id.EventId;
import dev.tidemark.support.Command;
import dev.tidemark.support.ServerProcess;
import dev.tidemark.support.Signals;
import dev.tidemark.support.Waiting;
import dev.tidemark.support.build.Nightly;
import dev.tidemark.support.client.Api;
import dev.tidemark.support.cluster.LocalCluster;
import java.io.IOException;
import java.net.Proxy;
import java.net.ProxySelector;
import java.net.SocketAddress;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.io.TempDir;

/** The Java client and the commands with spread streams on three real nodes. The last case pauses one, and then kills it. */
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
@Nightly
class SpreadClientIT {
    private static final int SHARDS = 6;

    @TempDir
    static Path dir;

    private static LocalCluster cluster;
    private static final List<ServerProcess> NODES = new ArrayList<>();

    /** The requests of the clients that {@link #client} makes. */
    private final List<URI> sent = new CopyOnWriteArrayList<>();

    @BeforeAll
    static void start() throws IOException {
        cluster = LocalCluster.of(dir, SHARDS).deadAfter("60s").with(Map.of("TIDEMARK_TAIL_TIMEOUT", "3s"));
        NODES.addAll(cluster.start(3));
    }

    @AfterAll
    static void stop() {
        cluster.close();
    }

    private static Api api() {
        return NODES.get(0).api();
    }

    private TidemarkClient client(String url) {
        ProxySelector noting = new ProxySelector() {
            @Override
            public List<Proxy> select(URI uri) {
                sent.add(uri);
                return List.of(Proxy.NO_PROXY);
            }

            @Override
            public void connectFailed(URI uri, SocketAddress address, IOException failure) {}
        };
        return TidemarkClient.builder(url)
                .httpClient(HttpClient.newBuilder().proxy(noting).build())
                .build();
    }

    private static TidemarkClient merging(String url) {
        return TidemarkClient.builder(url).direct(false).build();
    }

    /** Creates a stream, and appends to its members in turn. Gives the ids, rising. */
    private static List<String> fill(String stream, int members, int events) {
        assertEquals(201, api().put(stream, "{\"spread\":" + members + "}").status());
        return IntStream.range(0, events)
                .mapToObj(n -> api().send(api().request(
                                        Api.stream(stream) + "/events" + (members > 1 ? "?member=" + n % members : ""))
                                .header("Content-Type", "application/json")
                                .POST(HttpRequest.BodyPublishers.ofString("[" + n + ",\n0]")))
                        .json()
                        .getString("last"))
                .sorted()
                .toList();
    }

    private static List<String> owners(String stream) {
        var members = api().get(Api.stream(stream)).json().getJsonArray("members");
        return IntStream.range(0, members.size())
                .mapToObj(member -> members.getJsonObject(member).getString("owner"))
                .toList();
    }

    private static List<String> ids(Tail tail) {
        return tail.events().stream().map(Event::id).toList();
    }

    private static String nodeOf(URI request) {
        return "http://" + request.getAuthority();
    }

    private List<URI> sentWith(String parameter) {
        return sent.stream()
                .filter(uri -> String.valueOf(uri.getQuery()).contains(parameter))
                .distinct()
                .toList();
    }

    @Test
    @Order(1)
    void aDirectTailEqualsTheMergedOneAndFetchesOnlyItsPayloads() {
        List<String> ids = fill("a/b", SHARDS, 30);
        TidemarkClient client = client(api().url());
        // A first call on cold nodes may be so slow that it takes a detour.
        assertEquals(ids, ids(client(api().url()).tail("a/b", 100)));
        sent.clear();
        Tail direct = client.tail("a/b", 10);
        assertEquals(ids.subList(20, 30), ids(direct));
        assertTrue(direct.complete());
        assertEquals(
                merging(api().url()).tail("a/b", 10).events().toString(),
                direct.events().toString());

        assertEquals(
                3,
                sentWith("between").stream()
                        .map(SpreadClientIT::nodeOf)
                        .distinct()
                        .count());
        int payloads = sentWith("between").stream()
                .mapToInt(uri -> api().get(uri.getRawPath() + "?" + uri.getRawQuery())
                        .json()
                        .getJsonArray("events")
                        .size())
                .sum();
        assertEquals(10, payloads);
        URI keys = sentWith("keys").get(0);
        assertFalse(
                api().get(keys.getRawPath() + "?" + keys.getRawQuery()).text().contains("\"data\""));
        assertEquals(
                SHARDS,
                api().send(api().request(keys.getRawPath()).header("Tidemark-Direct", "true"))
                        .json()
                        .getInteger("spread"));

        assertEquals(
                Command.against(api().url(), "tail", "a/b", "--no-direct", "--output", "data")
                        .succeeded()
                        .lines(),
                Command.against(api().url(), "tail", "a/b", "--output", "data")
                        .succeeded()
                        .lines());
        assertEquals(
                ids.subList(24, 30),
                follow(client, "a/b", direct.events().get(3).cursor(), 6));
    }

    /** The ids of the next events after a cursor, rising. */
    private static List<String> follow(TidemarkClient client, String stream, String cursor, int events) {
        List<String> got = new CopyOnWriteArrayList<>();
        try (Subscription subscription = client.subscribe(stream, Follow.after(cursor), event -> got.add(event.id()))) {
            Waiting.await()
                    .until(() -> got.size() >= events || subscription.done().isDone());
        }
        return got.stream().sorted().toList();
    }

    @Test
    @Order(2)
    void aClientFollowsANameThroughDeletionAndCreation() {
        TidemarkClient client = client(api().url());
        for (int members : new int[] {4, 2, 1, SHARDS}) {
            List<String> ids = fill("again", members, 7);
            assertEquals(ids, ids(client.tail("again", 10)));
            assertEquals(ids, ids(client.tail("again", 10)));
            client.delete("again");
        }
        assertEquals(
                404,
                assertThrows(TidemarkException.class, () -> client.tail("again", 10))
                        .status());
    }

    @Test
    @Order(3)
    void aProducerSendsToTheOwnerOfItsMember() {
        String stream = "written";
        assertEquals(List.of(), fill(stream, SHARDS, 0));
        List<String> owners = owners(stream);
        String owner = NODES.get(1).api().url();
        TidemarkClient client = client(api().url());
        Producer producer = IntStream.range(0, 1_000)
                .mapToObj(number -> client.producer(stream, "p" + number, 0))
                .filter(one -> owners.get(
                                EventId.parse(one.append(NewEvent.json("0")).last())
                                        .node())
                        .equals(owner))
                .findFirst()
                .orElseThrow();
        Waiting.await().until(() -> {
            sent.clear();
            var unused = producer.append(NewEvent.json("1"));
            return sent.stream()
                    .anyMatch(uri ->
                            uri.getPath().endsWith("/events") && nodeOf(uri).equals(owner));
        });
        long stored = client.tail(stream, 1_000).events().stream()
                .filter(event -> event.text().equals("1"))
                .count();
        assertEquals(producer.seq() - 1, stored);
    }

    @Test
    @Order(4)
    void aPausedOwnerIsLeftOutAndAKilledOneIsGoneAround() throws Exception {
        List<String> ids = fill("faults", SHARDS, 18);
        List<String> owners = owners("faults");
        ServerProcess head = NODES.stream()
                .filter(node -> node.api().url().equals(owners.get(0)))
                .findFirst()
                .orElseThrow();
        String other = owners.stream()
                .filter(url -> !url.equals(owners.get(0)))
                .findFirst()
                .orElseThrow();
        List<Integer> away = IntStream.range(0, SHARDS)
                .filter(member -> owners.get(member).equals(owners.get(0)))
                .boxed()
                .toList();
        List<String> left = ids.stream()
                .filter(id -> !away.contains(EventId.parse(id).node()))
                .toList();
        TidemarkClient client = client(other);
        assertEquals(ids, ids(client.tail("faults", 100)));

        Signals.send("STOP", head.pid());
        var command = CompletableFuture.supplyAsync(() -> Command.against(other, "tail", "faults", "-n", "100"));
        List<Tail> tails = List.of(client, client(other), merging(other)).parallelStream()
                .map(one -> one.tail("faults", 100))
                .toList();
        for (Tail tail : tails) {
            assertEquals(left, ids(tail));
            assertEquals(away, tail.missingMembers());
            assertFalse(tail.complete());
        }
        assertEquals(1, command.get().exit());
        assertEquals(left.size(), command.get().lines().size());
        String words = "no answer from members " + away.get(0) + ", " + away.get(1);
        assertTrue(command.get().err().contains(words), command.get().err());
        Signals.send("CONT", head.pid());
        String position = "EVT" + tails.get(0).cursor().substring(12, 23);
        List<String> rest = ids.stream()
                .filter(id -> !left.contains(id) && id.compareTo(position) > 0)
                .toList();
        assertEquals(rest, follow(client, "faults", tails.get(0).cursor(), rest.size()));

        head.kill();
        sent.clear();
        Tail around = client.tail("faults", 100);
        // Some of the killed node's shards may have their next owners already.
        List<Integer> missing = around.missingMembers();
        assertTrue(away.containsAll(missing), missing::toString);
        assertEquals(missing.isEmpty(), around.complete());
        assertEquals(
                ids.stream()
                        .filter(id -> !missing.contains(EventId.parse(id).node()))
                        .toList(),
                ids(around));
        assertFalse(sentWith("view=live").isEmpty(), "the client's URL merges");
    }
}
