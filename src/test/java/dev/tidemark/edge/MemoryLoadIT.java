package dev.tidemark.edge;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.support.client.Api;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.function.IntUnaryOperator;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;
import org.junit.jupiter.api.io.TempDir;

/**
 * 500 clients mix all kinds of reads on a small heap, for {@code -Dtidemark.load.seconds}. One in 20 reads nothing of its responses, and one in 20 reads slowly.
 * Each other response must be whole, or a refusal that doesn't repeat once the load is over.
 */
@EnabledIfSystemProperty(named = "tidemark.load.seconds", matches = "\\d+")
class MemoryLoadIT {
    private static final int CLIENTS = 500;
    private static final int GROUPS_A_STREAM = 250;
    private static final String JSON = "application/json";
    private static final String LINES = "application/x-ndjson";
    private static final String JOBS = "filter=%40.job";
    private static final Pattern ID = Pattern.compile("\"id\":\"(\\w+)\"");

    /** @param most most events of a request */
    private record Shape(String name, int events, int most, IntUnaryOperator bytes) {}

    private static final List<Shape> STREAMS = List.of(
            new Shape("small", 5_000, 1_000, n -> 100),
            new Shape("large", 60, 16, n -> 900_000),
            new Shape("mixed", 1_000, 200, n -> n % 50 == 7 ? 900_000 : n % 5 == 1 ? 30_000 : 100),
            new Shape("parts", 120, 40, n -> n % 8 == 3 ? 900_000 : 100_000));

    private enum Kind {
        TAIL,
        TAIL_LINES,
        TAIL_SEARCH,
        PAGE,
        LINES_READ,
        FALLING,
        SEARCH,
        EVENT,
        COUNTS,
        SOCKET,
        SOCKET_TAIL,
        EVENT_STREAM,
        FOLLOW_SEARCH,
        TAKE,
        CONSUME,
        GROUPS,
        XRANGE,
        XREVRANGE,
        XREAD,
        XREADGROUP,
        XAUTOCLAIM,
        XINFO,
        XTRANSACTION
    }

    private record Request(Kind kind, Shape stream, int count, int group, int node) {
        @Override
        public String toString() {
            return kind + " of " + count + " in " + stream.name + " at node " + node;
        }
    }

    @TempDir
    Path dir;

    private SmallHeap servers;
    private long endNs;
    private final Map<Shape, String> someId = new HashMap<>();
    private final Map<Kind, Integer> whole = new ConcurrentSkipListMap<>();
    private final Map<String, Long> peaks = new TreeMap<>();
    private final Queue<Request> refused = new ConcurrentLinkedQueue<>();
    private final Queue<String> wrong = new ConcurrentLinkedQueue<>();
    private final AtomicInteger appends = new AtomicInteger();

    @Test
    void aServerServesEveryReader() throws Exception {
        run(1);
    }

    @Test
    void aClusterServesEveryReader() throws Exception {
        run(3);
    }

    private void run(int nodes) throws Exception {
        try (SmallHeap started = new SmallHeap(dir, nodes)) {
            servers = started;
            assertEquals(
                    201,
                    servers.api()
                            .put("parts", nodes == 1 ? "{\"stripes\":3}" : "{\"spread\":3}")
                            .status());
            for (Shape stream : STREAMS) {
                servers.fill(stream.name, stream.events, stream.bytes);
                servers.groups(stream.name, GROUPS_A_STREAM, "{\"ack_wait\":\"5s\",\"max_deliveries\":\"none\"}");
                someId.put(
                        stream,
                        Api.ids(servers.api().events(Api.stream(stream.name) + "/events?limit=8"))
                                .get(7));
            }
            endNs = System.nanoTime() + Long.getLong("tidemark.load.seconds") * 1_000_000_000;
            SmallHeap.together(CLIENTS + 5, client -> Executors.callable(() -> client(client)));
            System.out.printf(
                    "%d nodes: %d whole responses, %d refused, %d wrong, %d appends%nwhole: %s%npeak bytes: %s%n",
                    nodes,
                    whole.values().stream().mapToInt(n -> n).sum(),
                    refused.size(),
                    wrong.size(),
                    appends.get(),
                    whole,
                    peaks);
            wrong.stream().limit(40).forEach(System.out::println);
            servers.assertRecovers();
            assertEquals(0, wrong.size(), wrong::peek);
            for (Request request : refused) {
                try (MarkReader alone = connect(request)) {
                    ask(request, alone);
                }
            }
            assertEquals(Set.of(Kind.values()), whole.keySet());
            assertEquals(appends.get(), servers.api().seam("beside").getInteger("appended"));
        }
    }

