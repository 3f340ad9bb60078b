package dev.tidemark.loadtest.compare.systems;

import dev.tidemark.loadtest.Events;
import dev.tidemark.loadtest.Http;
import dev.tidemark.loadtest.Ring;
import dev.tidemark.loadtest.compare.measure.CompareOptions;
import dev.tidemark.loadtest.compare.measure.Job;
import dev.tidemark.loadtest.compare.measure.Meter;
import dev.tidemark.loadtest.compare.measure.Times;
import dev.tidemark.loadtest.compare.report.Figures;
import dev.tidemark.loadtest.compare.report.Side;
import dev.tidemark.loadtest.driver.ClosedLoop;
import dev.tidemark.loadtest.driver.HttpAnswers;
import dev.tidemark.loadtest.system.DurableStreamsServer;
import java.io.IOException;
import java.nio.file.Path;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;

/** The Durable Streams server for Node, over HTTP. */
final class DurableStreamsTurn implements Turn {
    private static final String JSON = "application/json";

    private final DurableStreamsServer server;
    private final Path installed;
    private final CompareOptions options;
    private final Set<Job> begun = EnumSet.noneOf(Job.class);

    /** @param installed directory in which npm has installed the server */
    DurableStreamsTurn(DurableStreamsServer server, Path installed, CompareOptions options) {
        this.server = server;
        this.installed = installed;
        this.options = options;
    }

    @Override
    public String version() throws IOException, InterruptedException {
        return DurableStreamsServer.version(installed);
    }

    @Override
    public String durability() {
        return "fdatasync, shared by waiting appends";
    }

    @Override
    public void run(Job job, Figures figures) throws IOException, InterruptedException {
        String path = "/v1/stream/" + job.word();
        if (begun.add(job)) {
            try (Http http = new Http(server.port())) {
                // The stream's type is that of the body, which is empty: an array without events.
                Http.Answer unused = http.expect(201, Http.request("PUT", path, JSON, Events.bytes("[]")));
            }
            // Node compiles sooner than a JVM.
            Meter.Rate unused = load(path, job, options.payload()).run(new Times(0, (options.jitSeconds() + 2) / 3));
        }
        Meter meter = new Meter(List.of(server.pid()), server.directory(), () -> {});
        String method =
                "closed loop, " + job.connections() + " connections, " + (job.batch() == 1 ? "JSON" : "JSON arrays");
        for (Events events : job.of(options.payloads())) {
            meter.measure(
                    figures,
                    job.key(Side.DURABLE_STREAMS, "", events),
                    method,
                    options.times(),
                    load(path, job, events));
        }
    }

    private Meter.Load load(String path, Job job, Events events) {
        Ring<byte[]> requests = events.batches(job.batch())
                .map(batch -> batch.size() == 1 ? batch.get(0) : "[" + String.join(",", batch) + "]")
                .map(body -> Http.request("POST", path, JSON, Events.bytes(body)));
        ClosedLoop.Request request = ClosedLoop.Request.inTurn(requests, 1, job.batch());
        return Meter.load(new ClosedLoop(server.port(), request, () -> new HttpAnswers(204)), job.connections());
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
