package dev.tidemark.group;

import static dev.tidemark.support.client.GroupCaller.ids;
import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.tidemark.event.id.EventId;
import dev.tidemark.event.id.Position;
import dev.tidemark.resp.RespSocket;
import dev.tidemark.support.Waiting;
import dev.tidemark.support.client.Api;
import dev.tidemark.support.client.ConsumerSocket;
import dev.tidemark.support.client.GroupCaller;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Random;
import java.util.Set;
import java.util.function.Supplier;
import java.util.regex.Pattern;

/** Eight workers of the group "g" of the stream "flights", over HTTP, WebSocket and the Redis port. One delivery in twenty fails. */
final class KeyCrew implements AutoCloseable {
    static final int ACK_WAIT_MS = 2_000;
    private static final int WORKERS = 8;
    private static final Pattern ORIGIN = Pattern.compile("\"origin\":\"(\\w+)\"");

    /** A server, with its port for Redis clients. */
    record Address(Api api, int respPort) {
        GroupCaller group() {
            return new GroupCaller(api, "flights", "g");
        }
    }

    private final Supplier<Address> address;
    private final List<Thread> threads = new ArrayList<>();
    private volatile boolean closed;

    // Guarded by this object.
    private final Map<String, Position> newest = new HashMap<>();
    private final Set<Position> handled = new HashSet<>();
    private final List<String> findings = new ArrayList<>();
    private final Map<String, String> unemployed = new HashMap<>();
    private final Random random = new Random(1);
    private int kills;

    KeyCrew(Supplier<Address> address) {
        this.address = address;
        for (int i = 0; i < WORKERS; i++) {
            String name = List.of("http", "socket", "redis").get(i % 3) + i;
            unemployed.put(name, "none");
            threads.add(new Thread(() -> work(name), name));
        }
        threads.forEach(Thread::start);
    }

    synchronized int handled() {
        assertEquals(List.of(), findings);
        return handled.size();
    }

    synchronized int kills() {
        return kills;
    }

    /** The workers that have handled no event, each with its last failure. */
    synchronized Map<String, String> unemployed() {
        return Map.copyOf(unemployed);
    }

    /**
     * False if the delivery fails. A worker also gives up an event whose {@code ack_wait} may soon be over.
     *
     * @throws IOException if the worker is killed, after its work and before its acknowledgement
     */
    private synchronized boolean handle(Position id, String origin, long askedNs) throws IOException {
        if (random.nextInt(20) == 0 || System.nanoTime() - askedNs > ACK_WAIT_MS * 500_000L) {
            return false;
        }
        Position before = newest.put(origin, id);
        if (before != null && before.isAfter(id)) {
            findings.add(origin + ": " + id + " comes after " + before);
        }
        unemployed.remove(Thread.currentThread().getName());
        if (handled.add(id) && handled.size() % 2_100 == 0) {
            kills++;
            throw new IOException("killed");
        }
        return true;
    }

    private boolean handle(JsonObject event, long askedNs) throws IOException {
        return handle(
                EventId.parse(event.getString("id")).position(),
                event.getJsonObject("data").getString("origin"),
                askedNs);
    }

    private void work(String name) {
        for (int life = 0; !closed; life++) {
            try {
                switch (name.charAt(0)) {
                    case 'h' -> overHttp(name + "-" + life);
                    case 's' -> overWebSocket(name + "-" + life);
                    default -> overRedis(name + "-" + life);
                }
            } catch (IOException | RuntimeException | AssertionError unreachable) {
                synchronized (this) {
                    unemployed.replace(name, unreachable.toString());
                }
                Waiting.ms(100);
            }
        }
    }

    private void overHttp(String name) throws IOException {
        GroupCaller group = address.get().group();
        while (!closed) {
            long askedNs = System.nanoTime();
            List<JsonObject> done = new ArrayList<>();
            for (JsonObject event : group.take(name, 20, "200ms")) {
                if (handle(event, askedNs)) {
                    done.add(event);
                } else {
                    var unused = group.settle("release", name, List.of(event), ",'delay':'5ms'");
                }
            }
            var unused = group.settle("ack", name, done, "");
        }
    }

    private void overWebSocket(String name) throws IOException {
        // An event is taken no earlier than its place in the socket became free.
        Queue<Long> freedNs = new ArrayDeque<>(Collections.nCopies(10, System.nanoTime()));
        try (ConsumerSocket socket = new ConsumerSocket(address.get().group(), "max=10&heartbeat=1&consumer=" + name)) {
            while (!closed) {
                JsonObject message = socket.raw.message();
                if (message.getString("type").equals("event")) {
                    long askedNs = freedNs.remove();
                    freedNs.add(System.nanoTime());
                    socket.send("{'ids':" + ids(List.of(message))
                            + (handle(message, askedNs) ? ",'type':'ack'}" : ",'type':'release','delay':'5ms'}"));
                }
            }
        }
    }

    private void overRedis(String name) throws IOException {
        try (RespSocket redis = new RespSocket(address.get().respPort)) {
            while (!closed) {
                long askedNs = System.nanoTime();
                String reply = redis.line("XREADGROUP GROUP g " + name + " COUNT 20 BLOCK 200 STREAMS flights >");
                var origins = ORIGIN.matcher(reply).results().iterator();
                StringBuilder done = new StringBuilder("XACK flights g 0-1");
                for (String id : RespSocket.ids(reply)) {
                    if (handle(Position.ofEntryId(id), origins.next().group(1), askedNs)) {
                        done.append(' ').append(id);
                    } else {
                        var unused = redis.line("XNACK flights g FAIL IDS 1 " + id);
                    }
                }
                var unused = redis.line(done.toString());
            }
        }
    }

    @Override
    public void close() {
        closed = true;
        Waiting.await().until(() -> threads.stream().noneMatch(Thread::isAlive));
    }
}
