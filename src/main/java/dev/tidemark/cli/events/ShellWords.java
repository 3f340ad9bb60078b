package dev.tidemark.cli.events;

import dev.tidemark.cli.terminal.Arguments;
import dev.tidemark.runtime.OperatingSystem;
import dev.tidemark.server.config.LocaleText;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Passes words to a program as UTF-8 in any locale. The JVM encodes a child's arguments by the locale, and writes {@code ?} for the characters
 * that this lacks. So a shell gets the words as octal escapes, and replaces itself with the program.
 */
final class ShellWords {
    private ShellWords() {}

    /** A command that runs exactly these words, with this process's environment. */
    static List<String> exactly(List<String> words) {
        // Java 17 uses the first of these encodings, and later versions the second.
        boolean utf8 = Charset.defaultCharset().equals(StandardCharsets.UTF_8) && LocaleText.isUtf8();
        // Windows has no such shell, and takes arguments as UTF-16.
        if (utf8
                || OperatingSystem.current() == OperatingSystem.WINDOWS
                || String.join("", words).chars().allMatch(c -> c < 0x80)) {
            return words;
        }
        String line = Stream.concat(withOddVariables().stream(), words.stream())
                .map(word -> "'" + word.replace("'", "'\\''") + "'")
                .collect(Collectors.joining(" ", System.getenv("PWD") == null ? "unset PWD; exec " : "exec ", ""));
        return List.of("/bin/sh", "-c", "eval \"$(printf \"$1\")\"", "tidemark", escaped(line));
    }

    /** The words that restore variables such as {@code log.level}, which a shell drops for their names. */
    private static List<String> withOddVariables() {
        List<String> words = new ArrayList<>(List.of("/usr/bin/env", "--"));
        System.getenv().forEach((name, value) -> {
            if (!name.matches("[A-Za-z_]\\w*")) {
                Arguments.checkDecoded("the variable " + name, name + value);
                words.add(name + "=" + value);
            }
        });
        return words.size() == 2 ? List.of() : words;
    }

    private static String escaped(String line) {
        StringBuilder format = new StringBuilder();
        for (byte b : line.getBytes(StandardCharsets.UTF_8)) {
            format.append(
                    b < 0 || b == '\\' || b == '%' ? String.format("\\%03o", b & 0xff) : String.valueOf((char) b));
        }
        return format.toString();
    }
}
