package dev.tidemark.loadtest.compare.server;

import dev.tidemark.loadtest.Events;
import dev.tidemark.loadtest.OpenLoop;
import dev.tidemark.loadtest.Throughput;
import dev.tidemark.loadtest.compare.archive.ArchiveRun;
import dev.tidemark.loadtest.compare.archive.BesideSearches;
import dev.tidemark.loadtest.compare.archive.FilterRun;
import dev.tidemark.loadtest.compare.measure.Destination;
import dev.tidemark.loadtest.compare.measure.HttpConnections;
import dev.tidemark.loadtest.compare.measure.Job;
import dev.tidemark.loadtest.compare.measure.Meter;
import dev.tidemark.loadtest.system.Tidemark;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.LongAdder;
import org.HdrHistogram.Histogram;

/** Paced appends to a stream, while two connections read its whole archive and two search it. */
record BesideReads(Events flights) {
    private static final int CONNECTIONS = 16;
    private static final int PER_SECOND = 500;

    /** @param matches flights from the searched airport that all four connections got */
    record Outcome(double p99Ms, long matches) {}

    void fill(Tidemark server, int events) throws IOException, InterruptedException {
        int count = ArchiveRun.inWholeBatches(events);
        server.putStream(FilterRun.STREAM, Destination.SETTINGS);
        ArchiveRun.append(server, FilterRun.STREAM, flights, count, Job.APPEND_BATCHES.connections());
        ArchiveRun.foldAll(server, FilterRun.STREAM, count);
    }

    Outcome turn(Tidemark server, int seconds) throws IOException, InterruptedException {
        int port = server.port();
        AtomicBoolean done = new AtomicBoolean();
        LongAdder matches = new LongAdder();
        Histogram latenciesNs = OpenLoop.histogram();
        Meter.Step append = () -> {
            try (HttpConnections connections = HttpConnections.open(port, CONNECTIONS)) {
                Destination stream = new Destination(port, FilterRun.STREAM, -1);
                latenciesNs.add(
                        OpenLoop.run(connections.senders(201, stream.appends(flights, 1)), PER_SECOND, seconds));
            } finally {
                done.set(true);
            }
        };
        Meter.Step read = () -> BesideSearches.read(port, "order=asc", done, matches);
        Meter.Step search = () -> BesideSearches.read(port, FilterRun.SEARCHED.parameter(), done, matches);
        Throughput.onThreads(List.of(append, read, read, search, search), Meter.Step::run);
        return new Outcome(BesideSearches.p99Ms(latenciesNs), matches.sum());
    }
}
