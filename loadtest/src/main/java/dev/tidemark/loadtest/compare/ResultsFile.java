package dev.tidemark.loadtest.compare;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/**
 * The file of results, in Markdown. Each kind of run writes a part of it and leaves the others as they are: a part stands between
 * two comments with its name. A run whose sections are written singly names them like {@code fleet: rate}.
 */
record ResultsFile(Path file) {
    static final String COMPARISON = "comparison";
    /** Parts in the order in which they stand. */
    static final List<String> PARTS = List.of(
            COMPARISON,
            "streams",
            "archive",
            "start",
            "fresh",
            "growth",
            "builds",
            "access",
            "cluster",
            "filters",
            "groups",
            "keys",
            "later",
            "clients",
            "fleet",
            "quiet",
            "collections",
            "sweep",
            "protocol",
            "many",
            "passing",
            "many-cluster");

    private static final String HEAD = """
            # Results

            `loadtest/compare` writes this page. Servers and load share one machine. [README.md](README.md) has the methods, and explains what limits speed.
            """;

    /** Writes a part, without its comments. */
    void write(String part, String text) throws IOException {
        String before = Files.isRegularFile(file) ? Files.readString(file) : HEAD;
        Path unused = Files.writeString(file, with(before, part, text));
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
        for (String later : PARTS.subList(PARTS.indexOf(part.split(":", 2)[0]) + 1, PARTS.size())) {
            int there = whole.indexOf("<!-- " + later + " -->");
            at = there >= 0 ? Math.min(at, there) : at;
        }
        String before = whole.substring(0, at).stripTrailing();
        String after = whole.substring(at);
        return before + "\n\n" + block + "\n" + (after.isEmpty() ? "" : "\n" + after);
    }
}
