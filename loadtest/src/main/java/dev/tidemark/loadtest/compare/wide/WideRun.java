package dev.tidemark.loadtest.compare.wide;

import dev.tidemark.loadtest.compare.measure.CompareOptions;
import dev.tidemark.loadtest.compare.measure.InTurns;
import dev.tidemark.loadtest.compare.report.Table;
import dev.tidemark.loadtest.compare.report.Unit;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;

/**
 * Times everyday jobs beside their limits, on a small and a large input, and prints the worst ratio first. Each time includes the start of
 * the program. On the small input, the limit of a command includes the time of {@code tidemark streams}.
 */
public final class WideRun {
    public static final List<String> ROWS = Stream.of(SmallStreams.ROWS, OneStream.ROWS, Interfaces.ROWS, Features.ROWS)
            .flatMap(List::stream)
            .toList();

    private static final int SMALL_EVENTS = 1_000;
    private static final int SMALL_STREAMS = 10;

    private enum Turn {
        JOB,
        LIMIT,
        LIMIT_AGAIN
    }

    private record Result(double ratio, List<String> cells) {}

    private final CompareOptions options;
    private final List<Result> results = new ArrayList<>();

    public WideRun(CompareOptions options) {
        this.options = options;
    }

    public String run() throws IOException, InterruptedException {
        if (!SmallStreams.ROWS.containsAll(options.rows())) {
            oneStream(options.events(), false);
            oneStream(SMALL_EVENTS, true);
        }
        if (!Collections.disjoint(options.rows(), SmallStreams.ROWS)) {
            smallStreams(options.streams());
            smallStreams(SMALL_STREAMS);
        }
        Table table = new Table("job", "takes", "its limit", "the limit takes", "ratio", "control: the limit again");
        results.stream()
                .sorted(Comparator.comparingDouble(Result::ratio).reversed())
                .forEach(result -> table.row(result.cells.toArray(String[]::new)));
        return "Figures are medians of turns, with the lowest and highest ratio in brackets.\n\n" + table;
    }

    private void oneStream(int events, boolean isSmall) throws IOException, InterruptedException {
        try (Workbench bench = new Workbench(options)) {
            OneStream stream = new OneStream(options.payload(), events);
            List<Row> rows = new ArrayList<>(filled(bench, stream, OneStream.ROWS, true));
            rows.addAll(filled(bench, new Interfaces(stream), Interfaces.ROWS, false));
            rows.addAll(filled(bench, new Features(stream), Features.ROWS, false));
            for (Row row : rows) {
                boolean lacksStart = isSmall
                        && row.job().text().startsWith("tidemark")
                        && !row.limit().text().startsWith("tidemark");
                measure(
                        bench,
                        lacksStart
                                ? new Row(
                                        row.name(),
                                        row.job(),
                                        row.limit().after("`tidemark streams`", "tidemark streams"))
                                : row,
                        events,
                        "flights");
            }
        }
    }

    private List<Row> filled(Workbench bench, Jobs jobs, List<String> names, boolean isNeeded)
            throws IOException, InterruptedException {
        if (!isNeeded && Collections.disjoint(options.rows(), names)) {
            return List.of();
        }
        jobs.fill(bench);
        return jobs.rows();
    }

    private void smallStreams(int count) throws IOException, InterruptedException {
        try (Workbench bench = new Workbench(options)) {
            SmallStreams streams = new SmallStreams(options.payload(), count);
            streams.fill(bench);
            for (Row row : streams.rows()) {
                measure(bench, row, count, "small streams");
            }
        }
    }

    private void measure(Workbench bench, Row row, int size, String unit) throws IOException, InterruptedException {
        if (!options.rows().contains(row.name())) {
            return;
        }
        double unused = bench.seconds(row.job()) + bench.seconds(row.limit());
        InTurns<Turn, Double> turns = InTurns.measure(
                options.rounds(),
                List.of(Turn.values()),
                turn -> bench.seconds(turn == Turn.JOB ? row.job() : row.limit()));
        InTurns.Ratios ratios = turns.ratios(Turn.JOB, Turn.LIMIT, seconds -> seconds);
        List<String> cells = List.of(
                String.format(Locale.ROOT, "%s, %,d %s", row.job().title(), size, unit),
                Unit.SECONDS.shown(turns.median(Turn.JOB, seconds -> seconds)),
                row.limit().title(),
                Unit.SECONDS.shown(turns.median(Turn.LIMIT, seconds -> seconds)),
                ratios.shown(),
                turns.ratios(Turn.LIMIT_AGAIN, Turn.LIMIT, seconds -> seconds).shown());
        results.add(new Result(ratios.median(), cells));
        System.out.println("    " + String.join("; ", cells));
    }
}
