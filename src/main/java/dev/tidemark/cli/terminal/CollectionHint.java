package dev.tidemark.cli.terminal;

import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Tells somebody who has tried a name such as {@code orders/*} how to read all streams of a prefix. */
public final class CollectionHint {
    private static final Pattern ABSENT = Pattern.compile("there is no stream '([^'*>#]+?)(?:[*>#]+|(?<=/))'");

    private CollectionHint() {}

    /** A message, with the command if it is about such a name. */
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
