package dev.tidemark.loadtest.compare.groups;

import dev.tidemark.loadtest.Http;
import dev.tidemark.loadtest.Throughput;
import dev.tidemark.loadtest.compare.measure.CompareOptions;
import dev.tidemark.loadtest.compare.report.Table;
import dev.tidemark.loadtest.compare.report.Unit;
import dev.tidemark.loadtest.system.Tidemark;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;

/** The CPU time of a server whose groups are loaded and unused, beside two servers with the same streams and no groups, at the same time. */
final class IdleGroups implements AutoCloseable {
    private static final int STREAMS = 20;
    private static final int GROUPS = 10;
    private static final int EVENTS = 10;
    private static final String WITH = STREAMS * GROUPS + " groups";
    private static final List<String> SIDES = List.of("no groups", WITH, "no groups (control)");

    /** Linux counts CPU time in steps of 10 ms, so an idle server needs longer than a turn. */
    private static final int TURNS = 8;

    private final CompareOptions options;
    private final Map<String, Tidemark> servers = new ConcurrentHashMap<>();

    IdleGroups(CompareOptions options) {
        this.options = options;
    }

    void start() throws IOException, InterruptedException {
        Throughput.onThreads(SIDES, side -> {
            Tidemark server = Tidemark.start(options.server());
            servers.put(side, server);
            try (Http http = server.connect()) {
                for (int n = 0; n < STREAMS; n++) {
                    use(server, http, "idle-" + n, side.equals(WITH) ? GROUPS : 0);
                }
            }
        });
    }

    /** Each group acknowledges all events of its stream. */
    private void use(Tidemark server, Http http, String stream, int groups) throws IOException {
        Http.Answer unused = http.expect(
                201,
                options.payload()
                        .appends("/v1/streams/" + stream + "/events", EVENTS)
                        .next());
        server.fold(stream);
        for (int n = 0; n < groups; n++) {
            HttpGroup group = new HttpGroup(server.port(), stream, "group-" + n);
            group.create();
            group.ack(http, group.take(http, "consumer", EVENTS, List.of()));
            group.check(EVENTS);
        }
        if (groups > 0) {
            server.foldJournal(stream);
        }
    }

    String run() throws IOException, InterruptedException {
        int seconds = TURNS * options.times().seconds();
        List<Double> before = cpuSeconds();
        Thread.sleep(1_000L * seconds);
        List<Double> after = cpuSeconds();
        Table table =
                new Table("server with " + STREAMS + " streams and", "CPU ms in " + seconds + " s", "% of a core");
        for (int i = 0; i < SIDES.size(); i++) {
            double used = after.get(i) - before.get(i);
            table.row(SIDES.get(i), "" + Math.round(1_000 * used), Unit.PERCENT.number(100 * used / seconds));
        }
        return table.toString();
    }

    private List<Double> cpuSeconds() throws IOException {
        List<Double> all = new ArrayList<>();
        for (String side : SIDES) {
            all.add(Objects.requireNonNull(servers.get(side)).cpuSeconds());
        }
        return all;
    }

    @Override
    public void close() {
        servers.values().parallelStream().forEach(Tidemark::close);
    }
}
