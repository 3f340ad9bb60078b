package dev.tidemark.loadtest.compare.clients;

import dev.tidemark.loadtest.Events;
import dev.tidemark.loadtest.Http;
import dev.tidemark.loadtest.Ring;
import dev.tidemark.loadtest.compare.measure.Times;
import dev.tidemark.loadtest.driver.ClosedLoop;
import dev.tidemark.loadtest.driver.EventSources;
import dev.tidemark.loadtest.driver.HttpAnswers;
import java.io.IOException;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;

/** The loads of the Durable Streams protocol on one server, whichever it is. Each returns events a second, and checks their number. */
final class ProtocolLoads {
    static final int CONNECTIONS = 50;
    static final int HISTORY = 20_000;
    static final int READERS = 1_000;
    static final int BATCH = 10;

    /** Events that the writer may be ahead of the slowest reader. */
    static final int WINDOW = 100;

    private static final String JSON = "application/json";
    private static final String ROOT = "/v1/stream/";
    private static final String MARKER = "{\"event\":";

    private final int port;
    private final Events events;
    private final Ring<String> batches;

    /** Creates the streams, and fills the one for catch-up reads. */
    ProtocolLoads(int port, Events events) throws IOException {
        this.port = port;
        this.events = events;
        batches = events.batches(BATCH)
                .map(batch ->
                        batch.stream().map(event -> MARKER + event + "}").collect(Collectors.joining(",", "[", "]")));
        try (Http http = new Http(port)) {
            for (String stream : new String[] {"appends", "history", "live"}) {
                Http.Answer unused = http.expect(201, Http.request("PUT", ROOT + stream, JSON, Events.bytes("[]")));
            }
            for (int sent = 0; sent < HISTORY; sent += BATCH) {
                appendBatch(http, "history");
            }
        }
    }

    private void appendBatch(Http http, String stream) throws IOException {
        Http.Answer unused = http.expect(204, Http.request("POST", ROOT + stream, JSON, Events.bytes(batches.next())));
    }

    double appends(Times times) throws IOException {
        return appends(ROOT + "appends", 204, times);
    }

    /** Single appends to any route. */
    double appends(String path, int status, Times times) throws IOException {
        ClosedLoop.Request request = ClosedLoop.Request.inTurn(events.appends(path, 1), 1, 1);
        return new ClosedLoop(port, request, () -> new HttpAnswers(status))
                .run(CONNECTIONS, times.warmUpSeconds(), times.seconds())
                .perSecond();
    }

    double catchUps(Times times) throws IOException {
        try (Http http = new Http(port)) {
            double unused = catchUps(http, times.warmUpSeconds());
            return catchUps(http, times.seconds());
        }
    }

    private static double catchUps(Http http, int seconds) throws IOException {
        long from = System.nanoTime();
        long count = 0;
        do {
            count += catchUp(http);
        } while (System.nanoTime() - from < TimeUnit.SECONDS.toNanos(seconds));
        return count * 1e9 / (System.nanoTime() - from);
    }

    private static long catchUp(Http http) throws IOException {
        long count = 0;
        String offset = "-1";
        Http.Answer page;
        do {
            page = http.expect(200, Http.get(ROOT + "history?offset=" + offset));
            for (int at = page.text().indexOf(MARKER); at >= 0; at = page.text().indexOf(MARKER, at + 1)) {
                count++;
            }
            offset = page.header("Stream-Next-Offset");
        } while (page.header("Stream-Up-To-Date").isEmpty());
        if (count != HISTORY) {
            throw new IOException("a catch-up read has " + count + " events instead of " + HISTORY);
        }
        return count;
    }

    double deliveries(Times times) throws IOException {
        try (Http http = new Http(port);
                EventSources readers = new EventSources()) {
            readers.open(port, ROOT + "live?offset=now&live=sse", READERS, MARKER, events.bytesMin() / 2);
            double unused = deliver(http, readers, times.warmUpSeconds());
            return deliver(http, readers, times.seconds());
        }
    }

    /** The time ends when the last reader has the last event. */
    private double deliver(Http http, EventSources readers, int seconds) throws IOException {
        long from = System.nanoTime();
        long before = readers.total();
        long published = before / READERS;
        do {
            appendBatch(http, "live");
            published += BATCH;
            readers.awaitEach(published - WINDOW);
        } while (System.nanoTime() - from < TimeUnit.SECONDS.toNanos(seconds));
        readers.awaitEach(published);
        if (readers.total() != published * READERS) {
            throw new IOException(readers.total() + " deliveries of " + published + " events");
        }
        return (readers.total() - before) * 1e9 / (System.nanoTime() - from);
    }
}
