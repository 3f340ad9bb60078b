package dev.tidemark.loadtest.compare;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.function.UnaryOperator;

/**
 * The file of results, in Markdown. Each kind of run writes a part of it and leaves the others as they are: a part stands between
 * two comments with its name. A run whose sections are written singly names them like {@code fleet: rate}.
 */
record ResultsFile(Path file) {
    /** The published page, of {@link Section}s. */
    static final Path PAGE = Path.of("loadtest/RESULTS.md");
    /** The full reports that the page's figures come from. */
    static final Path REPORTS = Path.of("loadtest/target/reports.md");

    private static final String HEAD = """
            # Results

            `loadtest/compare` writes this page. Servers and load share one machine.
            """;

    /** Writes a part, without its comments. */
    void write(String part, String text) throws IOException {
        change(before -> with(before, part, text));
    }

    void change(UnaryOperator<String> change) throws IOException {
        String before = Files.isRegularFile(file) ? Files.readString(file) : HEAD;
        Path directory = Files.createDirectories(file.toAbsolutePath().getParent());
        Path unused = Files.writeString(directory.resolve(file.getFileName()), change.apply(before));
    }

    /** The file's text with a part put in, or in the place of the one that was there. */
    static String with(String whole, String part, String text) {
        String begin = "<!-- " + part + " -->";
        String end = "<!-- end of " + part + " -->";
        String block = begin + "\n" + text.strip() + "\n" + end;
        int from = whole.indexOf(begin);
        int to = whole.indexOf(end);
        if (from >= 0 && to > from) {
            return whole.substring(0, from) + block + whole.substring(to + end.length());
        }
        int at = whole.length();
        List<String> order = Runs.ALL.stream().map(run -> run.name).toList();
        for (String later : order.subList(order.indexOf(part.split(":", 2)[0]) + 1, order.size())) {
            int there = whole.indexOf("<!-- " + later + " -->");
            at = there >= 0 ? Math.min(at, there) : at;
        }
        String before = whole.substring(0, at).stripTrailing();
        String after = whole.substring(at);
        return before + "\n\n" + block + "\n" + (after.isEmpty() ? "" : "\n" + after);
    }
}
