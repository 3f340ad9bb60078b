package dev.tidemark.client.scenarios;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.tidemark.client.wire.Ids;
import dev.tidemark.support.Waiting;
import dev.tidemark.support.proxy.TcpProxy;
import io.vertx.core.json.JsonObject;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collections;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Once an append has left, no failure proves that it wasn't stored, however much it resembles a failure to connect. Fault model: a mock reads
 * the whole append, and then fails, with and without TLS, on a new connection and on one that has worked.
 */
@Timeout(Waiting.TEST_DEADLINE_S)
class LateFailuresIT {
    private static final String HEAD = "HTTP/1.1 %s\r\nContent-Type: %s\r\nContent-Length: %d\r\n\r\n";
    private static final String ACKNOWLEDGEMENT = JsonObject.of("count", 1, "first", Ids.text(1), "last", Ids.text(1))
            .put("ids", List.of(Ids.text(1)))
            .put("cursor", Ids.cursor("00000000001", 1))
            .put("duplicate", false)
            .encode();
    private static final String CREATED = response("201 Created", "application/json", ACKNOWLEDGEMENT);
    private static final String BAD_RECORD = "1703030020" + "00".repeat(32);

    private static TlsEntrance tls;
    private static List<Driver> drivers;

    private enum Failure {
        CLOSE("", ""),
        RESET("", ""),
        NO_HTTP("hello\r\n\r\n", ""),
        HALF_A_HEAD(CREATED.substring(0, 30), ""),
        HALF_A_BODY(CREATED.substring(0, CREATED.length() - 20), ""),
        DAMAGED_RECORD("", BAD_RECORD),
        DAMAGED_RECORD_IN_THE_BODY(CREATED.substring(0, CREATED.length() - 20), BAD_RECORD),
        ALERT_OF_A_HANDSHAKE("", "15030300020228"),
        A_PAGE(response("200 OK", "text/html", "<p>"), ""),
        BAD_GATEWAY(response("502 Bad Gateway", "text/html", "<p>"), "");

        private final String text;
        /** Bytes that bypass TLS, in hexadecimal. */
        private final String raw;

        Failure(String text, String raw) {
            this.text = text;
            this.raw = raw;
        }
    }

    private static String response(String status, String type, String body) {
        return HEAD.formatted(status, type, body.length()) + body;
    }

    /** Acknowledges some appends, and fails the next. It then refuses connections, so that each retry fails early. */
    private static final class Mock implements AutoCloseable {
        final AtomicInteger read = new AtomicInteger();
        final String url;
        private final ServerSocket listener = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());

        Mock(boolean isSecure, int acknowledged, Failure failure) throws IOException {
            url = (isSecure ? "https" : "http") + "://127.0.0.1:" + listener.getLocalPort();
            TcpProxy.run(() -> {
                while (true) {
                    Socket plain = listener.accept();
                    TcpProxy.run(() -> {
                        try (plain) {
                            serve(plain, isSecure ? tls.secure(plain) : plain, acknowledged, failure);
                        }
                    });
                }
            });
        }

        private void serve(Socket plain, Socket socket, int acknowledged, Failure failure) throws IOException {
            plain.setTcpNoDelay(true);
            BufferedReader in = new BufferedReader(new InputStreamReader(socket.getInputStream(), ISO_8859_1));
            while (readsRequest(in)) {
                if (read.incrementAndGet() > acknowledged) {
                    listener.close();
                    socket.getOutputStream().write(failure.text.getBytes(ISO_8859_1));
                    plain.getOutputStream().write(HexFormat.of().parseHex(failure.raw));
                    plain.setSoLinger(failure == Failure.RESET, 0);
                    return;
                }
                socket.getOutputStream().write(CREATED.getBytes(ISO_8859_1));
            }
        }

        private static boolean readsRequest(BufferedReader in) throws IOException {
            long length = 0;
            for (String line = in.readLine(); line != null; line = in.readLine()) {
                if (line.isEmpty()) {
                    return in.skip(length) == length;
                }
                if (line.toLowerCase(Locale.ROOT).startsWith("content-length:")) {
                    length = Long.parseLong(line.split(":")[1].strip());
                }
            }
            return false;
        }

        @Override
        public void close() throws IOException {
            listener.close();
        }
    }

    @BeforeAll
    static void start(@TempDir Path folder) throws Exception {
        tls = new TlsEntrance(folder);
        drivers = Driver.start(() -> "http://unused", Files.writeString(folder.resolve("token"), "token"), tls);
    }

    @AfterAll
    static void stop() {
        drivers.forEach(Driver::close);
    }

    @ParameterizedTest
    @EnumSource(Failure.class)
    void aFailureAfterTheRequestLeavesTheOutcomeUnknown(Failure failure) {
        Driver.each(drivers, "late", (client, stream) -> {
            for (boolean isSecure : List.of(false, true)) {
                for (int acknowledged : List.of(0, 1)) {
                    try (Mock mock = new Mock(isSecure, acknowledged, failure)) {
                        JsonObject last = append(client, mock.url, acknowledged + 1, "one_try", true);

                        assertEquals(acknowledged + 1, mock.read.get(), mock.url + ": " + last);
                        assertEquals("unknown", last.getString("stored"), mock.url + ": " + last);
                    }
                }
            }
        });
    }

    @ParameterizedTest
    @EnumSource(names = {"RESET", "BAD_GATEWAY"})
    void retriesThatFailEarlyDontEndTheDoubt(Failure failure) {
        Driver.each(drivers, "retried", (client, stream) -> {
            try (Mock mock = new Mock(false, 0, failure)) {
                JsonObject last = append(client, mock.url, 1, "deadline_ms", 800);

                assertEquals(mock.read.get() > 0 ? "unknown" : "no", last.getString("stored"), last::encode);
            }
        });
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aRefusedConnectionHasStoredNothing(boolean isSecure) {
        Driver.each(drivers, "early", (client, stream) -> {
            // Unlike a closed listener, a bound socket keeps others from its port.
            try (Socket bound = new Socket()) {
                bound.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0));
                String url = (isSecure ? "https" : "http") + "://127.0.0.1:" + bound.getLocalPort();

                assertEquals("no", append(client, url, 1, "one_try", true).getString("stored"));
            }
        });
    }

    /** Makes some calls in turn, and returns the outcome of the last. */
    private static JsonObject append(Driver client, String url, int calls, String limit, Object value)
            throws IOException {
        client.begin(
                "calls",
                "s",
                "url",
                url,
                "callers",
                1,
                "calls",
                Collections.nCopies(calls, List.of("s", "text")),
                limit,
                value);
        JsonObject end = client.end();
        assertEquals(true, end.getBoolean("done"), end::encode);
        return end.getJsonArray("outcomes").getJsonObject(calls - 1);
    }
}
