package dev.tidemark.twins;

import java.util.List;

/**
 * A difference from the last release that is meant. It changes what a caller sees, and never excuses a {@link Harm}.
 *
 * @param caller a regular expression for the script's name, a slash, and the caller
 * @param change a regular expression for the text of {@link Outcome#changeTo}
 * @param line words of one line of the upgrade steps in CHANGELOG.md
 */
record Intended(String caller, String change, String line) {
    private static final String WITHOUT_LEASE = "read from a cluster while its Redis is unreachable";

    static final List<Intended> ALL = List.of(
            new Intended("redis-2/without Redis: /v1/.*", "\\.status: 200 -> 503", WITHOUT_LEASE),
            new Intended("redis-2/without Redis: tidemark tail", "\\.output\\[0]: .* -> \"nothing\"", WITHOUT_LEASE));

    boolean covers(String someCaller, String someChange) {
        return someCaller.matches(caller) && someChange.matches(change);
    }
}
