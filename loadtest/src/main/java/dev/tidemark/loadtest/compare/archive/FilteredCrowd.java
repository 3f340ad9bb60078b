package dev.tidemark.loadtest.compare.archive;

import dev.tidemark.loadtest.Events;
import dev.tidemark.loadtest.Http;
import dev.tidemark.loadtest.Throughput;
import dev.tidemark.loadtest.compare.measure.Destination;
import dev.tidemark.loadtest.compare.measure.Meter;
import dev.tidemark.loadtest.compare.report.Table;
import dev.tidemark.loadtest.compare.report.Unit;
import dev.tidemark.loadtest.driver.Crowd;
import dev.tidemark.loadtest.system.Tidemark;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import java.util.concurrent.locks.LockSupport;

/** Many subscribers of one stream, each with a filter for one airport. Each must get exactly the flights from there, in order. */
record FilteredCrowd(Tidemark server, Events flights, int seconds) {
    private static final String STREAM = "departures";
    private static final int SUBSCRIBERS = 1_000;
    private static final int FILTERS = 100;
    private static final int PER_SECOND = 1_000;

    /** The filters are for the busiest airports among so many flights. */
    private static final int RANKED_AMONG = 20_000;

    String run() throws IOException, InterruptedException {
        int events = seconds * PER_SECOND;
        int port = server.port();
        server.putStream(STREAM, Destination.SETTINGS);
        try (Crowd crowd = new Crowd()) {
            long deliveries = 0;
            for (Airport airport : Airport.busiest(FILTERS, flights, RANKED_AMONG)) {
                crowd.subscribe(
                        port,
                        STREAM,
                        SUBSCRIBERS / FILTERS,
                        "&" + airport.parameter(),
                        place -> airport.next(flights, place));
                for (long place = airport.next(flights, 0); place < events; place = airport.next(flights, place + 1)) {
                    deliveries += SUBSCRIBERS / FILTERS;
                }
            }
            crowd.awaitAnswers();
            long began = System.nanoTime();
            LongAdder requests = new LongAdder();
            Throughput.onThreads(
                    List.<Meter.Step>of(() -> requests.add(append(events)), () -> crowd.await(events)),
                    Meter.Step::run);
            double tookSeconds = (System.nanoTime() - began) / 1e9;

            long exact = crowd.exact(port, events);
            if (exact != SUBSCRIBERS) {
                throw new IOException("only " + exact + " of " + SUBSCRIBERS + " subscribers got exactly their events; "
                        + crowd.disconnected(port) + " were disconnected");
            }
            Table table = new Table(
                    "subscribers with exactly their events",
                    "events",
                    "appends",
                    "deliveries",
                    "from the first append to the last delivery");
            table.row(
                    shown(exact) + " of " + shown(SUBSCRIBERS),
                    shown(events),
                    shown(requests.sum()),
                    shown(deliveries),
                    Unit.SECONDS.shown(tookSeconds));
            return "Server-Sent Events, with " + FILTERS + " different filters, at " + Unit.EVENTS.shown(PER_SECOND)
                    + " for " + seconds + " s.\n\n" + table;
        }
    }

    /**
     * Appends by the clock. One connection keeps the order, so a request takes all events that are due.
     *
     * @return the number of requests
     */
    private int append(int events) throws IOException {
        String path = "/v1/streams/" + STREAM + "/events";
        long periodNs = TimeUnit.SECONDS.toNanos(1) / PER_SECOND;
        int requests = 0;
        try (Http http = server.connect()) {
            long began = System.nanoTime();
            for (int sent = 0; sent < events; requests++) {
                LockSupport.parkNanos(began + sent * periodNs - System.nanoTime());
                ByteArrayOutputStream lines = new ByteArrayOutputStream();
                do {
                    lines.writeBytes(flights.numbered(sent++));
                    lines.write('\n');
                } while (sent < events && System.nanoTime() - began >= sent * periodNs);
                Http.Answer unused =
                        http.expect(201, Http.request("POST", path, "application/x-ndjson", lines.toByteArray()));
            }
        }
        return requests;
    }

    private static String shown(long count) {
        return String.format(Locale.ROOT, "%,d", count);
    }
}
