package dev.tidemark.loadtest.compare.systems;

import dev.tidemark.loadtest.compare.measure.CompareOptions;
import dev.tidemark.loadtest.compare.report.Figures;
import dev.tidemark.loadtest.compare.report.Table;
import dev.tidemark.loadtest.compare.report.Unit;
import java.io.IOException;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** A comparison as a part of the file of results: machine, systems, figures. */
public final class ComparisonText {
    private final Figures figures;
    private final Map<String, About> systems = new LinkedHashMap<>();
    private final Map<String, String> leftOut = new LinkedHashMap<>();

    /** What a system said of itself when it ran. */
    private record About(String version, String durability) {}

    public ComparisonText(Figures figures) {
        this.figures = figures;
    }

    void ran(String system, String version, String durability) {
        systems.put(system, new About(version, durability));
    }

    void leftOut(String system, String why) {
        leftOut.put(system, why);
    }

    /** @param command the command that was run */
    String markdown(String machine, String command, CompareOptions options) throws IOException {
        return "## Side by side\n\n" + machine + ". Figures are medians of " + options.rounds()
                + " rounds, with the lowest and highest in brackets. A measurement takes "
                + options.times().seconds() + " s after " + options.times().warmUpSeconds() + " s of warm-up. "
                + options.aboutPayloads() + "\n\n"
                + "```\n" + command + "\n```\n\n" + systems() + "\n" + tables() + "\n"
                + new RatiosText(figures).lines();
    }

    private String systems() {
        Table table = new Table("system", "version", "durability");
        systems.forEach((system, about) -> table.row(system, about.version(), about.durability()));
        leftOut.forEach((system, why) -> table.row(system, "left out", why));
        return table.toString();
    }

    /** Every figure once, in one table for each unit. */
    public String tables() {
        return figures.keys().stream()
                .map(key -> key.measure().unit())
                .distinct()
                .sorted()
                .map(this::table)
                .collect(Collectors.joining("\n"));
    }

    /** Systems against measures. The longer of the two lists runs down, so that the table stays narrow. */
    private String table(Unit unit) {
        List<Figures.Key> keys = figures.keys().stream()
                .filter(key -> key.measure().unit() == unit)
                .toList();
        List<String> names = keys.stream().map(Figures.Key::system).distinct().toList();
        List<String> measures = keys.stream()
                .sorted(Comparator.comparing(Figures.Key::measure))
                .map(Figures.Key::title)
                .distinct()
                .toList();
        boolean systemsDown = names.size() >= measures.size();
        List<String> columns = systemsDown ? measures : names;
        Table table = new Table(cells(unit.sign(), columns.stream()));
        for (String row : systemsDown ? names : measures) {
            table.row(cells(row, columns.stream().map(column -> cell(keys, Set.of(row, column)))));
        }
        return table.toString();
    }

    private static String[] cells(String first, Stream<String> others) {
        return Stream.concat(Stream.of(first), others).toArray(String[]::new);
    }

    /** The figure whose system and measure have these titles; empty if that wasn't measured. */
    private String cell(List<Figures.Key> keys, Set<String> titles) {
        return keys.stream()
                .filter(key -> titles.equals(Set.of(key.system(), key.title())))
                .map(this::shown)
                .findFirst()
                .orElse("");
    }

    private String shown(Figures.Key key) {
        Unit unit = key.measure().unit();
        List<Double> rounds = figures.rounds(key);
        return unit.number(figures.median(key).orElseThrow()) + " (" + unit.number(Collections.min(rounds)) + "–"
                + unit.number(Collections.max(rounds)) + ")";
    }
}
