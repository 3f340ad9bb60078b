package dev.tidemark.client;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.client.TidemarkException.Stored;
import dev.tidemark.client.wire.Fetch;
import dev.tidemark.support.Waiting;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ProxySelector;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.net.http.HttpClient;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ForkJoinPool;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Small calls end alike on both transports. The test's thread plays the server. From Java 21 on, callers are virtual threads. */
@Timeout(Waiting.TEST_DEADLINE_S)
class SmallCallsTest {
    private static final String STORED = "{\"count\":1,\"first\":\"a\",\"last\":\"a\",\"cursor\":\"c\"}";
    private static final String CREATED = "HTTP/1.1 201 Created\r\nContent-Length: " + STORED.length() + "\r\n\r\n";
    private static final Duration SHORT = Duration.ofMillis(500);
    /** More than the buffers of a connection hold. */
    private static final int LARGE_BYTES = 32 << 20;

    enum Transport {
        SOCKETS,
        JDK
    }

    private final ServerSocket server = new ServerSocket(0, 5, InetAddress.getByName("127.0.0.1"));
    private String scheme = "http";
    private Thread caller;

    SmallCallsTest() throws IOException {}

    @AfterEach
    void close() throws IOException {
        server.close();
    }

    private TidemarkClient.Builder builder(Transport transport) {
        TidemarkClient.Builder builder = TidemarkClient.builder(scheme + "://127.0.0.1:" + server.getLocalPort())
                .answerWithin(Waiting.DEADLINE)
                .deadline(Waiting.DEADLINE)
                .retryIf(failure -> false);
        return transport == Transport.JDK ? builder.httpClient(HttpClient.newHttpClient()) : builder;
    }

    private <T> Future<T> call(Callable<T> call) {
        FutureTask<T> task = new FutureTask<>(call);
        try {
            caller = (Thread)
                    Thread.class.getMethod("startVirtualThread", Runnable.class).invoke(null, task);
        } catch (ReflectiveOperationException beforeJava21) {
            caller = new Thread(task);
            caller.start();
        }
        return task;
    }

    private Future<Appended> append(Producer producer) {
        return call(() -> producer.append(NewEvent.json("1")));
    }

    private static String request(Socket client) throws IOException {
        StringBuilder head = new StringBuilder();
        while (head.indexOf("\r\n\r\n") < 0) {
            int next = client.getInputStream().read();
            assertTrue(next >= 0, "the client has left");
            head.append((char) next);
        }
        Matcher length = Pattern.compile("Content-Length: (\\d+)").matcher(head);
        int bytes = length.find() ? Integer.parseInt(length.group(1)) : 0;
        return head + new String(client.getInputStream().readNBytes(bytes), ISO_8859_1);
    }

    private static void write(Socket client, String text) throws IOException {
        client.getOutputStream().write(text.getBytes(ISO_8859_1));
    }

    private Socket storedBy(Producer producer) throws Exception {
        Future<Appended> appended = append(producer);
        Socket client = server.accept();
        request(client);
        write(client, CREATED + STORED);
        assertEquals(1, appended.get().count());
        return client;
    }

    private static void assertFails(String type, Stored stored, Future<?> call) {
        TidemarkException failure = assertInstanceOf(
                TidemarkException.class,
                assertThrows(ExecutionException.class, call::get).getCause());
        assertEquals(List.of(type, stored), List.of(failure.type(), failure.stored()), failure::getMessage);
    }

    /** Makes an append, and reports whether its caller has waited on a socket. */
    private boolean usesSockets(TidemarkClient client) throws Exception {
        Future<Appended> appended = append(client.producer("s"));
        try (Socket connection = server.accept()) {
            request(connection);
            boolean waitsThere = Arrays.stream(caller.getStackTrace())
                    .anyMatch(frame -> frame.getClassName().equals(Fetch.class.getName()));
            write(connection, CREATED + STORED);
            assertEquals(1, appended.get().count());
            return waitsThere;
        }
    }

    @Test
    void onlyAClientWithoutOwnSettingsUsesSockets() throws Exception {
        assertTrue(usesSockets(builder(Transport.SOCKETS).build()));
        assertFalse(usesSockets(builder(Transport.JDK).build()));

        System.setProperty("jdk.httpclient.connectionPoolSize", "0");
        TidemarkClient tuned = builder(Transport.SOCKETS).build();
        System.clearProperty("jdk.httpclient.connectionPoolSize");
        assertFalse(usesSockets(tuned));

        ProxySelector before = ProxySelector.getDefault();
        ProxySelector.setDefault(ProxySelector.of(new InetSocketAddress("127.0.0.1", server.getLocalPort())));
        TidemarkClient proxied = builder(Transport.SOCKETS).build();
        ProxySelector.setDefault(before);
        assertFalse(usesSockets(proxied));
    }

