package dev.tidemark.loadtest.compare.groups;

import dev.tidemark.loadtest.Events;
import dev.tidemark.loadtest.Http;
import dev.tidemark.loadtest.compare.measure.CompareOptions;
import dev.tidemark.loadtest.compare.measure.InTurns;
import dev.tidemark.loadtest.compare.report.Table;
import dev.tidemark.loadtest.compare.report.Unit;
import dev.tidemark.loadtest.system.Tidemark;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.function.LongSupplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * The cost of scheduled jobs: for the due jobs beside them, for a load, and when they come from the disk in another
 * order than their ids.
 *
 * <p>{@code --later} lets four consumers take due jobs, 100 at a time, with and without 90,000 scheduled ones in
 * their group. The backlog has {@code --events}, at most 500,000. After a restart, it times each group's first view
 * once; the first row also pays for the cold JVM. After another restart with a later clock, the scheduled jobs are
 * taken for ten times {@code --seconds}. Their due times are shuffled, and their files are in the page cache.
 */
public final class LaterRun {
    private static final int SCHEDULED = 90_000;
    private static final int BACKLOG_MAX = 500_000;
    private static final int BATCH = 100;
    private static final long DAY_MS = 86_400_000;
    private static final String SETTINGS = ",\"due_at\":\"@.at\",\"max_pending\":1000";

    private record Side(String title, String stream) {}

    private static final Side PLAIN = new Side("nothing scheduled", "plain");
    private static final Side BESIDE = new Side("90,000 scheduled", "beside");
    private static final List<Side> SIDES =
            List.of(PLAIN, BESIDE, new Side("nothing scheduled again (control)", "control"));

    private final CompareOptions options;
    private final int backlog;

    public LaterRun(CompareOptions options) {
        this.options = options;
        backlog = Math.min(BACKLOG_MAX, options.events());
    }

    public String run() throws IOException, InterruptedException {
        Tidemark server = Tidemark.start(options.server());
        try {
            fill(server);
            InTurns<Side, Double> rates = rates(server);
            for (Side side : SIDES) {
                HttpGroup unused = begin(server, side);
            }
            server = server.restart(options.server());
            Table table = new Table("group with `due_at`", "due jobs/s", "of the first", "load after a restart, ms");
            for (Side side : SIDES) {
                table.row(
                        side.title,
                        Unit.EVENTS.number(rates.median(side, rate -> rate)),
                        side.equals(PLAIN)
                                ? ""
                                : rates.ratios(side, PLAIN, rate -> rate).shown(),
                        Unit.MILLISECONDS.number(loadMs(group(server, side))));
            }
            server = server.restart(options.server().with(Map.of("TIDEMARK_TEST_CLOCK_OFFSET", "3d")));
            return table + "\nOnce they are due, the shuffled jobs come from the archive at "
                    + Unit.EVENTS.number(overdue(group(server, BESIDE))) + " a second.\n";
        } finally {
            server.close();
        }
    }

    private void fill(Tidemark server) throws IOException {
        Random random = new Random(1);
        long tomorrowMs = System.currentTimeMillis() + DAY_MS;
        for (Side side : SIDES) {
            server.putStream(side.stream, PortAppends.SETTINGS);
            append(server, side, side.equals(BESIDE) ? SCHEDULED : 0, () -> tomorrowMs + random.nextLong(DAY_MS));
            append(server, side, backlog, () -> 0);
            server.fold(side.stream);
        }
    }

    private void append(Tidemark server, Side side, int jobs, LongSupplier dueMs) throws IOException {
        Events payload = options.payload();
        try (Http http = server.connect()) {
            for (int from = 0; from < jobs; from += Events.BATCH_MAX) {
                String lines = IntStream.range(from, from + Events.BATCH_MAX)
                        .mapToObj(place -> "{\"at\":" + dueMs.getAsLong() + ",\"job\":" + payload.at(place) + "}")
                        .collect(Collectors.joining("\n"));
                String path = "/v1/streams/" + side.stream + "/events";
                Http.Answer unused =
                        http.expect(201, Http.request("POST", path, "application/x-ndjson", Events.bytes(lines)));
            }
        }
    }

    private static HttpGroup group(Tidemark server, Side side) {
        return new HttpGroup(server.port(), side.stream, "workers");
    }

    /** Creates a group, and lets it pass the scheduled jobs. */
    private static HttpGroup begin(Tidemark server, Side side) throws IOException {
        HttpGroup group = group(server, side);
        group.create(SETTINGS);
        takeOne(group);
        return group;
    }

    /** A view loads only its own journal. A take would load all, to count their events. */
    private static double loadMs(HttpGroup group) throws IOException {
        long beganNs = System.nanoTime();
        group.check(1);
        return (System.nanoTime() - beganNs) / 1e6;
    }

    private static void takeOne(HttpGroup group) throws IOException {
        try (Http http = new Http(group.port())) {

            List<String> ids = group.take(http, "first", 1, List.of());

            if (ids.isEmpty()) {
                throw new IOException(
                        "no job of stream " + group.stream() + " came; the server needs a heap of 256 MiB");
            }
            group.ack(http, ids);
        }
    }

    private InTurns<Side, Double> rates(Tidemark server) throws IOException, InterruptedException {
        for (Side side : SIDES) {
            double unused = turn(server, side, options.jitSeconds());
        }
        return InTurns.measure(
                options.rounds(),
                SIDES,
                side -> turn(server, side, options.times().seconds()));
    }

    private double turn(Tidemark server, Side side, double seconds) throws IOException, InterruptedException {
        HttpGroup group = begin(server, side);
        Consumer.Consumed consumed = Consumer.together(group.consumers(BATCH, true), backlog, BATCH, seconds);
        group.check(consumed.events() + 1);
        group.delete();
        server.foldJournal(side.stream);
        return consumed.perSecond();
    }

    /** Overdue jobs go first, so no other job is counted. */
    private double overdue(HttpGroup group) throws IOException, InterruptedException {
        takeOne(group);
        return Consumer.together(
                        group.consumers(BATCH, true),
                        SCHEDULED - BATCH,
                        BATCH,
                        10 * options.times().seconds())
                .perSecond();
    }
}
