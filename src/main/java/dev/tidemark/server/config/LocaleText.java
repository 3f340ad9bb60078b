package dev.tidemark.server.config;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import dev.tidemark.runtime.OperatingSystem;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.Map;

/**
 * Refuses text that the locale garbles. Java decodes variables and the names of files by the locale, and silently replaces
 * each byte that it can't read, or takes it for another character. {@code bin/tidemark} gives Java a locale with UTF-8, so this mostly concerns {@code java -jar}.
 *
 * <p>The checks throw an {@link IllegalArgumentException} that names the locale.
 */
public final class LocaleText {
    private static final char REPLACEMENT = '\ufffd';

    private LocaleText() {}

    public static boolean isUtf8() {
        return "UTF-8".equalsIgnoreCase(System.getProperty("sun.jnu.encoding"));
    }

    /** The cause and its remedy, to follow the name of what is garbled. */
    public static String cause() {
        return isUtf8()
                ? "isn't valid UTF-8, the encoding of this locale"
                : "has characters that this locale lacks; set LC_ALL=C.UTF-8";
    }

    /** True if the system would get other bytes for a text than its UTF-8. Windows takes characters instead of bytes. */
    private static boolean isBeyondLocale(String text) {
        return !isUtf8() && !text.matches("\\p{ASCII}*") && OperatingSystem.current() != OperatingSystem.WINDOWS;
    }

    /** Checks a text that Java has decoded. */
    public static void check(String what, String decoded) {
        if (decoded.indexOf(REPLACEMENT) >= 0 || isBeyondLocale(decoded)) {
            throw new IllegalArgumentException(what + " " + cause());
        }
    }

    /** Returns a path, if Java can name it, and would resolve it against the real working directory. */
    @CanIgnoreReturnValue
    public static Path path(String text) {
        if (isBeyondLocale(text)) {
            throw new IllegalArgumentException("the path " + text + " " + cause());
        }
        Path path;
        try {
            path = Path.of(text);
        } catch (InvalidPathException e) {
            throw new IllegalArgumentException(
                    "the path " + text + " " + (text.matches("\\p{ASCII}*") ? "is wrong: " + e.getReason() : cause()),
                    e);
        }
        if (!path.isAbsolute()) {
            check("the working directory", System.getProperty("user.dir", ""));
        }
        return path;
    }

    /** Like {@link #path}, for a path whose symbolic links are resolved later. Blocks. */
    @CanIgnoreReturnValue
    public static Path linkedPath(String text) {
        Path path = path(text);
        for (Path part = path.toAbsolutePath(); part != null; part = part.getParent()) {
            try {
                if (Files.isSymbolicLink(part)) {
                    Path target = Files.exists(part) ? part.toRealPath() : Files.readSymbolicLink(part);
                    check("the target of " + part, target.toString());
                }
            } catch (IOException reportedByItsUser) {
                // Such as the link of a pipe, which has no real path.
            }
        }
        return path;
    }

    /** Checks the places in which the client of a bucket finds its credentials. */
    static void checkForBuckets(Map<String, String> environment) {
        check("the home directory", environment.getOrDefault("HOME", System.getProperty("user.home", "")));
        environment.forEach((name, value) -> check(name, name.startsWith("AWS_") ? value : ""));
    }
}
