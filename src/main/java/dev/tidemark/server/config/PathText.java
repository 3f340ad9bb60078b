package dev.tidemark.server.config;

import dev.tidemark.event.id.Problem;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reads a path that no shell has expanded, from a file, a variable or an option. {@code ~/} and {@code ${HOME}} at the start mean the home
 * directory. Other words that a shell or YAML would replace are refused, because they would become the name of a folder.
 */
public final class PathText {
    private static final Logger LOG = LoggerFactory.getLogger(PathText.class);
    private static final Pattern HOME = Pattern.compile("(?:~/|\\$HOME(?:/|$)|\\$\\{HOME}(?:/|$))/*");
    private static final Pattern NULL = Pattern.compile("~|null|Null|NULL");
    private static final Pattern UNEXPANDED = Pattern.compile("^~|\\$[{(]|(?:^|/)\\$[A-Za-z_]|^%\\w+%|^%h/");

    private PathText() {}

    /** @throws IllegalArgumentException saying what is wrong and what is allowed */
    public static Path parse(String text) {
        String home = System.getenv("HOME");
        try {
            return parse(
                    text, home == null || home.isEmpty() ? System.getProperty("user.home", "") : home, Path.of(""));
        } catch (InvalidPathException e) {
            throw wrong(
                    text,
                    "isn't a path: " + e.getReason()
                            + (text.matches("\\p{ASCII}*")
                                    ? ""
                                    : "; this locale may be the cause: set LC_ALL=C.UTF-8"));
        }
    }

    /** @param folder the working directory */
    static Path parse(String text, String home, Path folder) {
        Matcher start = HOME.matcher(text);
        boolean inHome = start.lookingAt();
        String rest = inHome ? text.substring(start.end()) : text;
        boolean isNull = NULL.matcher(text).matches();
        boolean unexpanded = UNEXPANDED.matcher(inHome ? "/" + rest : rest).find();
        if (!inHome && !isNull && !unexpanded) {
            return Path.of(text);
        }
        if (Files.exists(folder.resolve(text))) {
            // Expanding the path would abandon the streams that lie in this folder.
            LOG.warn(
                    "'{}' is taken as it is written, because {} exists; move that, or write this full path",
                    text,
                    folder.resolve(text).toAbsolutePath());
            return Path.of(text);
        }
        if (isNull) {
            throw wrong(
                    text,
                    "is YAML's null and no path; leave the key out for its default, or write ~/ for the home directory");
        }
        if (unexpanded) {
            throw wrong(
                    text,
                    "has a variable or a user's home, which isn't expanded; allowed are ~/ and ${HOME}/ at the start, or the full path");
        }
        if (!home.startsWith("/")) {
            throw wrong(text, "can't be expanded, because HOME isn't set; write the full path");
        }
        return Path.of(home, rest);
    }

    static IllegalArgumentException wrong(String text, String what) {
        return new IllegalArgumentException("'" + Problem.quote(text) + "' " + what);
    }
}
