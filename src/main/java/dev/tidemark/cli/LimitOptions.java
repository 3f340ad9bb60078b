package dev.tidemark.cli;

import dev.tidemark.tier.backup.LimitChoice;
import picocli.CommandLine.Option;

/** The options of {@code restore} and {@code cluster restore} for streams that exceed their limits. */
final class LimitOptions {
    @Option(
            names = "--no-age-limits",
            description = "Drop archive_max_age and event_max_age, and restore the events that these have removed."
                    + " Lifetimes begin anew.")
    private boolean dropsAge;

    @Option(
            names = "--no-size-limits",
            description = "Drop archive_max_bytes, so that the server keeps all restored events.")
    private boolean dropsSize;

    @Option(
            names = "--prune",
            description = "Let the streams' limits and lifetimes remove restored events at the first start.")
    private boolean prunes;

    LimitChoice choice() {
        return new LimitChoice(dropsAge, dropsSize, prunes);
    }
}
