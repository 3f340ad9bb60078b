package dev.tidemark.loadtest.compare.crowd;

import dev.tidemark.loadtest.compare.report.Figures;
import dev.tidemark.loadtest.compare.report.LineChart;
import dev.tidemark.loadtest.compare.report.Side;
import dev.tidemark.loadtest.compare.report.Table;
import dev.tidemark.loadtest.compare.report.Unit;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** The figures of all turns of {@code --crowd}, and their table of medians and ratios. */
final class CrowdFigures {
    private record Row(String phase, String measure) {}

    private final Map<Row, Map<String, List<Double>>> rows = new LinkedHashMap<>();
    private final Set<String> sides = new LinkedHashSet<>();

    void add(String side, String phase, String measure, double figure) {
        sides.add(side);
        rows.computeIfAbsent(new Row(phase, measure), none -> new HashMap<>())
                .computeIfAbsent(side, none -> new ArrayList<>())
                .add(figure);
    }

    Table table() {
        String ours = Side.TIDEMARK.title();
        List<String> others = sides.stream()
                .filter(side -> sides.contains(ours) && !side.equals(ours))
                .toList();
        List<String> titles = new ArrayList<>(List.of("phase", "measure"));
        titles.addAll(sides);
        others.forEach(side -> titles.add(ours + " / " + side));
        Table table = new Table(titles.toArray(String[]::new));
        rows.forEach((row, bySide) -> {
            List<String> cells = new ArrayList<>(List.of(row.phase, row.measure));
            sides.forEach(side -> cells.add(cell(bySide.getOrDefault(side, List.of()))));
            others.forEach(side -> cells.add(shown(
                    median(bySide.getOrDefault(ours, List.of())) / median(bySide.getOrDefault(side, List.of())))));
            table.row(cells.toArray(String[]::new));
        });
        return table;
    }

    private static double median(List<Double> rounds) {
        return Figures.median(rounds).orElse(Double.NaN);
    }

    private static String cell(List<Double> rounds) {
        return shown(median(rounds))
                + (rounds.size() < 2
                        ? ""
                        : " (" + shown(Collections.min(rounds)) + "–" + shown(Collections.max(rounds)) + ")");
    }

    static String shown(double figure) {
        if (!Double.isFinite(figure)) {
            return "";
        }
        return figure < 1_000 ? LineChart.number(figure) : Unit.EVENTS.number(figure);
    }
}
