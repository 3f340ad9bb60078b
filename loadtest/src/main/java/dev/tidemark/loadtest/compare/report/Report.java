package dev.tidemark.loadtest.compare.report;

import dev.tidemark.loadtest.compare.streams.StreamCell;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Looks up figures in the full report of a run, which is Markdown. */
public final class Report {
    private final String text;
    private final List<Row> rows = new ArrayList<>();

    private record Row(List<String> titles, List<String> cells) {
        String under(String title) {
            int column = titles.indexOf(title);
            return column < 0 || column >= cells.size() ? "" : cells.get(column);
        }
    }

    public Report(String text) {
        this.text = text;
        Pattern.compile("(?m)(^\\|.*\n?)+")
                .matcher(text)
                .results()
                .forEach(table -> add(table.group().lines().toList()));
    }

    /** A row with an empty first cell belongs to the row above. */
    private void add(List<String> table) {
        List<String> titles = cells(table.get(0));
        String first = "";
        for (String line : table.subList(2, table.size())) {
            List<String> cells = new ArrayList<>(cells(line));
            first = cells.get(0).isEmpty() ? first : cells.get(0);
            cells.set(0, first);
            rows.add(new Row(titles, cells));
        }
    }

    private static List<String> cells(String line) {
        return Stream.of(line.substring(1).split("(?<!\\\\)\\|", -1))
                .map(String::strip)
                .toList();
    }

    /**
     * Finds a cell in any table. Row and column may be swapped, because the comparison turns its tables to keep them narrow.
     *
     * @param row {@code last}, {@code highest}, or cells with "; " between them, for the first row that has them all
     */
    public Optional<String> cell(String row, String column) {
        return switch (row) {
            case "last" -> column(column).reduce((earlier, later) -> later);
            case "highest" ->
                column(column).max(Comparator.comparingDouble(cell -> Double.parseDouble(cell.replace(",", ""))));
            default ->
                column(column, row.split("; ", -1))
                        .findFirst()
                        .or(() -> column(row, column).findFirst());
        };
    }

    private Stream<String> column(String title, String... cellsOfRow) {
        return rows.stream()
                .filter(row -> row.cells().containsAll(List.of(cellsOfRow)))
                .map(row -> row.under(title))
                .filter(cell -> !cell.isEmpty() && !cell.equals(StreamCell.FAILED));
    }

    /** The first group of the first match. */
    public Optional<String> match(String pattern) {
        return Pattern.compile(pattern).matcher(text).results().findFirst().map(found -> found.group(1));
    }
}
