package dev.tidemark.client.scenarios;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.support.SelfSigned;
import dev.tidemark.support.Waiting;
import dev.tidemark.support.build.Nightly;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.net.InetAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyStore;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * The table of rules in docs/limits.md: each client meets each fault of the proxy with appends, tails, reads, followers and workers. The clients' times are ten
 * times shorter than usual, and the slow line is ten times faster than 128 kbit/s.
 */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class BadNetworkIT {
    private static final int SPEEDUP = 10;
    private static final int SLOW_BYTES_PER_S = 16_000 * SPEEDUP;
    private static final int OUTAGE_REQUESTS = 2;

    enum Fault {
        DROPS_SILENTLY(FaultyProxy::dropSilently),
        CLOSES_A_REUSED_CONNECTION(FaultyProxy::closeAtNextRequest),
        BUFFERS(proxy -> proxy.buffers = true),
        REFUSES_A_SIZE(proxy -> proxy.refuseBodies(8_000, 413)),
        TIMES_OUT_A_BODY(proxy -> proxy.refuseBodies(8_000, 408)),
        SHOWS_A_PAGE(proxy -> proxy.standIn(200, OUTAGE_REQUESTS)),
        STATUS_301(proxy -> proxy.standIn(301, OUTAGE_REQUESTS)),
        STATUS_404(proxy -> proxy.standIn(404, OUTAGE_REQUESTS)),
        STATUS_500(proxy -> proxy.standIn(500, OUTAGE_REQUESTS)),
        STATUS_502(proxy -> proxy.standIn(502, OUTAGE_REQUESTS)),
        STATUS_521(proxy -> proxy.standIn(521, OUTAGE_REQUESTS));

        final Consumer<FaultyProxy> begin;

        Fault(Consumer<FaultyProxy> begin) {
            this.begin = begin;
        }
    }

    private final List<Driver> drivers = new ArrayList<>();

    private Path folder;
    private GuardedServer server;

    @BeforeAll
    void start(@TempDir Path temporary) throws Exception {
        folder = temporary;
        server = new GuardedServer(folder, null);
        drivers.addAll(Driver.start(server::url, Files.writeString(newPath(), server.lastingToken), new Entrance() {
            @Override
            List<String> environment() {
                return List.of("DRIVER_SPEEDUP=" + SPEEDUP, "NODE_OPTIONS=--experimental-websocket --no-warnings");
            }
        }));
        append("warm", List.of("up"));
    }

    @AfterEach
    void heal() {
        drivers.forEach(client -> client.proxy.heal());
    }

    @AfterAll
    void stop() {
        drivers.forEach(Driver::close);
        if (server != null) {
            server.close();
        }
    }

    @ParameterizedTest
    @EnumSource(names = {"CLOSES_A_REUSED_CONNECTION", "REFUSES_A_SIZE", "STATUS_404"})
    void eachCallOutlasts(Fault fault) {
        List<String> texts = texts(0, 40, 500);
        Driver.each(drivers, fault.name(), (client, stream) -> {
            beginWarm(
                    client,
                    fault.begin,
                    "calls",
                    stream,
                    "calls",
                    calls(stream, texts),
                    "callers",
                    0,
                    "url",
                    client.url + "/as/" + fault);
            assertAllStored(client, stream, texts);
            assertTrue(client.proxy.hasStruck(), "the appends met no fault");

            beginWarm(client, fault.begin, "tail", stream, "n", 40, "deadline_ms", 60_000);
            assertEquals(texts, textsOf(client.output()));
            beginWarm(client, fault.begin, "read", stream);
            assertEquals(texts, textsOf(client.output()));

            assertGoesOn(client, fault, "follow", stream + "-followed", "after", "earliest");
            assertGoesOn(client, fault, "consume", stream + "-consumed", "group", "g", "max", 2);
        });
    }

    @Nightly
    @ParameterizedTest
    @EnumSource(
            names = {"CLOSES_A_REUSED_CONNECTION", "REFUSES_A_SIZE", "STATUS_404"},
            mode = EnumSource.Mode.EXCLUDE)
    void eachCallAlsoOutlasts(Fault fault) {
        eachCallOutlasts(fault);
    }

    /** The events must arrive while the stream is open, because its finish would flush a buffer. */
    private void assertGoesOn(Driver client, Fault fault, String op, String stream, Object... fields)
            throws IOException {
        client.proxy.heal();
        client.proxy.buffers = fault == Fault.BUFFERS;
        append(stream, texts(0, 1, 1));
        server.put(stream, "/groups/g", JsonObject.of("ordered", true));
        client.begin(op, stream, fields);
        client.awaitFirstLine();
        fault.begin.accept(client.proxy);
        append(stream, texts(1, 6, 1));
        client.await(line -> line.containsKey("error") || JsonArray.of("5").equals(line.getValue("data")));
        server.post(stream, "/events?finish=done");
        assertEquals(texts(0, 6, 1), textsOf(client.output()), op);
    }

    @Nightly
    @Test
    void manySmallEventsAndALargeOneCrossASlowLine() {
        // The large event takes longer than each client's limit of silence.
        List<String> texts = Stream.of(texts(0, 300, 1_000), texts(300, 301, 640_000), texts(301, 302, 1))
                .flatMap(List::stream)
                .toList();
        List<String> last = texts.subList(299, 302);
        Driver.each(drivers, "slow", (client, stream) -> {
            client.proxy.bytesPerSecond = SLOW_BYTES_PER_S;
            client.begin("calls", stream, "calls", calls(stream, texts), "callers", 0);
            assertAllStored(client, stream, texts);

            String few = stream + "-few";
            append(few, last);
            server.post(few, "/events?finish=done");
            assertEquals(last, textsOf(client.run("tail", few, "n", 4)));
            assertEquals(last, textsOf(client.run("read", few)));
            assertEquals(last, textsOf(client.run("follow", few, "after", "earliest")));
            assertEquals(last, textsOf(client.run("consume", few, "group", "g", "max", 1)));
        });
    }

    @Test
    void aWrongUrlAMissingRightAndADeletionEndACall() throws Exception {
        Path reader = Files.writeString(newPath(), server.tokenFor("read:other").orElseThrow());
        Driver.each(drivers, "ends", (client, stream) -> {
            client.proxy.standIn(404, Integer.MAX_VALUE);
            // A JavaScript follower has always gone on here.
            for (String op : List.of(
                    "tail", "read", "append", "consume", client.name.startsWith("javascript") ? "tail" : "follow")) {
                client.begin(
                        op,
                        stream,
                        "url",
                        client.url + "/wrong",
                        "n",
                        1,
                        "after",
                        "earliest",
                        "group",
                        "g",
                        "max",
                        1,
                        "events",
                        List.of(JsonObject.of("data", 1)));
                assertEquals("404", client.end().getString("error"), op);
                // A try may time out on a busy machine. Retries until the deadline would make over ten.
                assertTrue(client.proxy.takeStrikes() < 5, op);
            }
            client.proxy.heal();

            client.begin("append", stream, "events", List.of(JsonObject.of("data", 1)), "token_file", reader);
            assertEquals("403", client.end().getString("error"));

            for (String op : List.of("follow", "consume")) {
                append(stream, List.of("one"));
                client.begin(op, stream, "after", "earliest", "group", "g", "max", 1);
                client.awaitFirstLine();
                client.proxy.standIn(404, 1);
                Waiting.await().dontCatchUncaughtExceptions().until(client.proxy::hasStruck);
                server.delete(stream);
                assertEquals("404", client.end().getString("error"), op);
            }
        });
    }

    @Test
    void aWrongCertificateIsNamedAndStoresNothing() throws Exception {
        SelfSigned.certificate(folder, "untrusted");
        KeyManagerFactory keys = KeyManagerFactory.getInstance("PKIX");
        keys.init(
                KeyStore.getInstance(folder.resolve("untrusted.p12").toFile(), "secret".toCharArray()),
                "secret".toCharArray());
        SSLContext tls = SSLContext.getInstance("TLS");
        tls.init(keys.getKeyManagers(), null, null);
        try (FaultyProxy secure = new FaultyProxy(
                server::url,
                tls.getServerSocketFactory().createServerSocket(0, 50, InetAddress.getLoopbackAddress()))) {
            Driver.each(drivers, "tls", (client, stream) -> {
                client.begin(
                        "calls",
                        stream,
                        "calls",
                        calls(stream, List.of("a")),
                        "callers",
                        1,
                        "one_try",
                        true,
                        "url",
                        "https://127.0.0.1:" + secure.port());
                JsonObject outcome = client.end().getJsonArray("outcomes").getJsonObject(0);
                assertEquals("no", outcome.getString("stored"), outcome::encode);
                assertTrue(outcome.getString("message").contains("certifica"), outcome::encode);
            });
        }
    }

    @Nightly
    @Test
    void javaTriesEachAddressOfAName() throws Exception {
        Path hosts = Files.writeString(newPath(), "127.0.0.2 localhost\n127.0.0.1 localhost\n");
        Entrance byName = new Entrance() {
            @Override
            String urlOf(int port) {
                return "http://localhost:" + port;
            }

            @Override
            List<String> environment() {
                return List.of("JAVA_TOOL_OPTIONS=-Djdk.net.hosts.file=" + hosts);
            }
        };
        try (Driver java = new Driver(
                "java",
                JavaDriver.launch("sockets"),
                server::url,
                Files.writeString(newPath(), server.lastingToken),
                byName)) {
            java.run("append", "addresses", "events", List.of(JsonObject.of("data", List.of("a"))));
            java.run("finish", "addresses");
            for (String op : List.of("tail", "read", "follow", "consume")) {
                assertEquals(
                        List.of("a"),
                        textsOf(java.run(
                                op,
                                "addresses",
                                "n",
                                2,
                                "after",
                                op.equals("read") ? null : "earliest",
                                "group",
                                "g",
                                "max",
                                1)),
                        op);
            }
        }
    }

    /** Begins a command whose client has idle connections when the fault begins. */
    private void beginWarm(Driver client, Consumer<FaultyProxy> fault, String op, String stream, Object... fields)
            throws IOException {
        Path gate = newPath();
        client.proxy.heal();
        client.begin(
                op,
                stream,
                Stream.concat(Stream.of(fields), Stream.of("warm_gate", gate)).toArray());
        client.awaitFirstLine();
        fault.accept(client.proxy);
        Files.createFile(gate);
    }

    private void assertAllStored(Driver client, String stream, List<String> texts) {
        JsonObject end = client.end();
        assertTrue(end.containsKey("outcomes"), end::encode);
        List<JsonObject> stored = server.get(stream, "/events?limit=1000").getJsonArray("events").stream()
                .map(JsonObject.class::cast)
                .toList();
        assertEquals(
                stored.stream()
                        .map(event -> JsonObject.of("id", event.getString("id")))
                        .toList(),
                end.getJsonArray("outcomes").stream().toList());
        assertEquals(texts, textsOf(stored));
    }

    private Path newPath() {
        return folder.resolve(UUID.randomUUID().toString());
    }

    private static List<String> texts(int from, int to, int chars) {
        return IntStream.range(from, to)
                .mapToObj(n -> n + "x".repeat(chars - 1))
                .toList();
    }

    private static List<JsonArray> calls(String stream, List<String> texts) {
        return texts.stream().map(text -> JsonArray.of(stream, text)).toList();
    }

    private static List<String> textsOf(List<JsonObject> events) {
        return events.stream()
                .map(event -> event.getJsonArray("data").getString(0))
                .toList();
    }

    private void append(String stream, List<String> texts) {
        String lines = texts.stream().map(text -> JsonArray.of(text).encode()).collect(Collectors.joining("\n"));
        server.post(stream, "/events", "application/x-ndjson", lines);
    }
}
