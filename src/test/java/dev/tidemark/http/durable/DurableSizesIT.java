package dev.tidemark.http.durable;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.support.RunningServer;
import dev.tidemark.support.ServerProcess;
import dev.tidemark.support.build.Nightly;
import dev.tidemark.support.client.DurableAt;
import dev.tidemark.support.client.DurableAt.Reply;
import java.io.InputStream;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.util.Base64;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.IntFunction;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Large appends and long histories, with default settings and a small heap. */
@Nightly
class DurableSizesIT {
    private static final String BYTES = "application/octet-stream";

    @RegisterExtension
    static final RunningServer SERVER = new RunningServer(Map.of());

    private static DurableAt created(String name, String type) {
        DurableAt stream = new DurableAt(SERVER.url(), name);
        stream.put(type, "").expect(201);
        return stream;
    }

    private static String digits(int digit, int count) {
        return (digit + ",").repeat(count - 1) + digit;
    }

    /** The data of each data event, up to the stream's end. */
    private static List<String> data(HttpResponse<Stream<String>> events) {
        return events.body()
                .filter(line -> line.startsWith("data:") && !line.startsWith("data:{"))
                .map(line -> line.substring(5))
                .toList();
    }

    @Test
    void longArraysOfAProducerWaitForMemoryAndForPacksAndAreStoredOnce(@TempDir Path dir) {
        try (ServerProcess fresh = ServerProcess.start(dir)) {
            DurableAt stream = new DurableAt(fresh.url(), "burst");
            stream.put(DurableAt.JSON, "").expect(201);
            List<String> arrays = List.of(digits(0, 400_000), digits(1, 300_000), "2");
            IntFunction<CompletableFuture<Reply>> send = seq -> stream.later(
                    "POST",
                    "",
                    ("[" + arrays.get(seq) + "]").getBytes(UTF_8),
                    DurableAt.withType(DurableAt.JSON, DurableAt.producer("p", 0, seq)));
            for (CompletableFuture<Reply> reply : List.of(send.apply(0), send.apply(1))) {
                assertEquals(2, reply.join().status() / 100, reply.join()::text);
            }
            send.apply(1).join().expect(204);
            send.apply(2).join().expect(200);
            Reply first = stream.get("");
            String both = first.text() + stream.get("offset=" + first.offset()).text();
            assertTrue(both.replace("][", ",").equals("[" + String.join(",", arrays) + "]"));
        }
    }

    @Test
    void aLongArrayIsRefusedAsAWholeAndOtherRoutesKeepTheirLimit() {
        DurableAt stream = created("refused", DurableAt.JSON);
        stream.post(DurableAt.JSON, "[" + digits(1, 20_000) + ",]").expect(400);
        stream.post(DurableAt.JSON, "[" + digits(1, (1 << 20) + 1) + "]").expect(413);
        assertEquals(
                413,
                SERVER.api().append("refused", Collections.nCopies(10_001, "1")).status());
        assertEquals("[]", stream.get("").text());
    }

    @Test
    void eachReaderOfACrowdGetsALongHistoryWholeOrIsRefused() {
        DurableAt stream = created("history", DurableAt.TEXT);
        for (int i = 0; i < 20; i++) {
            stream.post(DurableAt.TEXT, "x".repeat(512 << 10)).expect(204);
        }
        HttpClient client = HttpClient.newHttpClient();
        HttpRequest read = HttpRequest.newBuilder(URI.create(stream.url())).build();
        var crowd = Stream.generate(() -> client.sendAsync(read, HttpResponse.BodyHandlers.discarding()))
                .limit(60)
                .toList();
        for (var reader : crowd) {
            if (reader.join().statusCode() != 503) {
                assertEquals(
                        10 << 20,
                        reader.join()
                                .headers()
                                .firstValueAsLong("Content-Length")
                                .orElseThrow());
            }
        }
        Reply whole = stream.get("").expect(200);
        assertEquals(10 << 20, whole.text().length());
        assertTrue(whole.isUpToDate());
        stream.get("", "If-None-Match", whole.header("ETag")).expect(304);
    }

    @ParameterizedTest
    @ValueSource(strings = {BYTES, DurableAt.TEXT, DurableAt.JSON})
    void noResponseOrDataEventEndsInsideAnAppend(String type) {
        DurableAt stream = created("whole/" + type, type);
        String append = type.equals(DurableAt.JSON)
                ? "[" + ("\"" + "x".repeat(200) + "\",").repeat(9_000) + "1]"
                : "a" + "€".repeat(800_000);
        String sent = type.equals(BYTES) ? Base64.getEncoder().encodeToString(append.getBytes(UTF_8)) : append;
        var open = stream.events("now");
        String first = stream.post(type, append).expect(204).offset();
        stream.post(type, append, "Stream-Closed", "true").expect(204);
        assertTrue(data(open).equals(List.of(sent, sent)), "a reader that was there before");
        assertTrue(data(stream.events("-1")).equals(List.of(sent, sent)), "a new reader");
        Reply polled = stream.get("live=long-poll&offset=-1");
        assertTrue(polled.text().equals(append));
        assertEquals(first, polled.offset());
        assertFalse(polled.isUpToDate());
    }

    @Test
    void anAppendThatCantBeCompletedIsWithdrawn() throws Exception {
        DurableAt stream = created("withdrawn", BYTES);
        stream.post(BYTES, "x".repeat(16 << 20)).expect(204);
        HttpRequest follow = HttpRequest.newBuilder(URI.create(stream.url() + "?offset=-1&live=sse"))
                .build();
        try (InputStream unread = HttpClient.newHttpClient()
                .send(follow, HttpResponse.BodyHandlers.ofInputStream())
                .body()) {
            stream.send("DELETE", "", "").expect(204);
            String all = new String(unread.readAllBytes(), UTF_8);
            assertTrue(all.endsWith("\nevent: withdrawn\n\n"));
            assertFalse(all.contains("id:"));
        }
    }
}
