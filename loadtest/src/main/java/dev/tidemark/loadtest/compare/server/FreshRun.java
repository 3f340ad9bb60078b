package dev.tidemark.loadtest.compare.server;

import dev.tidemark.loadtest.Events;
import dev.tidemark.loadtest.Http;
import dev.tidemark.loadtest.compare.measure.CompareOptions;
import dev.tidemark.loadtest.compare.measure.Destination;
import dev.tidemark.loadtest.compare.measure.Job;
import dev.tidemark.loadtest.compare.report.Table;
import dev.tidemark.loadtest.compare.report.Unit;
import dev.tidemark.loadtest.driver.ClosedLoop;
import dev.tidemark.loadtest.driver.HttpAnswers;
import dev.tidemark.loadtest.system.Tidemark;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.stream.Collectors;

/** The rate of a server that has just started, in periods from the moment it is ready. Each load gets a server of its own. */
public final class FreshRun {
    private static final int PERIOD_SECONDS = 3;

    /** The mean of so many last periods is the final rate. */
    private static final int FINAL_PERIODS = 2;

    private static final int PERIODS_MIN = 3;
    private static final String STREAM = "/v1/streams/fresh";
    private static final List<Job> JOBS = List.of(Job.TAIL, Job.APPEND_SINGLE, Job.APPEND_BATCHES);

    private final CompareOptions options;
    private final Table table = new Table("load", "build", "a second, in periods of " + PERIOD_SECONDS + " s", "final");
    private final StringBuilder ratios = new StringBuilder();

    public FreshRun(CompareOptions options) {
        this.options = options;
    }

    /** Gives the part of the results. */
    public String run(String head) throws IOException, InterruptedException {
        for (Job job : JOBS.stream().filter(options.jobs()::contains).toList()) {
            add(job, "this tree", rates(job, options.jar()));
            if (options.hasOld()) {
                add(job, "the older build", rates(job, options.old()));
            }
        }
        return head + "\n" + table + "\n" + ratios;
    }

    /** The first period includes making the stream, and its first events. */
    private List<Double> rates(Job job, Path jar) throws IOException, InterruptedException {
        Events events = options.payload();
        boolean tails = job == Job.TAIL;
        byte[] fill = events.appends(STREAM + "/events", Job.BATCH).next();
        ClosedLoop.Request request = tails
                ? ClosedLoop.Request.of(Http.get(STREAM + "/tail?n=10"), 1, 1)
                : ClosedLoop.Request.inTurn(events.appends(STREAM + "/events", job.batch()), 1, job.batch());
        List<Double> rates = new ArrayList<>();
        try (Tidemark server = Tidemark.start(options.build(jar))) {
            long readyNs = System.nanoTime();
            server.putStream("fresh", Destination.SETTINGS);
            try (Http http = server.connect()) {
                Http.Answer unused = http.expect(201, fill);
            }
            ClosedLoop loop = new ClosedLoop(server.port(), request, () -> new HttpAnswers(tails ? 200 : 201));
            while (rates.size() < Math.max(PERIODS_MIN, options.jitSeconds())) {
                double left = (rates.size() + 1) * PERIOD_SECONDS - (System.nanoTime() - readyNs) / 1e9;
                rates.add(
                        left > 0 ? (double) loop.run(job.connections(), 0, left).total() / PERIOD_SECONDS : 0);
            }
        }
        return rates;
    }

    private void add(Job job, String build, List<Double> rates) {
        String load = job == Job.TAIL
                ? "tails of 10"
                : job == Job.APPEND_SINGLE ? "single appends" : "events in batches of " + Job.BATCH;
        String periods = rates.stream().map(Unit.EVENTS::number).collect(Collectors.joining("; "));
        System.out.println("    " + load + ", " + build + ": " + periods);
        table.row(load, build, periods, Unit.EVENTS.number(finalRate(rates)));
        ratios.append(String.format(
                Locale.ROOT,
                "- %s, %s: from %d s after ready on, the slowest period has %.2f of the final rate.\n",
                load,
                build,
                PERIOD_SECONDS,
                slowestShare(rates)));
    }

    private static double finalRate(List<Double> rates) {
        return rates.stream()
                .skip(rates.size() - FINAL_PERIODS)
                .mapToDouble(rate -> rate)
                .average()
                .orElseThrow();
    }

    /** The lowest rate after the first period, as a share of the final rate. */
    public static double slowestShare(List<Double> rates) {
        return Collections.min(rates.subList(1, rates.size())) / finalRate(rates);
    }
}
