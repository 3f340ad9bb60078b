package dev.tidemark.loadtest.compare.archive;

import dev.tidemark.loadtest.Events;
import dev.tidemark.loadtest.Http;
import dev.tidemark.loadtest.Ring;
import dev.tidemark.loadtest.Throughput;
import dev.tidemark.loadtest.compare.fleet.FleetLoad;
import dev.tidemark.loadtest.compare.measure.CompareOptions;
import dev.tidemark.loadtest.compare.report.Figures;
import dev.tidemark.loadtest.compare.report.Table;
import dev.tidemark.loadtest.compare.streams.QuietStreams;
import dev.tidemark.loadtest.system.Disk;
import dev.tidemark.loadtest.system.Tidemark;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.regex.Pattern;

/** The time of a stream's folds while its newest file is rewritten without an erased event. */
public record SweepRun(CompareOptions options) {
    private static final String STREAM = "/v1/streams/swept";
    private static final int BATCH = 500;
    private static final int WRITERS = 4;
    private static final int FOLDS_MAX = 20_000;

    public String run() throws IOException, InterruptedException {
        try (Tidemark server = Tidemark.start(options.server().with(Map.of("TIDEMARK_ERASE_WITHIN", "4s")))) {
            fill(server);
            List<Double> before = new ArrayList<>();
            List<Double> during = new ArrayList<>();
            byte[] append = options.payload().appends(STREAM + "/events", 10).next();
            try (Http http = server.connect()) {
                while (before.size() < 50) {
                    before.add(foldMs(server, http, append));
                }
                String page =
                        http.expect(200, Http.get(STREAM + "/events?limit=1")).text();
                String id = Pattern.compile("EVT\\w+")
                        .matcher(page)
                        .results()
                        .findFirst()
                        .orElseThrow()
                        .group();
                var unused = http.expect(
                        200, Http.request("DELETE", STREAM + "/events/" + id, "application/json", new byte[0]));
                double seconds = QuietStreams.seconds(() -> {
                    while (http.expect(200, Http.get(STREAM)).text().contains("\"erasing\":true")) {
                        during.add(foldMs(server, http, append));
                        if (during.size() > FOLDS_MAX) {
                            throw new IOException("the sweep doesn't end");
                        }
                    }
                });
                Table table = new Table("folds", "median, ms", "longest, ms");
                row(table, "before (control)", before);
                row(table, "during the sweep", during);
                return String.format(
                        Locale.ROOT,
                        "One event leaves a file of %,d MiB in %.0f s.\n\n%s",
                        Disk.usedBytes(server.archive()) >> 20,
                        seconds,
                        table);
            }
        }
    }

    private static void row(Table table, String title, List<Double> ms) {
        table.row(title, FleetLoad.tenths(Figures.median(ms).orElseThrow()), FleetLoad.tenths(Collections.max(ms)));
    }

    /** Random events, because real ones would compress to a small file. */
    private void fill(Tidemark server) throws IOException, InterruptedException {
        server.putStream("swept", "{\"live_max_events\":1000}");
        Ring<byte[]> batches = Events.named(Events.RANDOM, options.samples()).appends(STREAM + "/events", BATCH);
        Throughput.onThreads(Collections.nCopies(WRITERS, options.events() / BATCH / WRITERS), count -> {
            try (Http http = server.connect()) {
                for (int i = 0; i < count; i++) {
                    var unused = http.expect(201, batches.next());
                }
            }
        });
        server.fold("swept");
    }

    private static double foldMs(Tidemark server, Http http, byte[] append) throws IOException, InterruptedException {
        Thread.sleep(30);
        var unused = http.expect(201, append);
        return 1e3 * QuietStreams.seconds(() -> server.fold("swept"));
    }
}
