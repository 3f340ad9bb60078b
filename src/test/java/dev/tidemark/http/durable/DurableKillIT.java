package dev.tidemark.http.durable;

import static dev.tidemark.support.client.DurableAt.TEXT;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.support.ServerProcess;
import dev.tidemark.support.Waiting;
import dev.tidemark.support.build.Nightly;
import dev.tidemark.support.client.Api;
import dev.tidemark.support.client.DurableAt;
import dev.tidemark.support.client.DurableAt.Reply;
import dev.tidemark.support.cluster.LocalCluster;
import io.vertx.core.json.JsonObject;
import java.io.UncheckedIOException;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Kills a server, or a stream's owner, under a producer and both kinds of live readers. Each byte comes once. */
@Timeout(Waiting.TEST_DEADLINE_S)
@Nightly
class DurableKillIT {
    private static final String NAME = "killed/a";
    private static final int APPENDS_BETWEEN_KILLS = 30;

    @TempDir
    Path dir;

    private final ExecutorService clients = Executors.newCachedThreadPool();
    private final AtomicInteger acknowledged = new AtomicInteger();
    private volatile boolean closes;

    @AfterEach
    void stopClients() {
        clients.shutdownNow();
    }

    /** Asks the servers in turn until one decides. */
    private static Reply decided(Supplier<String> servers, Function<DurableAt, Reply> request)
            throws InterruptedException {
        while (true) {
            try {
                Reply reply = request.apply(new DurableAt(servers.get(), NAME));
                if (reply.status() != 503) {
                    return reply;
                }
            } catch (CompletionException unreachable) {
                // The next attempt finds another server, or this one again.
            }
            Waiting.interruptibly(50);
        }
    }

    /** Gives all that it has written. The last request closes the stream. */
    private String produce(Supplier<String> servers) throws InterruptedException {
        StringBuilder written = new StringBuilder();
        for (boolean last = false; !last; ) {
            last = closes;
            int seq = acknowledged.get();
            String text = "word " + seq + " ü;";
            String[] headers = DurableAt.producer("p", 0, seq, "Stream-Seq", sequence(seq), "Stream-Closed", "" + last);
            Reply reply = decided(servers, stream -> stream.post(TEXT, text, headers));
            assertTrue(reply.status() == 200 || reply.status() == 204, reply::text);
            assertEquals(last, reply.isClosed());
            written.append(text);
            acknowledged.incrementAndGet();
            Waiting.interruptibly(10);
        }
        return written.toString();
    }

    private static String sequence(int number) {
        return "%06d".formatted(number);
    }

    private static String poll(Supplier<String> servers) throws InterruptedException {
        StringBuilder got = new StringBuilder();
        String offset = "-1";
        while (true) {
            String query = "live=long-poll&offset=" + offset;
            Reply reply = decided(servers, stream -> stream.get(query));
            assertTrue(reply.status() == 200 || reply.status() == 204, reply::text);
            got.append(reply.text());
            offset = reply.offset();
            if (reply.isClosed()) {
                return got.toString();
            }
        }
    }

    private static String listen(Supplier<String> servers) throws InterruptedException {
        StringBuilder got = new StringBuilder();
        JsonObject control = JsonObject.of("streamNextOffset", "-1");
        while (!control.containsKey("streamClosed")) {
            try {
                HttpResponse<Stream<String>> events =
                        new DurableAt(servers.get(), NAME).events(control.getString("streamNextOffset"));
                assertTrue(events.statusCode() == 200 || events.statusCode() == 503, events::toString);
                String data = "";
                for (String line : (Iterable<String>) events.body()::iterator) {
                    if (line.startsWith("data:{")) {
                        control = new JsonObject(line.substring("data:".length()));
                        got.append(data);
                        data = "";
                    } else if (line.startsWith("data:")) {
                        data = line.substring("data:".length());
                    }
                }
            } catch (CompletionException | UncheckedIOException broken) {
                // Only data with its control event counts.
            }
            Waiting.interruptibly(50);
        }
        return got.toString();
    }

    private void run(Supplier<String> servers, List<Runnable> kills) throws Exception {
        decided(servers, stream -> stream.put(TEXT, "", "Stream-TTL", "3600")).expect(201);
        Future<String> written = clients.submit(() -> produce(servers));
        List<Future<String>> readers =
                List.of(clients.submit(() -> poll(servers)), clients.submit(() -> listen(servers)));
        for (Runnable kill : kills) {
            awaitAppends(written);
            kill.run();
        }
        awaitAppends(written);
        closes = true;

        for (Future<String> reader : readers) {
            assertEquals(written.get(), reader.get());
        }
        assertEquals(written.get(), decided(servers, stream -> stream.get("")).text());
    }

    private void awaitAppends(Future<String> producer) {
        int wanted = acknowledged.get() + APPENDS_BETWEEN_KILLS;
        Waiting.await().until(() -> acknowledged.get() >= wanted || producer.isDone());
    }

    @Test
    void aServerIsKilled() throws Exception {
        AtomicReference<ServerProcess> server = new AtomicReference<>(ServerProcess.start(dir));
        Runnable kill = () -> {
            server.get().kill();
            server.set(ServerProcess.start(dir));
        };
        try {
            run(() -> server.get().url(), List.of(kill));
            server.get().assertCleanLog();
        } finally {
            server.get().close();
        }
    }

    @Test
    void theOwnerOfAStreamIsKilled() throws Exception {
        try (LocalCluster cluster = LocalCluster.withFailover(dir)) {
            cluster.start();
            List<String> urls =
                    Stream.generate(cluster.inTurn(0)).limit(3).map(Api::url).toList();
            for (String url : urls) {
                DurableAt fresh = new DurableAt(url, "fresh-" + urls.indexOf(url));
                assertEquals(fresh.url(), fresh.put(TEXT, "").expect(201).header("Location"));
                new DurableAt(url, "absent").get("").expect(404);
            }
            AtomicInteger turn = new AtomicInteger();
            run(
                    () -> urls.get(turn.getAndIncrement() % urls.size()),
                    List.of(() -> cluster.owner(NAME).process().kill()));
        }
    }

    @Test
    void aRenewedLifetimeAndTheSequenceOutliveAKill() {
        try (ServerProcess server = ServerProcess.start(dir, Map.of("TIDEMARK_TEST_CLOCK_OFFSET", "-50m"))) {
            for (String name : List.of("read", "unread")) {
                new DurableAt(server.url(), name)
                        .put(TEXT, "", "Stream-TTL", "3600")
                        .expect(201);
            }
            DurableAt ordered = new DurableAt(server.url(), "ordered");
            ordered.put(TEXT, "").expect(201);
            ordered.post(TEXT, "a", "Stream-Seq", "b").expect(204);
            assertEquals(
                    201, server.api().append("ordered", TEXT, new byte[] {'b'}).status());
            server.kill();
            try (ServerProcess later = ServerProcess.start(dir)) {
                new DurableAt(later.url(), "read").get("").expect(200);
                new DurableAt(later.url(), "unread").head().expect(200);
                later.killWithRedis();
            }
        }
        try (ServerProcess server = ServerProcess.start(dir, Map.of("TIDEMARK_TEST_CLOCK_OFFSET", "50m"))) {
            new DurableAt(server.url(), "read").head().expect(200);
            new DurableAt(server.url(), "unread").head().expect(404);
            DurableAt ordered = new DurableAt(server.url(), "ordered");
            ordered.post(TEXT, "c", "Stream-Seq", "b").expect(409);
            ordered.post(TEXT, "c", "Stream-Seq", "c").expect(204);
            assertEquals("abc", ordered.get("").text());
        }
    }
}
