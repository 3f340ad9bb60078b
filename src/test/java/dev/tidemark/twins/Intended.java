package dev.tidemark.twins;

import java.util.List;

/**
 * A difference that is meant. It changes what a caller sees, and never excuses a {@link Harm}.
 *
 * @param after the last release with the old behaviour
 * @param caller a regular expression for the script's name, a slash, and the caller
 * @param change as {@link Outcome#changeTo} reports it
 * @param line words of one line below "From {@code after}" in docs/upgrading.md
 */
record Intended(String after, String caller, String change, String line) {
    static final List<Intended> ALL = List.of(new Intended(
            "0.5.0",
            "full-house/first try: (WEB_SOCKET|EVENT_SOURCE|SHARED_.*|DURABLE_.*)",
            "\"served\" -> \"refused\"",
            "followers may take only [nine tenths]"));

    boolean covers(Build older, String someCaller, String someChange) {
        return Runtime.Version.parse(number(older.version())).compareTo(Runtime.Version.parse(number(after))) <= 0
                && someCaller.matches(caller)
                && someChange.equals(change);
    }

    /** Java's versions neither begin nor end with 0. */
    private static String number(String version) {
        return "1." + version + ".1";
    }
}
