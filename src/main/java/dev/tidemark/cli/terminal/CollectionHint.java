package dev.tidemark.cli.terminal;

import dev.tidemark.event.id.Problem;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Builds the hints for a user who has tried a name such as {@code orders/*}, on how to read all streams of a prefix. */
public final class CollectionHint {
    private static final Pattern ABSENT = Pattern.compile("there is no stream '([^'*>#]+?)(?:[*>#]+|(?<=/))'");

    private CollectionHint() {}

    /** A note for a name or prefix that ends like a pattern. */
    public static Optional<String> ofPattern(String text) {
        return Optional.of(text)
                .filter(given -> given.endsWith("*"))
                .map(
                        given -> "the * in '" + Problem.visible(given)
                                + "' is no wildcard; a prefix needs none, and streams.rules gives settings to all new streams of one");
    }

    /** Adds the command that creates a collection to a message, if the message is about a missing stream whose name looks like a pattern. */
    public static String after(String message) {
        Matcher name = ABSENT.matcher(message);
        if (!name.find()) {
            return message;
        }
        String prefix = name.group(1);
        return message + ". To read all streams of a prefix as one, create a collection: tidemark streams create all-"
                + prefix.replaceAll("[^\\p{L}\\p{N}]+", " ").strip().replace(' ', '-') + " collect="
                + (prefix.matches("[\\w/.:-]+") ? prefix : "'" + prefix + "'");
    }
}
