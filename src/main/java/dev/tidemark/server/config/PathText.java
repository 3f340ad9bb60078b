package dev.tidemark.server.config;

import dev.tidemark.event.id.Problem;
import dev.tidemark.tier.StoreUrl;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.slf4j.LoggerFactory;

/**
 * Reads a path that no shell has expanded, from a file, a variable or an option. {@code ~/} and {@code ${HOME}} at the start mean the home
 * directory. Other words that a shell or YAML would replace are refused, because they would become the name of a folder.
 */
public final class PathText {

    private static final Pattern HOME = Pattern.compile("(?:~/|\\$HOME(?:/|$)|\\$\\{HOME}(?:/|$))/*");
    private static final Pattern NULL = Pattern.compile("~|null|Null|NULL");
    private static final Pattern UNEXPANDED = Pattern.compile("^~|\\$[{(]|(?:^|/)\\$[A-Za-z_]|^%\\w+%|^%h/");

    /** Quotes, and the blanks and line ends that files of variables leave in a value. */
    private static final Pattern WRAPPED = Pattern.compile("^[\"'`“”„‘’\\s\\p{Z}]|[\"”“\\s\\p{Z}]\\z");

    private PathText() {}

    /** @throws IllegalArgumentException saying what is wrong and what is allowed */
    public static Path parse(String text) {
        String home = System.getenv("HOME");
        LocaleText.path(HOME.matcher(text).replaceFirst("/"));
        Path path =
                parse(text, home == null || home.isEmpty() ? System.getProperty("user.home", "") : home, Path.of(""));
        return LocaleText.linkedPath(path.toString());
    }

    /**
     * Checks a directory or the URL of an object store, and returns it as it is.
     *
     * @throws IllegalArgumentException saying what is wrong
     */
    public static String store(String place) {
        if (!place.matches("(s3|file):.*")) {
            LocaleText.linkedPath(place);
            return place;
        }
        StoreUrl url;
        try {
            url = StoreUrl.parse(place);
        } catch (InvalidPathException e) {
            throw new IllegalArgumentException("the path " + e.getInput() + " " + LocaleText.cause(), e);
        }
        Stream.of(url.directory(), url.ca())
                .filter(Objects::nonNull)
                .forEach(path -> LocaleText.linkedPath(String.valueOf(path)));
        if (url.directory() == null) {
            LocaleText.checkForBuckets(System.getenv());
        }
        return place;
    }

    /** @param folder the working directory */
    static Path parse(String text, String home, Path folder) {
        Matcher start = HOME.matcher(text);
        boolean inHome = start.lookingAt();
        String rest = inHome ? text.substring(start.end()) : text;
        boolean isNull = NULL.matcher(text).matches();
        boolean unexpanded = UNEXPANDED.matcher(inHome ? "/" + rest : rest).find();
        boolean isWrapped = WRAPPED.matcher(text).find();
        if (!inHome && !isNull && !unexpanded && !isWrapped) {
            return Path.of(text);
        }
        if (Files.exists(folder.resolve(text))) {
            // Expanding the path would abandon the streams that lie in this folder.
            LoggerFactory.getLogger(PathText.class)
                    .warn(
                            "'{}' is taken as it is written, because {} exists; move that, or write this full path",
                            text,
                            folder.resolve(text).toAbsolutePath());
            return Path.of(text);
        }
        if (isWrapped) {
            throw wrong(text, "has quotes or blanks around it, which would become part of a name; leave them out");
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
        LocaleText.check("the home directory", home);
        return Path.of(home, rest);
    }

    static IllegalArgumentException wrong(String text, String what) {
        return new IllegalArgumentException("'" + Problem.quote(text) + "' " + what);
    }
}