    @Test
    void aWaitingCallLeavesAForkJoinPoolItsThreads() throws Exception {
        Producer producer = builder(Transport.SOCKETS).build().producer("s");
        ForkJoinPool pool = new ForkJoinPool(1);
        Future<Appended> appended = pool.submit(() -> producer.append(NewEvent.json("1")));
        try (Socket client = server.accept()) {
            request(client);
            FutureTask<Integer> other = new FutureTask<>(() -> 1);
            pool.execute(other);
            assertEquals(1, other.get());
            write(client, CREATED + STORED);
            assertEquals(1, appended.get().count());
        } finally {
            pool.shutdown();
        }
    }

    @Test
    void bothTransportsSendTheSameRequest() throws Exception {
        List<?>[] lines = new List<?>[2];
        for (Transport transport : Transport.values()) {
            Future<Appended> appended =
                    append(builder(transport).token("t").build().producer("ä/b c", "wörker", 7));
            try (Socket client = server.accept()) {
                lines[transport.ordinal()] = request(client).lines().sorted().toList();
                write(client, CREATED + STORED);
                assertEquals(1, appended.get().count());
            }
        }
        assertEquals(lines[0], lines[1]);
    }

    @ParameterizedTest
    @EnumSource
    void anAppendWhoseResponseIsLostIsInDoubtAndNotRepeated(Transport transport) throws Exception {
        Producer producer = builder(transport).build().producer("s");
        Future<Appended> lost;
        try (Socket client = storedBy(producer)) {
            lost = append(producer);
            request(client);
        }
        assertFails(TidemarkException.CONNECTION_LOST, Stored.UNKNOWN, lost);
        server.setSoTimeout(1);
        assertThrows(SocketTimeoutException.class, server::accept);
    }

    @Test
    void anAppendTakesNoConnectionThatTheServerHasClosedOrWrittenTo() throws Exception {
        Producer producer = builder(Transport.SOCKETS).build().producer("s");
        storedBy(producer).close();
        try (Socket client = storedBy(producer)) {
            client.setTcpNoDelay(true);
            write(client, "HTTP/1.1 408 Request Timeout\r\nContent-Length: 0\r\n\r\n");
            storedBy(producer).close();
        }
        server.close();
        assertFails(TidemarkException.NOT_CONNECTED, Stored.NO, append(producer));
    }

    @ParameterizedTest
    @EnumSource
    void anInterruptEndsTheWaitAndKeepsItsFlag(Transport transport) throws Exception {
        Producer producer = builder(transport).build().producer("s");
        Future<Appended> appended = call(() -> {
            try {
                return producer.append(NewEvent.json("1"));
            } finally {
                assertTrue(Thread.interrupted());
            }
        });
        try (Socket client = server.accept()) {
            request(client);
            caller.interrupt();
            assertFails(TidemarkException.INTERRUPTED, Stored.UNKNOWN, appended);
            assertEquals(-1, client.getInputStream().read());
        }
    }

    @ParameterizedTest
    @EnumSource
    void anInterruptEndsAHandshake(Transport transport) throws Exception {
        scheme = "https";
        Future<Appended> appended = append(builder(transport).build().producer("s"));
        try (Socket client = server.accept()) {
            assertEquals(22, client.getInputStream().read());
            caller.interrupt();
            assertFails(TidemarkException.INTERRUPTED, Stored.UNKNOWN, appended);
        }
    }

    @ParameterizedTest
    @EnumSource
    void anAppendWithoutAHandshakeInTimeStoredNothing(Transport transport) {
        scheme = "https";
        Producer producer = builder(transport).answerWithin(SHORT).build().producer("s");
        assertFails(TidemarkException.NOT_CONNECTED, Stored.NO, append(producer));
    }

    @Test
    void theTimeLimitCoversAWriteThatStalls() {
        Producer producer = builder(Transport.SOCKETS)
                .answerWithin(SHORT.multipliedBy(4))
                .build()
                .producer("s");
        assertFails(
                TidemarkException.CONNECTION_LOST,
                Stored.UNKNOWN,
                call(() -> producer.append("text/plain", new byte[LARGE_BYTES])));
    }

    @Test
    void aRefusalBeforeTheEndOfTheRequestIsRead() throws Exception {
        Producer producer = builder(Transport.SOCKETS).build().producer("s");
        Future<Appended> appended = call(() -> producer.append("text/plain", new byte[LARGE_BYTES]));
        try (Socket client = server.accept()) {
            assertEquals('P', client.getInputStream().read());
            write(client, "HTTP/1.1 413 Too Large\r\nContent-Length: 0\r\n\r\n");
        }
        assertFails("about:blank", Stored.NO, appended);
    }
}
