package dev.tidemark.loadtest.compare;

import dev.tidemark.loadtest.system.Tidemark;
import java.io.IOException;
import java.util.Map;

/** Measures very many small streams: how fast they are made, and what an idle one costs. */
final class ManyRun {
    static final String PREFIX = "run-";

    private final CompareOptions options;
    private final StringBuilder text = new StringBuilder();

    ManyRun(CompareOptions options) {
        this.options = options;
    }

    /** A server with a heap of 1 GiB whose streams begin in the shared queue. */
    static Tidemark.Start young(CompareOptions options, Map<String, String> more) {
        return options.server()
                .with(Map.of("TIDEMARK_ARCHIVE_YOUNG_BYTES", "64KiB", "TIDEMARK_LIMITS_STREAMS", "100000000"))
                .with(more)
                .withJvm("-Xms256m", "-Xmx1g");
    }

    /** The path of a stream. Its name sorts far from that of the number before, as a random id would. */
    static String path(long number) {
        return "/v1/streams/" + PREFIX + Long.toHexString(number * 0x9E3779B97F4A7C15L);
    }

    /** Gives the part of the results. */
    String run(String head) throws IOException, InterruptedException {
        add("New streams", new NewStreams(options).run());
        add("Idle streams", new IdleStreams(options).run());
        return head + text;
    }

    /** Prints a section at once, so that a later failure doesn't lose it. */
    private void add(String title, String section) {
        text.append("\n### ").append(title).append("\n\n").append(section);
        System.out.println("\n" + section);
    }
}
