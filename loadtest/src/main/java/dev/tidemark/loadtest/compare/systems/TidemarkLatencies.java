package dev.tidemark.loadtest.compare.systems;

import dev.tidemark.loadtest.Events;
import dev.tidemark.loadtest.Http;
import dev.tidemark.loadtest.Numbered;
import dev.tidemark.loadtest.OpenLoop;
import dev.tidemark.loadtest.Ring;
import dev.tidemark.loadtest.Throughput;
import dev.tidemark.loadtest.compare.measure.HttpConnections;
import dev.tidemark.loadtest.driver.HttpAnswers;
import dev.tidemark.loadtest.driver.Pacer;
import dev.tidemark.loadtest.driver.TimedSubscriber;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.HdrHistogram.Histogram;

/** Latencies of one stream of Tidemark, in nanoseconds, in an open loop, alone and with other work beside it. */
public record TidemarkLatencies(int port, String stream, Events payload, int seconds) {
    static final int TAIL_CONNECTIONS = 16;
    public static final int TAILS_PER_SECOND = 500;
    public static final int BESIDE_BATCH = 20;
    static final int APPEND_CONNECTIONS = 16;
    static final int DEEP_CONNECTIONS = 4;
    /** Each has one request under way, so too few would cap the rate on a slow machine. */
    static final int PACED_CONNECTIONS = 64;

    /** Something that goes on beside something else. */
    private interface Run {
        void run() throws IOException, InterruptedException;
    }

    /** An append whose event has room for a time. */
    private record Stamped(ByteBuffer request, int digitsAt) {
        static Stamped of(String path, String event) {
            byte[] body = Events.bytes(Numbered.event(event, 0));
            byte[] request = Http.request("POST", path, "application/json", body);
            return new Stamped(ByteBuffer.wrap(request), request.length - body.length + Numbered.HEAD.length());
        }

        ByteBuffer at(long startNs) {
            Numbered.putNumber(request, digitsAt, startNs);
            return request.rewind();
        }
    }

    private String events() {
        return "/v1/streams/" + stream + "/events";
    }

    private byte[] tail(int n) {
        return Http.get("/v1/streams/" + stream + "/tail?n=" + n);
    }

    /**
     * Of tails.
     *
     * @param besidePerSecond events that go in meanwhile, in batches; 0 for none
     */
    public Histogram ofTails(int n, int besidePerSecond) throws IOException, InterruptedException {
        Ring<byte[]> batch = payload.appends(events(), BESIDE_BATCH);
        try (HttpConnections connections = HttpConnections.open(port, TAIL_CONNECTIONS + 1)) {
            List<OpenLoop.Sender> tails = connections.first(TAIL_CONNECTIONS).senders(200, tail(n));
            List<OpenLoop.Sender> appends = connections.last(1).senders(201, batch);
            return beside(tails, TAILS_PER_SECOND, appends, besidePerSecond / BESIDE_BATCH);
        }
    }

    /**
     * Of appends, one event a request.
     *
     * @param tailsPerSecond tails meanwhile; 0 for none
     * @param n of these tails
     */
    Histogram ofAppends(int perSecond, int tailsPerSecond, int n) throws IOException, InterruptedException {
        Ring<byte[]> append = payload.appends(events(), 1);
        try (HttpConnections connections = HttpConnections.open(port, APPEND_CONNECTIONS + DEEP_CONNECTIONS)) {
            List<OpenLoop.Sender> appends =
                    connections.first(APPEND_CONNECTIONS).senders(201, append);
            List<OpenLoop.Sender> tails = connections.last(DEEP_CONNECTIONS).senders(200, tail(n));
            return beside(appends, perSecond, tails, tailsPerSecond);
        }
    }

    /**
     * From the sending of an append, one event a request, to its arrival at a subscriber over WebSocket. The event carries the
     * time at which it was sent.
     */
    Histogram toSubscriber(int perSecond, int warmUpSeconds) throws IOException, InterruptedException {
        String path = "/v1/streams/" + stream + "/subscribe?after=latest";
        Ring<Stamped> requests = payload.batches(1).map(one -> Stamped.of(events(), one.get(0)));
        long countsFrom = System.nanoTime() + TimeUnit.SECONDS.toNanos(warmUpSeconds);
        try (TimedSubscriber subscriber = TimedSubscriber.open(port, path, countsFrom);
                Pacer pacer = new Pacer(
                        port, PACED_CONNECTIONS, startNs -> requests.next().at(startNs), () -> new HttpAnswers(201))) {
            return subscriber.awaitAll(pacer.run(perSecond, warmUpSeconds + seconds));
        }
    }

    private Histogram beside(
            List<OpenLoop.Sender> measured, int perSecond, List<OpenLoop.Sender> others, int othersPerSecond)
            throws IOException, InterruptedException {
        Histogram latencies = OpenLoop.histogram();
        List<Run> runs = new ArrayList<>();
        runs.add(() -> latencies.add(OpenLoop.run(measured, perSecond, seconds)));
        if (othersPerSecond > 0) {
            runs.add(() -> {
                Histogram unused = OpenLoop.run(others, othersPerSecond, seconds);
            });
        }
        Throughput.onThreads(runs, Run::run);
        return latencies;
    }
}
