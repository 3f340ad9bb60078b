package dev.tidemark.loadtest.compare.archive;

import dev.tidemark.loadtest.Events;
import dev.tidemark.loadtest.compare.measure.CompareOptions;
import dev.tidemark.loadtest.compare.measure.FanOut;
import dev.tidemark.loadtest.compare.report.LineChart;
import dev.tidemark.loadtest.compare.report.Table;
import dev.tidemark.loadtest.compare.report.Unit;
import dev.tidemark.loadtest.compare.systems.TidemarkLatencies;
import dev.tidemark.loadtest.driver.Subscribers;
import dev.tidemark.loadtest.system.Tidemark;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import org.HdrHistogram.Histogram;

/** How cost grows with the size of the archive and the number of subscribers. */
public final class GrowthRun {
    private static final List<Integer> SUBSCRIBER_COUNTS = List.of(1, 10, 100, 1_000);
    private static final int ARCHIVE_EVENTS_MIN = 10_000;
    private static final int CONNECTIONS = 4;
    private static final int TAIL_N = 100;
    private static final int BESIDE_PER_SECOND = 100;
    private static final double NS_PER_MS = 1e6;
    private static final String SETTINGS = "{\"live_max_events\":1000}";

    private static final String STREAM = "growth";

    private final CompareOptions options;
    private final Path plots;
    private final Events events;

    public GrowthRun(CompareOptions options) throws IOException {
        events = options.payload();
        this.options = options;
        this.plots = options.results().resolveSibling("results");
    }

    /** Gives the part of the results. */
    public String run(String head) throws IOException, InterruptedException {
        return head + "\n" + archive() + "\n" + subscribers();
    }

    /** Latency of tails by number of events in the archive. */
    private String archive() throws IOException, InterruptedException {
        Table table = new Table("events", "p50", "p99");
        List<LineChart.Point> p50 = new ArrayList<>();
        List<LineChart.Point> p99 = new ArrayList<>();
        try (Tidemark server = Tidemark.start(options.server())) {
            server.putStream(STREAM, SETTINGS);
            long there = 0;
            for (long size = ARCHIVE_EVENTS_MIN; size <= options.events(); size *= 10) {
                fill(server, size - there);
                there = size;
                row(table, size, tails(server.port(), 0), p50, p99);
            }
        }
        plot("Tail latency by size of the archive", "events", "growth-archive.svg", p50, p99);
        return "### Tail latency by size of the archive\n\nOpen loop, " + TidemarkLatencies.TAILS_PER_SECOND
                + " tails/s, n = " + TAIL_N + ".\n\n" + table
                + "\n![tail latency by size of the archive](results/growth-archive.svg)\n";
    }

    private void fill(Tidemark server, long count) throws IOException, InterruptedException {
        ArchiveRun.append(server, STREAM, events, Math.toIntExact(count), CONNECTIONS);
        server.fold(STREAM);
    }

    private Histogram tails(int port, int besidePerSecond) throws IOException, InterruptedException {
        TidemarkLatencies latencies =
                new TidemarkLatencies(port, STREAM, events, options.times().seconds());
        Histogram warmUp = latencies.ofTails(TAIL_N, besidePerSecond);
        warmUp.reset();
        return latencies.ofTails(TAIL_N, besidePerSecond);
    }

    private static void row(
            Table table, long count, Histogram latencies, List<LineChart.Point> p50, List<LineChart.Point> p99) {
        double median = latencies.getValueAtPercentile(50) / NS_PER_MS;
        double high = latencies.getValueAtPercentile(99) / NS_PER_MS;
        System.out.printf(Locale.ROOT, "    %,d: tail p50 %.3f ms, p99 %.3f ms%n", count, median, high);
        table.row(
                String.format(Locale.ROOT, "%,d", count),
                Unit.MILLISECONDS.shown(median),
                Unit.MILLISECONDS.shown(high));
        p50.add(new LineChart.Point(count, median));
        p99.add(new LineChart.Point(count, high));
    }

    private void plot(String title, String xTitle, String file, List<LineChart.Point> p50, List<LineChart.Point> p99)
            throws IOException {
        LineChart chart = new LineChart(title, xTitle, "ms", true);
        chart.add("p50", p50);
        chart.add("p99", p99);
        chart.write(plots.resolve(file));
    }

    /** Latency of tails by number of subscribers, who get what goes in meanwhile. */
    private String subscribers() throws IOException, InterruptedException {
        Table table = new Table("subscribers", "p50", "p99");
        List<LineChart.Point> p50 = new ArrayList<>();
        List<LineChart.Point> p99 = new ArrayList<>();
        Subscribers.Talk talk = FanOut.talk("/v1/streams/" + STREAM + "/subscribe?after=latest", events);
        try (Tidemark server = Tidemark.start(options.server())) {
            server.putStream(STREAM, SETTINGS);
            fill(server, ARCHIVE_EVENTS_MIN);
            for (int count : SUBSCRIBER_COUNTS) {
                try (Subscribers subscribers = Subscribers.open(server.port(), count, talk)) {
                    row(table, count, tails(server.port(), BESIDE_PER_SECOND), p50, p99);
                    System.out.printf(Locale.ROOT, "    %,d deliveries meanwhile%n", subscribers.total());
                }
            }
        }
        plot("Tail latency by number of subscribers", "subscribers", "growth-subscribers.svg", p50, p99);
        return "### Tail latency by number of subscribers\n\nAs above; every subscriber gets the " + BESIDE_PER_SECOND
                + " events/s that go in meanwhile, in batches of " + TidemarkLatencies.BESIDE_BATCH + ".\n\n" + table
                + "\n![tail latency by number of subscribers](results/growth-subscribers.svg)\n";
    }
}
