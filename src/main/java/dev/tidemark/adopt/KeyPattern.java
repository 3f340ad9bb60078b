package dev.tidemark.adopt;

import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * A rule that says which keys of a source are adopted: a text in which {@code *} stands for any characters. The part before the first one isn't empty, because
 * Redis reports new keys by their prefixes.
 */
public final class KeyPattern {
    private final String text;
    private final Pattern pattern;

    /** @throws IllegalArgumentException saying what is wrong and what is allowed */
    public KeyPattern(String text) {
        if (text.isEmpty() || text.startsWith("*")) {
            throw new IllegalArgumentException("match: '" + text
                    + "' begins with *; allowed are patterns with something before the first *, such as run:*:events");
        }
        this.text = text;
        this.pattern = Pattern.compile(
                Stream.of(text.split("\\*", -1)).map(Pattern::quote).collect(Collectors.joining(".*")), Pattern.DOTALL);
    }

    public boolean matches(String key) {
        return pattern.matcher(key).matches();
    }

    /** The part before the first {@code *}. */
    String prefix() {
        int star = text.indexOf('*');
        return star < 0 ? text : text.substring(0, star);
    }

    /** The pattern as {@code SCAN … MATCH} takes it. */
    String forScan() {
        return text.replaceAll("[\\\\?\\[\\]]", "\\\\$0");
    }

    @Override
    public String toString() {
        return text;
    }
}
