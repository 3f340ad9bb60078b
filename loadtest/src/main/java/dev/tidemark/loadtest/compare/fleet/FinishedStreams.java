package dev.tidemark.loadtest.compare.fleet;

import dev.tidemark.loadtest.Events;
import dev.tidemark.loadtest.Http;
import dev.tidemark.loadtest.Throughput;
import dev.tidemark.loadtest.system.Tidemark;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;

/** Small finished streams, like the orders of a shop. The first ones may be deleted. */
final class FinishedStreams {
    /** Without the finish. */
    static final int EVENTS = 3;

    private static final int STREAMS_A_REQUEST = 250;
    /** Clients wait while so many streams aren't idle yet, because those would fill the heap. */
    private static final int AWAKE_MAX = 20_000;

    private static final int CHECKED = 100;
    private static final long POLL_MS = 200;
    private static final Duration WAIT_MAX = Duration.ofMinutes(10);

    interface Condition {
        boolean holds() throws IOException;
    }

    private final Events events;
    private final int count;
    private int deleted;
    /** Guarded by this. */
    private double knownIdle;

    FinishedStreams(Events events, int count) {
        this.events = events;
        this.count = count;
    }

    static void await(String otherwise, Condition condition) throws IOException, InterruptedException {
        long endNs = System.nanoTime() + WAIT_MAX.toNanos();
        while (!condition.holds()) {
            if (System.nanoTime() - endNs > 0) {
                throw new IOException(otherwise + " after " + WAIT_MAX.toSeconds() + " s");
            }
            Thread.sleep(POLL_MS);
        }
    }

    /** Creates all streams, and waits until they are idle. */
    void create(Tidemark server) throws IOException, InterruptedException {
        AtomicInteger next = new AtomicInteger();
        Throughput.onThreads(List.of(1, 2, 3, 4), client -> {
            try (Http http = server.connect()) {
                for (int from = next.getAndAdd(STREAMS_A_REQUEST);
                        from < count;
                        from = next.getAndAdd(STREAMS_A_REQUEST)) {
                    awaitIdle(server, from - AWAKE_MAX);
                    store(http, request(from, Math.min(count, from + STREAMS_A_REQUEST)));
                }
            }
        });
        awaitIdle(server, count);
    }

    /** One client at a time asks, because a scrape visits each stream that is awake. */
    private synchronized void awaitIdle(Tidemark server, int atLeast) throws IOException, InterruptedException {
        while (knownIdle < atLeast) {
            double before = knownIdle;
            Thread.sleep(2 * POLL_MS);
            await("no more streams are idle", () -> {
                knownIdle = IdleStreams.idle(server);
                return knownIdle > before;
            });
        }
    }

    private byte[] request(int from, int to) {
        StringBuilder lines = new StringBuilder();
        for (int stream = from; stream < to; stream++) {
            String path = ManyRun.path(stream);
            String start = "{\"stream\":\"" + path.substring(path.lastIndexOf('/') + 1) + "\",";
            for (int number = 0; number < EVENTS; number++) {
                lines.append(start + "\"data\":" + event(stream, number) + "}\n");
            }
            lines.append(start + "\"finish\":\"done\"}\n");
        }
        return Http.request("POST", "/v1/events", "application/vnd.tidemark.events+ndjson", Events.bytes("" + lines));
    }

    private String event(int stream, int number) {
        return events.at((long) EVENTS * stream + number);
    }

    /** A repeated request stores nothing twice: the streams that have their part are finished, and refuse it with 409. */
    private static void store(Http http, byte[] request) throws IOException, InterruptedException {
        AtomicInteger attempts = new AtomicInteger();
        await("a request is still refused", () -> {
            Http.Answer response = http.send(request);
            if (attempts.getAndIncrement() > 0 && response.status() == 409) {
                return true;
            }
            if (!List.of(200, 201, 429, 503).contains(response.status())) {
                throw new IOException("status " + response.status() + ": " + response.text());
            }
            return response.status() / 100 == 2;
        });
    }

    void deleteNext(Tidemark server) throws IOException {
        try (Http http = server.connect()) {
            Http.Answer unused = http.expect(204, Http.request("DELETE", ManyRun.path(deleted++), "", new byte[0]));
        }
    }

    /** @throws IOException unless the deleted streams are gone, and some of the others are whole */
    void check(Tidemark server) throws IOException {
        try (Http http = server.connect()) {
            for (int stream = 0; stream < deleted; stream++) {
                Http.Answer unused = http.expect(404, Http.get(ManyRun.path(stream)));
            }
            for (int stream = deleted; stream < count; stream += Math.max(1, count / CHECKED)) {
                String read = http.expect(200, Http.get(ManyRun.path(stream) + "/events"))
                        .text();
                if (!read.contains("\"complete\":true")
                        || !read.contains("\"gaps\":[]")
                        || !read.contains("\"finished\":true")
                        || !read.contains(event(stream, EVENTS - 1))) {
                    throw new IOException(ManyRun.path(stream) + " isn't whole: " + read);
                }
            }
        }
    }
}