    private void client(int number) {
        Random random = new Random(number);
        while (System.nanoTime() < endNs && wrong.size() < 100) {
            Shape stream = STREAMS.get(random.nextInt(STREAMS.size()));
            Request request = new Request(
                    Kind.values()[random.nextInt(Kind.values().length)],
                    stream,
                    1 + random.nextInt(1 + random.nextInt(stream.most)),
                    random.nextInt(GROUPS_A_STREAM),
                    random.nextInt(servers.nodes.size()));
            try (MarkReader client = connect(request)) {
                if (number < CLIENTS) {
                    read(number, request, client);
                } else if (number == CLIENTS) {
                    watch();
                } else {
                    append(request, client, random.nextInt(20) == 0 ? 900_000 : 100);
                }
            } catch (IOException | RuntimeException | AssertionError e) {
                wrong.add("client " + number + ", " + request + ": " + e);
            }
        }
    }

    private MarkReader connect(Request request) throws IOException {
        return new MarkReader(isRedis(request) ? servers.respPorts.get(request.node) : servers.httpPort(request.node));
    }

    private static boolean isRedis(Request request) {
        return request.kind.name().startsWith("X");
    }

    private void watch() {
        servers.memory().forEach((kind, bytes) -> peaks.merge(kind, bytes, Math::max));
        assertEquals(200, servers.api().get("/health/ready").status());
        LockSupport.parkNanos(3_000_000_000L);
    }

    private void append(Request request, MarkReader client, int bytes) throws IOException {
        if (isRedis(request)) {
            client.redis("XADD beside * pad " + "x".repeat(bytes));
        } else {
            client.post(Api.stream("beside") + "/events", SmallHeap.event(0, bytes));
        }
        appends.incrementAndGet();
        LockSupport.parkNanos(100_000_000);
    }

    private void read(int number, Request request, MarkReader client) throws IOException {
        client.stallMs = number % 20 == 0 ? 30_000 : 0;
        client.pauseMs = number % 20 == 1 ? 50 : 0;
        try {
            ask(request, client);
            whole.merge(request.kind, 1, Integer::sum);
        } catch (MarkReader.Refused refusal) {
            if (client.stallMs == 0) {
                refused.add(request);
                LockSupport.parkNanos(1_000_000_000);
            }
        }
    }

