package dev.tidemark.loadtest.compare.streams;

import dev.tidemark.loadtest.compare.measure.FoldLag;
import dev.tidemark.loadtest.compare.measure.Watch;
import dev.tidemark.loadtest.compare.report.Table;
import dev.tidemark.loadtest.compare.report.Unit;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;

/** The turns of several sides at one load, and tables of them. Each side is shown by its turn with the median rate. One thread. */
public final class StreamCell {
    public static final String MARKS =
            "A marked rate doesn't count: with † the fold lag grew, and with ‡ the turn was too short for three folds.";

    public static final String FAILED = "failed";

    private final String title;
    private final boolean judged;
    private final Map<String, List<Watch.Result>> results = new LinkedHashMap<>();

    interface Turn {
        Watch.Result run() throws IOException, InterruptedException;
    }

    /** @param judged true if a rate counts only with a steady fold lag */
    StreamCell(String title, boolean judged) {
        this.title = title;
        this.judged = judged;
    }

    /** Gives each side a turn a round, in opposite order every second round, and prints each. Returns the turns that failed. */
    List<String> measure(Map<String, Turn> sides, int rounds, String base) throws InterruptedException {
        List<String> failures = new ArrayList<>();
        List<Map.Entry<String, Turn>> order = new ArrayList<>(sides.entrySet());
        for (int round = 0; round < rounds; round++) {
            for (Map.Entry<String, Turn> side : order) {
                List<Watch.Result> own = results.computeIfAbsent(side.getKey(), none -> new ArrayList<>());
                String name = title + ", " + side.getKey();
                try {
                    Watch.Result result = side.getValue().run();
                    own.add(result);
                    System.out.println("    " + name + ": " + line(result, base));
                } catch (IOException e) {
                    failures.add(name);
                    System.out.println("    " + name + " failed: " + e.getMessage());
                }
            }
            Collections.reverse(order);
        }
        return failures;
    }

    private String line(Watch.Result result, String base) {
        String lag = lag(result);
        return rateAndRatio(result, base) + " events/s, " + Unit.MICROSECONDS.shown(result.cpuMicros()) + " an event, "
                + memory(result) + " MiB" + (lag.isEmpty() ? "" : ", fold lag " + lag + " s")
                + (note(result).isEmpty() ? "" : "; " + note(result));
    }

    /** Of an even number of turns, the slower one in the middle. */
    private Optional<Watch.Result> median(String side) {
        List<Watch.Result> turns = results.getOrDefault(side, List.of());
        return turns.stream()
                .sorted(Comparator.comparingDouble(Watch.Result::perSecond))
                .skip(Math.max(0, turns.size() - 1) / 2)
                .findFirst();
    }

    private String rate(Watch.Result result) {
        FoldLag lag = result.lag();
        String mark = switch (judged && lag != null ? lag.verdict() : FoldLag.Verdict.STEADY) {
            case STEADY -> "";
            case GROWS -> " †";
            case TOO_FEW_FOLDS -> " ‡";
        };
        return Unit.EVENTS.number(result.perSecond()) + mark;
    }

    private String ratio(Watch.Result result, String base) {
        return median(base)
                .map(other -> String.format(Locale.ROOT, "%.2f", result.perSecond() / other.perSecond()))
                .orElse("");
    }

    private String rateAndRatio(Watch.Result result, String base) {
        String ratio = ratio(result, base);
        return rate(result) + (ratio.isEmpty() ? "" : " (" + ratio + ")");
    }

    private static String lag(Watch.Result result) {
        FoldLag lag = result.lag();
        return lag == null ? "" : String.format(Locale.ROOT, "%.1f, then %.1f", lag.early(), lag.late());
    }

    private static String memory(Watch.Result result) {
        return String.format(Locale.ROOT, "%,.0f (%,.0f)", result.residentMiB(), result.anonymousMiB());
    }

    private static String note(Watch.Result result) {
        return result.refused() == 0
                ? result.note()
                : String.format(Locale.ROOT, "%,d events refused %s", result.refused(), result.note())
                        .strip();
    }

    /** A row for each cell, and a column for each side. All cells have the same sides. */
    static Table rates(String heading, List<StreamCell> cells, String base) {
        List<String> sides = List.copyOf(cells.get(0).results.keySet());
        List<String> titles = new ArrayList<>(List.of(heading));
        titles.addAll(sides);
        Table table = new Table(titles.toArray(String[]::new));
        for (StreamCell cell : cells) {
            List<String> row = new ArrayList<>(List.of(cell.title));
            sides.forEach(side -> row.add(cell.median(side)
                    .map(result -> cell.rateAndRatio(result, base))
                    .orElse(FAILED)));
            table.row(row.toArray(String[]::new));
        }
        return table;
    }

    /** A row for each side of each cell, with its ratios to some sides. */
    static Table details(String heading, List<StreamCell> cells, List<String> bases) {
        List<String> titles = new ArrayList<>(List.of(heading, "side", "events/s"));
        bases.forEach(base -> titles.add("of " + base));
        titles.addAll(List.of("fold lag, s", "CPU, µs an event", "resident MiB (without files)", "note"));
        Table table = new Table(titles.toArray(String[]::new));
        for (StreamCell cell : cells) {
            for (String side : cell.results.keySet()) {
                List<String> row = new ArrayList<>(List.of(cell.title, side));
                row.addAll(cell.median(side)
                        .map(result -> cell.columns(result, bases))
                        .orElse(List.of(FAILED)));
                table.row(row.toArray(String[]::new));
            }
        }
        return table;
    }

    private List<String> columns(Watch.Result result, List<String> bases) {
        List<String> columns = new ArrayList<>(List.of(rate(result)));
        bases.forEach(base -> columns.add(ratio(result, base)));
        columns.addAll(
                List.of(lag(result), Unit.MICROSECONDS.number(result.cpuMicros()), memory(result), note(result)));
        return columns;
    }
}
