package dev.tidemark.loadtest.compare.groups;

import dev.tidemark.loadtest.Events;
import dev.tidemark.loadtest.Http;
import dev.tidemark.loadtest.Ring;
import dev.tidemark.loadtest.Throughput;
import dev.tidemark.loadtest.compare.measure.CompareOptions;
import dev.tidemark.loadtest.compare.measure.InTurns;
import dev.tidemark.loadtest.compare.report.Table;
import dev.tidemark.loadtest.compare.report.Unit;
import dev.tidemark.loadtest.system.Disk;
import dev.tidemark.loadtest.system.Tidemark;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;

/** The time of a group's first take after a restart: of a group that has acknowledged millions of events, and of new ones. */
final class GroupLoads {
    private static final String OLD = "old";
    private static final String NEW = "new";
    private static final String CONTROL = "control";
    private static final List<String> SIDES = List.of(NEW, OLD, CONTROL);

    /** The groups of these streams are loaded first, and their events taken one by one. */
    private static final List<String> WARM =
            IntStream.range(0, 10).mapToObj(n -> "warm-" + n).toList();

    private static final int WARM_TAKES = 20;
    private static final int BATCH = Events.BATCH_MAX;

    private final CompareOptions options;
    private final long history;
    private final Events payload;

    GroupLoads(CompareOptions options) throws IOException {
        this.options = options;
        history = Math.max(1, options.events() / BATCH) * (long) BATCH;
        List<Events> payloads = options.payloads();
        payload = payloads.get(payloads.size() - 1);
    }

    String run(int rounds) throws IOException, InterruptedException {
        Map<String, List<Double>> loadsMs = new HashMap<>();
        Map<String, Long> journalBytes = new HashMap<>();
        Tidemark server = Tidemark.start(options.server());
        try {
            prepare(server, 2 * rounds);
            for (String side : SIDES) {
                journalBytes.put(side, Disk.usedBytes(server.journal(side)));
            }
            List<String> order = new ArrayList<>(SIDES);
            for (int turn = 0; turn < 2 * rounds; turn++) {
                server = server.restart(options.server());
                try (Http http = server.connect()) {
                    warmUp(server, http);
                    for (String side : order) {
                        loadsMs.computeIfAbsent(side, first -> new ArrayList<>())
                                .add(takeMs(server, http, side));
                    }
                }
                order.add(order.remove(0));
            }
        } finally {
            server.close();
        }
        return shown(new InTurns<>(loadsMs), journalBytes);
    }

    private static HttpGroup group(Tidemark server, String stream) {
        return new HttpGroup(server.port(), stream, "workers");
    }

    /** Leaves each group with archived events for all turns. */
    private void prepare(Tidemark server, int turns) throws IOException, InterruptedException {
        List<String> streams = new ArrayList<>(SIDES);
        streams.addAll(WARM);
        for (String stream : streams) {
            long acknowledged = stream.equals(OLD) ? history : WARM.contains(stream) ? 5L * BATCH : 0;
            server.putStream(stream, PortAppends.SETTINGS);
            append(server, stream, acknowledged + (long) turns * WARM_TAKES);
            HttpGroup group = group(server, stream);
            group.create();
            if (acknowledged > 0) {
                Consumer.Consumed unused =
                        Consumer.together(group.consumers(BATCH, true), acknowledged, BATCH, Double.MAX_VALUE);
            }
            group.check(acknowledged);
            server.foldJournal(stream);
        }
    }

    private void append(Tidemark server, String stream, long atLeast) throws IOException, InterruptedException {
        Ring<byte[]> batches = payload.appends("/v1/streams/" + stream + "/events", BATCH);
        AtomicLong left = new AtomicLong(atLeast);
        Throughput.onThreads(List.of(1, 2, 3, 4), connection -> {
            try (Http http = server.connect()) {
                while (left.getAndAdd(-BATCH) > 0) {
                    Http.Answer unused = http.expect(201, batches.next());
                }
            }
        });
        server.fold(stream);
    }

    /** Also opens the measured streams, whose sizes differ, but not their journals. */
    private static void warmUp(Tidemark server, Http http) throws IOException {
        for (String side : SIDES) {
            Http.Answer unused = http.expect(200, Http.get("/v1/streams/" + side + "/events?limit=1"));
        }
        for (String stream : WARM) {
            for (int i = 0; i < WARM_TAKES; i++) {
                double unused = takeMs(server, http, stream);
            }
        }
    }

    private static double takeMs(Tidemark server, Http http, String stream) throws IOException {
        HttpGroup group = group(server, stream);
        long beganNs = System.nanoTime();
        List<String> ids = group.take(http, "consumer-0", 1, List.of());
        double ms = (System.nanoTime() - beganNs) / 1e6;
        if (ids.size() != 1) {
            throw new IOException("the group of stream " + stream + " gave " + ids.size() + " events instead of one");
        }
        group.ack(http, ids);
        return ms;
    }

    private String shown(InTurns<String, Double> loadsMs, Map<String, Long> journalBytes) {
        Table table = new Table("group", "first take, ms", "of a new one", "journal on disk, KiB");
        for (String side : SIDES) {
            table.row(
                    switch (side) {
                        case OLD -> String.format(Locale.ROOT, "has acknowledged %,d %s", history, payload.name());
                        case NEW -> "new";
                        default -> "another new one (control)";
                    },
                    Unit.MILLISECONDS.number(loadsMs.median(side, ms -> ms)),
                    side.equals(NEW) ? "" : loadsMs.ratios(side, NEW, ms -> ms).shown(),
                    String.format(Locale.ROOT, "%,d", journalBytes.getOrDefault(side, 0L) / 1024));
        }
        return table + "\nA journal's files are hourly, so none has been pruned in this run.\n";
    }
}
