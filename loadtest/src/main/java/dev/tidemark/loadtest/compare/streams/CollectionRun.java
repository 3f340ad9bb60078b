package dev.tidemark.loadtest.compare.streams;

import dev.tidemark.loadtest.Events;
import dev.tidemark.loadtest.Http;
import dev.tidemark.loadtest.Throughput;
import dev.tidemark.loadtest.compare.fleet.FleetLoad;
import dev.tidemark.loadtest.compare.fleet.IdleStreams;
import dev.tidemark.loadtest.compare.fleet.ManyRun;
import dev.tidemark.loadtest.compare.measure.CompareOptions;
import dev.tidemark.loadtest.compare.measure.InTurns;
import dev.tidemark.loadtest.compare.measure.Meter;
import dev.tidemark.loadtest.compare.measure.Watch;
import dev.tidemark.loadtest.compare.report.Table;
import dev.tidemark.loadtest.compare.report.Unit;
import dev.tidemark.loadtest.system.Tidemark;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** The costs of a collection, beside a plain stream or a server without one. */
public final class CollectionRun {
    private static final int ORDER_EVENTS = 4;
    private static final int IDLE_AT_ONCE = 1_000;
    private static final Pattern LAST_ID = Pattern.compile("\"(EVT\\w+)\"");
    private static final Pattern NEXT = Pattern.compile("\"next\":\"([^\"]+)\"");
    private static final Pattern EVENT = Pattern.compile("{\"id\":\"EVT", Pattern.LITERAL);

    private enum Way {
        WITH,
        WITHOUT,
        CONTROL
    }

    private final CompareOptions options;
    private final Events events;
    private final Table table = new Table("figure", "with a collection", "without", "ratio", "control");
    private final List<Double> lags = new ArrayList<>();

    public CollectionRun(CompareOptions options) throws IOException {
        this.options = options;
        events = options.payload();
    }

    public String run() throws IOException, InterruptedException {
        try (Tidemark with = Tidemark.start(options.server());
                Tidemark without = Tidemark.start(options.server())) {
            appends(with, without);
            projection(with);
        }
        idleSources();
        return String.format(
                Locale.ROOT,
                "The collection lagged by at most %.2f s at the full rate.\n\n%s",
                Collections.max(lags),
                table);
    }

    private static void collect(Tidemark server, String name, String prefix) throws IOException {
        server.putStream(name, "{\"collect\":\"" + prefix + "\"}");
    }

    private static String shown(double figure) {
        return String.format(Locale.ROOT, figure < 100 ? "%.2f" : "%,.0f", figure);
    }

    /** Adds a row, and gives the figure without a collection. */
    private double compare(String title, int rounds, InTurns.Measurement<Way, Double> measurement)
            throws IOException, InterruptedException {
        InTurns<Way, Double> turns = InTurns.measure(rounds, List.of(Way.values()), measurement);
        double base = turns.median(Way.WITHOUT, figure -> figure);
        table.row(
                title,
                shown(turns.median(Way.WITH, figure -> figure)),
                shown(base),
                turns.ratios(Way.WITH, Way.WITHOUT, figure -> figure).shown(),
                turns.ratios(Way.CONTROL, Way.WITHOUT, figure -> figure).shown());
        System.out.println(table);
        return base;
    }

    private void appends(Tidemark with, Tidemark without) throws IOException, InterruptedException {
        collect(with, "all", StreamRequests.PREFIX);
        for (Tidemark server : List.of(with, without)) {
            new StreamTurns(options).make(server, options.streams());
            var unused = rate(server, options.jitSeconds(), false);
        }
        int seconds = options.times().seconds();
        double full = compare(
                "single appends to " + Unit.EVENTS.number(options.streams()) + " sources, events/s",
                options.rounds(),
                way -> rate(way == Way.WITH ? with : without, seconds, way == Way.WITH));
        var unused = compare(
                "their median latency at half that load, ms",
                options.rounds(),
                way -> latency(way == Way.WITH ? with : without, (int) full / 2));
    }

    private double rate(Tidemark server, int seconds, boolean samplesLag) throws IOException, InterruptedException {
        StreamLoad load = new StreamLoad(events, options.streams(), 1, 64, false);
        Watch watch = new Watch(server);
        Meter.Step appending = () -> {
            var unused = load.http(server.port(), watch).run(load.connections(), 0, seconds);
        };
        Meter.Step sampling = () -> {
            for (int i = 0; samplesLag && i < seconds; i++) {
                Thread.sleep(900);
                lags.add(server.metric("tidemark_collect_lag_seconds"));
            }
        };
        Throughput.onThreads(List.of(appending, sampling), Meter.Step::run);
        return (double) watch.counted() / seconds;
    }

