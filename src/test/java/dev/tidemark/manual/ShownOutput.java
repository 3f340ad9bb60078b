package dev.tidemark.manual;

import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Compares an output with the one that a page shows, apart from ids, times, the progress of a slow restore and the width of columns. */
final class ShownOutput {
    private ShownOutput() {}

    /** In {@code shown}, {@code …} stands for any part of one line. */
    static void assertMatches(String shown, String printed, String commands) {
        String pattern =
                Stream.of(general(shown).split("…", -1)).map(Pattern::quote).collect(Collectors.joining(".*"));
        assertTrue(
                general(printed).matches(pattern),
                () -> commands + "printed:\n" + printed + "but the page shows:\n" + shown);
    }

    private static String general(String output) {
        return output.replaceAll("(?m)^tidemark: .*\\d+ of \\d+ streams are (read|restored, .*)\n", "")
                .replaceAll("\\bEVT\\w{11}\\b", "<id>")
                .replaceAll("\"cursor\":\"\\w+\"", "<cursor>")
                .replaceAll("\\bworker-\\p{XDigit}+", "<consumer>")
                .replaceAll("\\b\\d{13}\\b", "<time>")
                .replaceAll(" \\d+s ", " <age> ")
                .replaceAll(" +", " ")
                .strip();
    }
}
