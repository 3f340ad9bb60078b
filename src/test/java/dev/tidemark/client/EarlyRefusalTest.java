package dev.tidemark.client;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import dev.tidemark.support.Waiting;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class EarlyRefusalTest {
    @Test
    void aRefusalIsReadAlthoughThePeerStopsReading() throws Exception {
        try (ServerSocket peer = new ServerSocket(0, 5, InetAddress.getByName("127.0.0.1"))) {
            Producer producer = TidemarkClient.builder("http://127.0.0.1:" + peer.getLocalPort())
                    .answerWithin(Duration.ofDays(1))
                    .deadline(Duration.ofDays(1))
                    .build()
                    .producer("s");
            var append = CompletableFuture.supplyAsync(
                    () -> producer.append("text/plain", new byte[32 << 20]), Nodes.SENDERS);
            try (Socket client = peer.accept()) {
                assertEquals('P', client.getInputStream().read());
                client.getOutputStream()
                        .write("HTTP/1.1 413 Too Large\r\nContent-Length: 0\r\n\r\n".getBytes(ISO_8859_1));
                TidemarkException refused = (TidemarkException)
                        assertThrows(ExecutionException.class, () -> append.get(Waiting.DEADLINE_S, TimeUnit.SECONDS))
                                .getCause();
                assertEquals(List.of(413, TidemarkException.Stored.NO), List.of(refused.status(), refused.stored()));
            }
        }
    }
}
