package dev.tidemark.access;

import dev.tidemark.event.id.NamePrefix;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * The streams that a prefix in a right covers.
 *
 * <pre>
 * rooms/7     that stream, and all that begin with rooms/7/
 * rooms/7*    all that begin with rooms/7, so also rooms/70
 * rooms/      all that begin so, because it ends in neither a letter nor a digit
 * *           all streams
 * </pre>
 *
 * An empty prefix covers nothing, because it usually comes from an empty variable.
 */
public final class Reach {
    public static final String ALL = "*";

    /** In many scripts, a letter ends with a combining mark. */
    private static final Pattern WORD_END = Pattern.compile("[\\p{L}\\p{M}\\p{N}]");

    private Reach() {}

    static boolean covers(String prefix, String name) {
        if (prefix.endsWith(ALL)) {
            return name.regionMatches(0, prefix, 0, prefix.length() - 1);
        }
        return !prefix.isEmpty()
                && name.startsWith(prefix)
                && (name.length() == prefix.length() || name.charAt(prefix.length()) == '/' || !isName(prefix));
    }

    /** The same streams as {@link NamePrefix prefixes} for a list. */
    static Stream<String> listed(String prefix) {
        if (prefix.isEmpty() || prefix.chars().anyMatch(Character::isISOControl)) {
            return Stream.empty();
        }
        if (prefix.endsWith(ALL)) {
            return Stream.of(withoutStar(prefix));
        }
        return isName(prefix) ? Stream.of(NamePrefix.only(prefix), prefix + "/") : Stream.of(prefix);
    }

    /** Describes the reach of a prefix that doesn't simply cover the names which begin with its text. */
    static Optional<String> unlessLiteral(String prefix) {
        if (prefix.endsWith(ALL)) {
            return Optional.of("'" + prefix + "' now covers all streams"
                    + (prefix.equals(ALL) ? "" : " that begin with '" + withoutStar(prefix) + "'"));
        }
        return isName(prefix)
                ? Optional.of("'" + prefix + "' now covers only that stream and '" + prefix + "/…', unless you write '"
                        + prefix + ALL + "'")
                : Optional.empty();
    }

    private static String withoutStar(String prefix) {
        return prefix.substring(0, prefix.length() - 1);
    }

    private static boolean isName(String prefix) {
        if (prefix.isEmpty()) {
            return false;
        }
        int last = prefix.codePointBefore(prefix.length());
        return last < 0x80
                ? Character.isLetterOrDigit(last)
                : WORD_END.matcher(Character.toString(last)).matches();
    }
}
