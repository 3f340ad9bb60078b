package dev.tidemark.loadtest.compare;

import dev.tidemark.loadtest.compare.clients.ClientsRun;
import dev.tidemark.loadtest.compare.measure.CompareOptions;
import java.io.IOException;
import java.util.List;
import java.util.Locale;
import java.util.Set;

/** One row of {@link Runs}. Each of its lists of options is written as on the command line. */
final class Run {

    /** Something that a run needs before it starts. {@code loadtest/compare} provides all but the last. */
    enum Need {
        KAFKA,
        DURABLE_STREAMS,
        REDIS_CLIENTS,
        /** A driver whose own compiler and collector don't disturb the delays that it measures. */
        CALM_DRIVER,
        OLD_BUILD;

        String word() {
            return name().toLowerCase(Locale.ROOT).replace('_', '-');
        }
    }

    interface Measurement {
        void run(CompareOptions options, Output output) throws IOException, InterruptedException;
    }

    private static final String TINY =
            "--quick --fsync always --payloads quakes --events 20000 --streams 20 --sustained 2";

    /** Names the run's flag, and its part of the results. */
    final String name;

    private final Measurement measurement;
    private final String help;

    // The table sets these once.
    String defaults = "";
    String quick = "";
    String fixed = "";
    List<String> peers = CompareOptions.PEERS;
    List<String> rows = ClientsRun.CHOICES;
    Set<Need> needs = Set.of();
    private String trial = "";

    /** @param help one line, and then one for each of the run's own options */
    Run(String name, Measurement measurement, String help) {
        this.name = name;
        this.measurement = measurement;
        this.help = help;
    }

    /** Options that replace the common defaults. */
    Run defaults(String options) {
        defaults = options;
        return this;
    }

    /** Options that {@code --quick} sets too. */
    Run quick(String options) {
        quick = options;
        return this;
    }

    /** Options that the command line can't change. */
    Run fixed(String options) {
        fixed = options;
        return this;
    }

    /** Options that make the trial tiny, besides the common ones. */
    Run trial(String options) {
        trial = options;
        return this;
    }

    /** The words that {@code --peers} allows. */
    Run peers(List<String> words) {
        peers = words;
        return this;
    }

    /** The words that {@code --rows} allows. */
    Run rows(List<String> words) {
        rows = words;
        return this;
    }

    Run needs(Need... all) {
        needs = Set.of(all);
        return this;
    }

    String flag() {
        return "--" + name;
    }

    /** The arguments that try this run at a tiny size. */
    String trial() {
        return String.join(" ", flag(), TINY, trial).strip();
    }

    /** The run's lines in {@code --help}. */
    String help() {
        String[] firstAndRest = (help.strip() + "\n").split("\n", 2);
        return String.format("  %-22s %s\n", flag(), firstAndRest[0])
                + note("defaults", defaults)
                + note("always", fixed)
                + note("with --quick", quick)
                + firstAndRest[1].indent(4);
    }

    private static String note(String label, String options) {
        return options.isEmpty() ? "" : (label + ": " + options).indent(25);
    }

    void measure(CompareOptions options, Output output) throws IOException, InterruptedException {
        measurement.run(options, output);
    }
}
