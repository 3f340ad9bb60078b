package dev.tidemark.loadtest.compare;

import java.io.IOException;

/** Measures what very many small streams cost a cluster when a node is killed, and what they cost in requests to object storage. */
final class ManyClusterRun {
    private final CompareOptions options;
    private final StringBuilder text = new StringBuilder();

    ManyClusterRun(CompareOptions options) {
        this.options = options;
    }

    /** Gives the part of the results. */
    String run(String head) throws IOException, InterruptedException {
        add("A node is killed", new TakeOvers(options).run());
        add("Slow streams", new SlowStreams(options).run());
        return head + text;
    }

    /** Prints a section at once, so that a later failure doesn't lose it. */
    private void add(String title, String section) {
        text.append("\n### ").append(title).append("\n\n").append(section);
        System.out.println("\n" + section);
    }
}
