package dev.tidemark.manual;

import static org.junit.jupiter.api.Assertions.assertFalse;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** A page of the manual, as tests read it. */
public record Page(Path file, String text) {
    private static final Pattern CODE = Pattern.compile("`([^`]+)`");
    private static final Pattern BLOCK = Pattern.compile("(?ms)^```(\\w*)\n(.*?)^```");

    public static Page of(String file) {
        try {
            return new Page(Path.of(file), Files.readString(Path.of(file)));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** All pages of the repository. */
    static List<Page> all() throws IOException {
        List<Page> pages = new ArrayList<>();
        for (String folder : List.of(".", "docs", "loadtest", "loadtest/gatling", "loadtest/jmh", "packaging/npm")) {
            try (Stream<Path> files = Files.list(Path.of(folder))) {
                files.map(Path::toString).filter(name -> name.endsWith(".md")).forEach(name -> pages.add(of(name)));
            }
        }
        return pages;
    }

    /** The texts between backticks. */
    public static List<String> code(String text) {
        return CODE.matcher(text).results().map(found -> found.group(1)).toList();
    }

    /** The rows of the table whose heading begins with these cells, such as {@code status | kind}. */
    public List<List<String>> table(String heading) {
        List<List<String>> rows = text.lines()
                .dropWhile(line -> !line.startsWith("| " + heading + " |"))
                .takeWhile(line -> line.startsWith("|"))
                .skip(2)
                .map(line -> Stream.of(line.substring(1).split("\\|", -1))
                        .map(String::strip)
                        .toList())
                .toList();
        assertFalse(rows.isEmpty(), file + " has no table '" + heading + "'");
        return rows;
    }

    /** The code of one column of a table. */
    public List<String> names(String heading, int column) {
        return table(heading).stream()
                .flatMap(row -> code(row.get(column)).stream())
                .toList();
    }

    /** The content of the blocks in a language; "" for blocks without one. */
    public List<String> blocks(String language) {
        return BLOCK.matcher(text)
                .results()
                .filter(block -> block.group(1).equals(language))
                .map(block -> block.group(2))
                .toList();
    }

    /** The text without its blocks. */
    public String prose() {
        return BLOCK.matcher(text).replaceAll("");
    }
}