    private void ask(Request request, MarkReader client) throws IOException {
        String key = request.stream.name;
        String path = Api.stream(key);
        String group = "g" + request.group;
        int n = request.count;
        int end = request.stream.events;
        int jobs = 1 + n / 10;
        switch (request.kind) {
            case TAIL -> expect(client, end - n, 1, n, client.get(path + "/tail?n=" + n, JSON));
            case TAIL_LINES -> expect(client, end - n, 1, n, client.get(path + "/tail?n=" + n, LINES));
            case TAIL_SEARCH -> expect(client, end - 10, 10, 1, client.get(path + "/tail?n=1&" + JOBS, JSON));
            case PAGE -> expect(client, 0, 1, n, client.get(path + "/events?limit=" + n, JSON));
            case LINES_READ -> expect(client, 0, 1, n, client.get(path + "/events?limit=" + n, LINES));
            case FALLING -> expect(client, end - 1, -1, n, client.get(path + "/events?order=desc&limit=" + n, LINES));
            case SEARCH -> expect(client, 0, 10, jobs, client.get(path + "/events?" + JOBS + "&limit=" + jobs, LINES));
            case EVENT -> expect(client, 7, 1, 1, client.get(path + "/events/" + someId.get(request.stream), "*/*"));
            case COUNTS -> {
                client.get(path + "/counts?buckets=4", JSON);
                assertFalse(client.text.toString().contains("\"complete\":false"), client::end);
            }
            case SOCKET -> expect(client, 0, 1, n, client.webSocket(path + "/subscribe?after=earliest", n));
            case SOCKET_TAIL -> expect(client, end - n, 1, n, client.webSocket(path + "/subscribe?tail=" + n, n));
            case EVENT_STREAM -> expect(client, 0, 1, n, client.eventStream(path + "/events?after=earliest", n));
            case FOLLOW_SEARCH ->
                expect(client, 0, 10, jobs, client.webSocket(path + "/subscribe?after=earliest&" + JOBS, jobs));
            case TAKE -> takeAndRelease(client, path + "/groups/" + group, n);
            case CONSUME ->
                once(client.webSocket(path + "/groups/" + group + "/subscribe?consumer=socket&max=" + n, 1));
            case GROUPS -> {
                client.get(path + "/groups", JSON);
                assertEquals(
                        GROUPS_A_STREAM,
                        new JsonObject(client.text.toString())
                                .getJsonArray("groups")
                                .size());
            }
            case XRANGE -> expect(client, 0, 1, n, client.redis("XRANGE " + key + " - + COUNT " + n));
            case XREVRANGE -> expect(client, end - 1, -1, n, client.redis("XREVRANGE " + key + " + - COUNT " + n));
            case XREAD -> expect(client, 0, 1, n, client.redis("XREAD COUNT " + n + " STREAMS " + key + " 0"));
            case XREADGROUP -> {
                for (String id : List.of(">", "0")) {
                    once(client.redis("XREADGROUP GROUP " + group + " c COUNT " + n + " STREAMS " + key + " " + id));
                }
            }
            case XAUTOCLAIM ->
                once(client.redis(
                        "XPENDING " + key + " " + group + " - + 1000",
                        "XAUTOCLAIM " + key + " " + group + " c 0 0 COUNT " + n));
            case XINFO ->
                expect(
                        client,
                        0,
                        end - 1,
                        2,
                        client.redis("XLEN " + key, "XINFO GROUPS " + key, "XINFO STREAM " + key));
            case XTRANSACTION ->
                expect(
                        client,
                        0,
                        1,
                        n,
                        client.redis(
                                "MULTI", "ECHO " + "x".repeat(100_000), "XRANGE " + key + " - + COUNT " + n, "EXEC"));
        }
    }

    private static void takeAndRelease(MarkReader client, String group, int max) throws IOException {
        List<Integer> taken = client.post(group + "/take", "{\"consumer\":\"c\",\"max\":" + max + "}");
        once(taken);
        assertEquals(
                taken.size(),
                new JsonObject(client.text.toString()).getJsonArray("events").size());
        // An id with the padding's letter has lost that letter. Its event comes again after ack_wait.
        List<String> ids = ID.matcher(client.text)
                .results()
                .map(found -> found.group(1))
                .filter(id -> id.length() == 14)
                .toList();
        if (!ids.isEmpty()) {
            client.post(
                    group + "/release",
                    JsonObject.of("consumer", "c", "ids", ids, "delay", "0s").encode());
        }
    }

    private static void once(List<Integer> marks) {
        assertEquals(marks.size(), Set.copyOf(marks).size());
    }

    private static void expect(MarkReader client, int first, int step, int count, List<Integer> marks) {
        assertTrue(
                IntStream.range(0, count)
                        .mapToObj(i -> first + i * step)
                        .toList()
                        .equals(marks),
                () -> marks.size() + " events, ending with " + client.end());
    }
}
