package dev.tidemark.http.durable;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.support.RunningServer;
import dev.tidemark.support.client.DurableAt;
import dev.tidemark.support.client.DurableAt.Reply;
import dev.tidemark.support.jvm.FreshJvms;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The protocol's routes as browsers use them. */
@FreshJvms
class DurablePagesIT {
    private static final String PAGE = "https://app.example.org";

    @RegisterExtension
    static final RunningServer SERVER = new RunningServer(Map.of("TIDEMARK_HTTP_ALLOWED_ORIGINS", PAGE));

    private static DurableAt created(String name, String type, String body) {
        DurableAt stream = new DurableAt(SERVER.url(), name);
        stream.put(type, body).expect(201);
        return stream;
    }

    @Test
    void anEventSourceGetsTheUsualTimeToRetryFirst() {
        DurableAt stream = created("retried", DurableAt.JSON, "1");
        try (Stream<String> lines =
                stream.events("-1", "Cache-Control", "no-cache").body()) {
            assertEquals("retry: 2000", lines.findFirst().orElseThrow());
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"-1", "now"})
    void anEventSourceResumesAtItsLastId(String start) {
        DurableAt stream = created("news" + start, DurableAt.JSON, "1");
        String id = stream.head().offset();
        try (Stream<String> lines = stream.events(start).body()) {
            assertTrue(lines.takeWhile(line -> !line.isEmpty()).anyMatch(("id:" + id)::equals));
        }
        stream.post(DurableAt.JSON, "2", "Stream-Closed", "true").expect(204);
        assertEquals(
                List.of("data:[2]"),
                stream.events(start, "Last-Event-ID", id)
                        .body()
                        .filter(line -> line.startsWith("data:["))
                        .toList());
        assertEquals(400, stream.events(start, "Last-Event-ID", "rubbish").statusCode());
    }

    @Test
    void onlyAnAllowedPageMaySendHeadersOfItsOwn() {
        Function<String, Reply> ask = origin -> new DurableAt(SERVER.url(), "traced")
                .send(
                        "OPTIONS",
                        "",
                        "",
                        "Origin",
                        origin,
                        "Access-Control-Request-Method",
                        "GET",
                        "Access-Control-Request-Headers",
                        "baggage,traceparent");
        assertTrue(ask.apply(PAGE).header("Access-Control-Allow-Headers").endsWith(", baggage, traceparent"));
        ask.apply("https://other.example.org").expect(403);
    }

    @Test
    void markupIsDownloadedAndTextIsShownInUtf8() {
        for (String type : List.of("text/html", "application/xml", "image/svg+xml", "application/xhtml+xml")) {
            assertEquals("attachment", created(type, type, "<a/>").get("").header("Content-Disposition"), type);
        }
        DurableAt text = created("text", DurableAt.TEXT, "größe");
        assertEquals(DurableAt.TEXT, text.get("").header("Content-Type"));
        Reply opened = text.get("", "Sec-Fetch-Dest", "document");
        assertEquals("text/plain; charset=utf-8", opened.header("Content-Type"));
        assertEquals("", opened.header("Content-Disposition"));
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 200_000})
    void aReadWithATokenStaysOutOfCaches(int bytes) {
        DurableAt stream = created("secret" + bytes, DurableAt.TEXT, "x".repeat(bytes));
        assertEquals("private, no-cache", stream.get("").header("Cache-Control"));
        Reply read = stream.get("", "Authorization", "Bearer t");
        assertEquals("no-store", read.header("Cache-Control"));
        assertEquals(
                "no-store",
                stream.get("", "Authorization", "Bearer t", "If-None-Match", read.header("ETag"))
                        .expect(304)
                        .header("Cache-Control"));
    }

    @Test
    void aForbiddenProducerIsSlowedDownAndLoggedOnce() {
        DurableAt stream = created("forbidden", DurableAt.TEXT, "");
        long beganNs = System.nanoTime();
        for (int epoch = 0; epoch < 2; epoch++) {
            stream.post(DurableAt.TEXT, "x", DurableAt.producer("p", epoch, 0, "Origin", "https://other.example.org"))
                    .expect(403);
        }
        assertTrue(System.nanoTime() - beganNs >= 2_000_000_000L, "no timer fires early");
        assertEquals(
                1,
                SERVER.process().log().stream()
                        .filter(line -> line.contains("refused a producer"))
                        .count());
    }
}
