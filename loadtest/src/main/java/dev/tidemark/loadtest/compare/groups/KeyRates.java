package dev.tidemark.loadtest.compare.groups;

import dev.tidemark.loadtest.Events;
import dev.tidemark.loadtest.Http;
import dev.tidemark.loadtest.Numbered;
import dev.tidemark.loadtest.Throughput;
import dev.tidemark.loadtest.compare.measure.CompareOptions;
import dev.tidemark.loadtest.compare.measure.InTurns;
import dev.tidemark.loadtest.compare.measure.Times;
import dev.tidemark.loadtest.compare.report.Table;
import dev.tidemark.loadtest.compare.report.Unit;
import dev.tidemark.loadtest.system.Tidemark;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * The rates of groups with {@code order_key}, beside ordered and plain ones. Each turn has a new group on the same
 * backlog.
 *
 * <p>{@code --keys} makes a new group for each turn, on a backlog of numbered flights. Eight workers take one event
 * at a time and sleep for 10 ms, with {@code @.origin} as the key. Then four consumers take 100 at a time without a
 * pause, with the number as the key, so that all keys differ. The control is the plain group again.
 */
public final class KeyRates {
    private static final String STREAM = "backlog";
    private static final int BACKLOG = 500_000;
    private static final int BATCH = 100;
    private static final int WORKERS = 8;
    private static final int WORK_MS = 10;

    /** @param settings of the group, each after a comma */
    private record Kind(String title, String settings) {}

    private interface Load {
        Consumer.Consumed on(HttpGroup group, double seconds) throws IOException, InterruptedException;
    }

    private static final Kind PLAIN = new Kind("no order", "");
    private static final Kind CONTROL = new Kind("no order again (control)", "");

    private final CompareOptions options;
    private int groups;

    public KeyRates(CompareOptions options) {
        this.options = options;
    }

    public String run() throws IOException, InterruptedException {
        try (Tidemark server = Tidemark.start(options.server())) {
            fill(server);
            Table fast = table(
                    server,
                    List.of(PLAIN, new Kind("`order_key`, all keys differ", ",\"order_key\":\"@.t\""), CONTROL),
                    (group, seconds) -> Consumer.together(group.consumers(BATCH, true), BACKLOG, BATCH, seconds),
                    options.jitSeconds());
            Table slow = table(
                    server,
                    List.of(
                            new Kind("`ordered`", ",\"ordered\":true"),
                            new Kind("`order_key` is `@.origin`", ",\"order_key\":\"@.origin\""),
                            PLAIN,
                            CONTROL),
                    KeyRates::work,
                    Times.SHORT_WARM_UP_SECONDS);
            return WORKERS + " workers take one event at a time, and work on it for " + WORK_MS + " ms:\n\n" + slow
                    + "\n" + Consumer.CONSUMERS + " consumers take " + BATCH + " events at a time:\n\n" + fast;
        }
    }

    private void fill(Tidemark server) throws IOException {
        Events flights = options.payload();
        server.putStream(STREAM, PortAppends.SETTINGS);
        try (Http http = server.connect()) {
            for (int from = 0; from < BACKLOG; from += Events.BATCH_MAX) {
                String lines = IntStream.range(from, from + Events.BATCH_MAX)
                        .mapToObj(place -> Numbered.event(flights.at(place), place))
                        .collect(Collectors.joining("\n"));
                Http.Answer unused = http.expect(
                        201,
                        Http.request(
                                "POST",
                                "/v1/streams/" + STREAM + "/events",
                                "application/x-ndjson",
                                Events.bytes(lines)));
            }
        }
        server.fold(STREAM);
    }

    /** @param kinds the first is the base of the ratios */
    private Table table(Tidemark server, List<Kind> kinds, Load load, int warmUpSeconds)
            throws IOException, InterruptedException {
        for (Kind kind : kinds) {
            double unused = turn(server, kind, load, warmUpSeconds);
        }
        InTurns<Kind, Double> turns = InTurns.measure(
                options.rounds(),
                kinds,
                kind -> turn(server, kind, load, options.times().seconds()));
        Table table = new Table("group", "events/s", "of the first");
        for (Kind kind : kinds) {
            table.row(
                    kind.title,
                    Unit.EVENTS.number(turns.median(kind, rate -> rate)),
                    kind.equals(kinds.get(0))
                            ? ""
                            : turns.ratios(kind, kinds.get(0), rate -> rate).shown());
        }
        return table;
    }

    private double turn(Tidemark server, Kind kind, Load load, double seconds)
            throws IOException, InterruptedException {
        HttpGroup group = new HttpGroup(server.port(), STREAM, "group-" + groups++);
        group.create(kind.settings);
        Consumer.Consumed consumed = load.on(group, seconds);
        group.check(consumed.events());
        group.delete();
        server.foldJournal(STREAM);
        return consumed.perSecond();
    }

    private static Consumer.Consumed work(HttpGroup group, double seconds) throws IOException, InterruptedException {
        AtomicLong handled = new AtomicLong();
        long beganNs = System.nanoTime();
        long endNs = beganNs + (long) (seconds * 1e9);
        Throughput.onThreads(IntStream.range(0, WORKERS).boxed().toList(), worker -> {
            try (Http http = new Http(group.port())) {
                List<String> done = List.of();
                while (System.nanoTime() - endNs < 0) {
                    done = group.take(http, "worker-" + worker, 1, done, ",\"wait\":\"50ms\"");
                    Thread.sleep((long) WORK_MS * done.size());
                    handled.addAndGet(done.size());
                }
                group.ack(http, done);
            }
        });
        return new Consumer.Consumed(handled.get(), (System.nanoTime() - beganNs) / 1e9);
    }
}
