package dev.tidemark.loadtest.compare.archive;

import dev.tidemark.loadtest.compare.measure.CompareOptions;
import dev.tidemark.loadtest.compare.report.Unit;
import dev.tidemark.loadtest.system.Tidemark;
import java.io.IOException;

/** Measures filters: searches of a large archive, the latency of other requests beside them, and subscribers. */
public final class FilterRun {
    public static final String STREAM = "flights";

    /** The origin of 1 % of the flights. */
    public static final Airport SEARCHED = new Airport("JFK");

    private final CompareOptions options;
    private final StringBuilder text = new StringBuilder();
    private final long startedNs = System.nanoTime();

    public FilterRun(CompareOptions options) {
        this.options = options;
    }

    /** Gives the part of the results. */
    public String run(String head) throws IOException, InterruptedException {
        // A turn takes seconds, so there are half as many rounds as in other runs.
        int rounds = (options.rounds() + 1) / 2;
        try (Tidemark server = Tidemark.start(options.server())) {
            MemoryPeaks memory = new MemoryPeaks(server.pid());
            add("Searches", new Searches(options, server, memory).run(rounds));
            add(
                    "Latency beside searches",
                    new BesideSearches(
                                    server.port(),
                                    options.payload(),
                                    options.times().seconds(),
                                    memory)
                            .run(rounds, options.jitSeconds()));
            add("Memory", memory.toString());
            add("Subscribers", new FilteredCrowd(server, options.payload(), options.latencySeconds()).run());
        }
        return head + "\nFigures are medians of turns, with the lowest and highest ratio in brackets.\n" + text;
    }

    /** Prints a section at once, so that a later failure doesn't lose it. */
    private void add(String title, String section) {
        text.append("\n### ").append(title).append("\n\n").append(section);
        System.out.println("\nafter " + Unit.SECONDS.shown((System.nanoTime() - startedNs) / 1e9) + ":\n" + section);
    }

    /** A request for NDJSON. */
    static byte[] read(String query) {
        return RandomReads.ndjson("/v1/streams/" + STREAM + "/events?" + query);
    }
}
