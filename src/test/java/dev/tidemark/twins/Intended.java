package dev.tidemark.twins;

import java.util.List;

/**
 * A difference from the last release that is meant. It changes what a caller sees, and never excuses a {@link Harm}.
 *
 * @param caller a regular expression for the script's name, a slash, and the caller
 * @param change as {@link Outcome#changeTo} reports it
 * @param line words of one line of the upgrade steps in CHANGELOG.md
 */
record Intended(String caller, String change, String line) {
    static final List<Intended> ALL = List.of();

    boolean covers(String someCaller, String someChange) {
        return someCaller.matches(caller) && someChange.equals(change);
    }
}
