package dev.tidemark.loadtest.compare.systems;

import dev.tidemark.loadtest.Events;
import dev.tidemark.loadtest.Ring;
import dev.tidemark.loadtest.compare.measure.CompareOptions;
import dev.tidemark.loadtest.compare.measure.FanOut;
import dev.tidemark.loadtest.compare.measure.Job;
import dev.tidemark.loadtest.compare.measure.Meter;
import dev.tidemark.loadtest.compare.report.Figures;
import dev.tidemark.loadtest.compare.report.Measure;
import dev.tidemark.loadtest.compare.report.Side;
import dev.tidemark.loadtest.driver.ClosedLoop;
import dev.tidemark.loadtest.driver.NatsAnswers;
import dev.tidemark.loadtest.driver.Subscribers;
import dev.tidemark.loadtest.system.NatsServer;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** NATS JetStream with its stream in a file: by its own Java client, and by the driver that Tidemark is measured with. */
final class NatsTurn implements Turn {
    static final Set<Job> JOBS = EnumSet.of(Job.APPEND_BATCHES, Job.APPEND_SINGLE, Job.FAN_OUT);

    private static final int CLIENT_CONNECTIONS = 4;

    private final NatsServer server;
    private final String fsync;
    private final CompareOptions options;

    NatsTurn(NatsServer server, String fsync, CompareOptions options) {
        this.server = server;
        this.fsync = fsync;
        this.options = options;
    }

    private boolean forced() {
        return !fsync.isEmpty();
    }

    @Override
    public String version() throws IOException, InterruptedException {
        return NatsServer.version() + ", jnats " + NatsClient.version();
    }

    @Override
    public String durability() {
        return forced() ? "fsync (sync_interval: always)" : "fsync every two minutes (the default)";
    }

    @Override
    public void run(Job job, Figures figures) throws IOException, InterruptedException {
        NatsClient client = new NatsClient(server.port(), job.word(), options.times(), options.payload());
        client.createStream();
        switch (job) {
            case APPEND_BATCHES -> appendBatches(client, job, figures);
            case APPEND_SINGLE -> appendSingle(client, job, figures);
            case FAN_OUT -> fanOut(job, figures);
            default -> throw new IllegalArgumentException("NATS has no " + job.word());
        }
    }

    private void appendBatches(NatsClient client, Job job, Figures figures) throws IOException, InterruptedException {
        figures.add(
                job.key(Side.NATS_CLIENT, fsync, options.payload()),
                "publishAsync, " + inFlight(job),
                client.publishAsync(job.connections(), job.batch()));
        driver(job, figures);
    }

    private void appendSingle(NatsClient client, Job job, Figures figures) throws IOException, InterruptedException {
        driver(job, figures);
        Figures.Key key = job.key(Side.NATS_CLIENT, fsync, options.payload());
        figures.add(
                key,
                "publish, " + job.connections() + " threads on " + CLIENT_CONNECTIONS + " connections",
                client.publish(job.connections(), CLIENT_CONNECTIONS));
        figures.add(key.of(Side.NATS_ONE_CLIENT), "publish, one thread on one connection", client.publish(1, 1));
    }

    private static String inFlight(Job job) {
        return job.connections() + " connections, " + job.batch() + " in flight on each";
    }

    /**
     * Events are stored in the stream; the subscribers are plain ones of its subject, which costs NATS less than a consumer of the
     * stream for each, though they can't begin at a position or fall back on what is stored.
     */
    private void fanOut(Job job, Figures figures) throws IOException, InterruptedException {
        String first = "CONNECT {\"verbose\":false,\"pedantic\":false}\r\nSUB " + job.word() + " 1\r\nPING\r\n";
        Subscribers.Talk talk = new Subscribers.Talk(
                "/", first, "MSG " + job.word(), options.payload().bytesMin(), "PONG");
        FanOut fanOut = new FanOut(server.webSocketPort(), talk, options.times());
        for (int count : new int[] {100, 1_000}) {
            try (NatsPublisher publisher = new NatsPublisher(
                    server.port(), talk(job, 0, options.payload().batches(FanOut.BATCH)))) {
                double perSecond = fanOut.perSecond(count, publisher::publish);
                figures.add(
                        key(count == 100 ? Measure.FAN_OUT_100 : Measure.FAN_OUT_1000, Side.NATS_DRIVER),
                        FanOut.method(count) + "; stored in JetStream, plain subscribers of the subject",
                        perSecond);
            }
        }
    }

    private void driver(Job job, Figures figures) throws IOException, InterruptedException {
        Meter meter = new Meter(List.of(server.pid()), server.directory(), () -> {});
        for (Events events : job.of(options.payloads())) {
            Ring<List<String>> batches = events.batches(job.batch());
            List<ClosedLoop.Talk> talks = IntStream.range(0, job.connections())
                    .mapToObj(number -> talk(job, number, batches))
                    .toList();
            meter.measure(
                    figures,
                    job.key(Side.NATS_DRIVER, fsync, events),
                    "closed loop, " + inFlight(job),
                    options.times().withShortWarmUp(),
                    Meter.load(new ClosedLoop(server.port(), talks::get), job.connections()));
        }
    }

    /** Publishes with an inbox for the acknowledgements, as JetStream's clients do. Each connection begins with another batch. */
    private static ClosedLoop.Talk talk(Job job, int number, Ring<List<String>> batches) {
        // Late acknowledgements of an earlier load must not reach this one.
        String inbox = "_INBOX." + Long.toString(System.nanoTime(), 36) + "." + number;
        String greeting = "CONNECT {\"verbose\":false,\"pedantic\":false}\r\nSUB " + inbox + " 1\r\n";
        List<byte[]> requests = new ArrayList<>();
        for (List<String> batch : batches.all()) {
            requests.add(Events.bytes(batch.stream()
                    .map(event -> "PUB " + job.word() + " " + inbox + " " + Events.bytes(event).length + "\r\n" + event
                            + "\r\n")
                    .collect(Collectors.joining())));
        }
        Collections.rotate(requests, number * requests.size() / job.connections());
        int inFlight = batches.all().get(0).size();
        return new ClosedLoop.Talk(
                ByteBuffer.wrap(Events.bytes(greeting)),
                ClosedLoop.Request.inTurn(new Ring<>(requests), inFlight, inFlight),
                new NatsAnswers());
    }

    private Figures.Key key(Measure measure, Side side) {
        return new Figures.Key(measure, side, fsync);
    }

    @Override
    public String logEnd() throws IOException {
        return server.logEnd();
    }

    @Override
    public void close() {
        server.close();
    }
}
