package dev.tidemark.livelog.process;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The file {@code child} beside a child Redis's data, by which the child is found again. Written before the child starts (pid 0) and when the child responds.
 *
 * <pre>
 *   socket=/srv/tidemark/redis/redis.sock
 *   pid=4711
 *   identity=(dev=801,ino=52) 1798259660117
 * </pre>
 *
 * @param socket path of its socket; empty if unknown
 * @param pid 0 if unknown
 * @param identity distinguishes the directory from a copy, and the process from a later one with its pid; empty if unknown
 */
record ChildFile(String socket, long pid, String identity) {
    private static final String NAME = "child";

    /** Reads the file, as far as it can be understood. */
    static ChildFile read(Path directory) throws IOException {
        Path file = directory.resolve(NAME);
        String text = Files.exists(file) ? new String(Files.readAllBytes(file), StandardCharsets.UTF_8) : "";
        return new ChildFile(
                value(text, "socket=(/.+)"),
                Long.parseLong("0" + value(text, "pid=(\\d{1,9})")),
                value(text, "identity=(.+)"));
    }

    private static String value(String text, String line) {
        Matcher found = Pattern.compile("(?m)^" + line + "$").matcher(text);
        return found.find() ? found.group(1) : "";
    }

    void write(Path directory) throws IOException {
        Path unfinished = directory.resolve(NAME + ".tmp");
        Files.writeString(unfinished, "socket=" + socket + "\npid=" + pid + "\nidentity=" + identity + "\n");
        Files.move(
                unfinished,
                directory.resolve(NAME),
                StandardCopyOption.ATOMIC_MOVE,
                StandardCopyOption.REPLACE_EXISTING);
    }

    static void delete(Path directory) throws IOException {
        Files.deleteIfExists(directory.resolve(NAME));
    }
}