    private double latency(Tidemark server, int perSecond) throws IOException, InterruptedException {
        FleetLoad load = new FleetLoad(server, number -> {
            int stream = (int) (number % options.streams());
            return new FleetLoad.Append(
                    stream,
                    Http.request("POST", StreamLoad.path(stream), "application/json", Events.bytes(events.at(number))),
                    () -> {});
        });
        List<FleetLoad.Period> periods = new ArrayList<>();
        var unused = load.run(perSecond, options.times().seconds(), () -> periods.add(load.measureRest(() -> {})));
        return periods.get(0).p50Ms();
    }

    private void projection(Tidemark server) throws IOException, InterruptedException {
        int orders = 5 * options.streams();
        collect(server, "all-orders", "orders/");
        QuietStreams.each(server, orders, (http, order) -> {
            String condition = "If-None-Match: *";
            for (int n = 0; n < ORDER_EVENTS; n++) {
                byte[] event = Events.bytes(events.at((long) order * ORDER_EVENTS + n));
                String stored = http.expect(
                                201,
                                Http.request(
                                        "POST",
                                        "/v1/streams/orders%2F" + order + "/events",
                                        List.of(condition),
                                        "application/json",
                                        event))
                        .text();
                condition = "If-Match: "
                        + LAST_ID.matcher(stored)
                                .results()
                                .findFirst()
                                .orElseThrow()
                                .group();
                var unused =
                        http.expect(201, Http.request("POST", "/v1/streams/plain/events", "application/json", event));
            }
        });
        var unused = compare(
                "reading " + shown(orders) + " orders with one cursor, ms",
                5 * options.rounds(),
                way -> 1e3
                        * QuietStreams.seconds(
                                () -> read(server, way == Way.WITH ? "all-orders" : "plain", orders * ORDER_EVENTS)));
    }

    private static void read(Tidemark server, String stream, int expected) throws IOException {
        long count = 0;
        try (Http http = server.connect()) {
            for (String after = ""; after != null; ) {
                String page = http.expect(200, Http.get("/v1/streams/" + stream + "/events?limit=1000" + after))
                        .text();
                count += EVENT.matcher(page).results().count();
                Matcher next = NEXT.matcher(page);
                after = next.find(page.lastIndexOf("\"next\":")) ? "&after=" + next.group(1) : null;
            }
        }
        if (count != expected) {
            throw new IOException(stream + " has " + count + " of " + expected + " events");
        }
    }

    /** One server, before and after its idle streams get a collection. */
    private void idleSources() throws IOException, InterruptedException {
        int sources = Math.min(100_000, 50 * options.streams());
        Tidemark.Start start = ManyRun.young(options, Map.of("TIDEMARK_MEMORY_IDLE_AFTER", "1s"));
        Tidemark server = Tidemark.start(start);
        try {
            fill(server, sources);
            server = server.restartAfterKill(start);
            double ready = server.secondsToReady();
            double heap = server.heapBytes() / 1048576.0;
            collect(server, "all", StreamRequests.PREFIX);
            table.row("backfill of " + shown(sources) + " idle sources, s", shown(untilComplete(server)), "", "", "");
            server = server.restartAfterKill(start);
            row("their reads are complete after a kill, s", server.secondsToReady() + untilComplete(server), ready);
            if (IdleStreams.idle(server) < sources) {
                throw new IOException("the collection has woken sources");
            }
            Thread.sleep(4_000);
            row("heap, MiB", server.heapBytes() / 1048576.0, heap);
            read(server, "all", sources);
        } finally {
            server.close();
        }
    }

    private void row(String title, double with, double without) {
        table.row(title, shown(with), shown(without), shown(with / without), "");
    }

    private void fill(Tidemark server, int sources) throws IOException, InterruptedException {
        for (int from = 0; from < sources; from += IDLE_AT_ONCE) {
            int to = Math.min(sources, from + IDLE_AT_ONCE);
            try (Http http = server.connect()) {
                var unused = http.expect(201, QuietStreams.across(events, from, to, 0, List.of()));
            }
            QuietStreams.await(
                    "the sources stay awake",
                    () -> IdleStreams.idle(server) >= (to == sources ? to : to - 15 * IDLE_AT_ONCE));
        }
    }

    private static double untilComplete(Tidemark server) throws IOException, InterruptedException {
        return QuietStreams.seconds(() -> QuietStreams.await("the collection stays incomplete", () -> {
            try (Http http = server.connect()) {
                return http.send(Http.get("/v1/streams/all/tail?n=1")).text().contains("\"complete\":true");
            }
        }));
    }
}
