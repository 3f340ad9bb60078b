package dev.tidemark.loadtest.compare.fleet;

import dev.tidemark.loadtest.compare.measure.CompareOptions;
import dev.tidemark.loadtest.system.Tidemark;
import java.io.IOException;
import java.util.Map;

/**
 * Measures very many small streams: how fast they are made, and what an idle one costs.
 *
 * <p>{@code --many} and {@code --passing} run servers with {@code archive.young_bytes: 64KiB} and a heap of 1 GiB.
 *
 * <ul>
 *   <li><b>new streams</b>: Each request creates a stream with one event; NATS needs two requests for that. A turn
 *       ends with its last response, and the next begins once Tidemark has folded all. The folders are those of
 *       {@code --old}, if that is given. Control: the shared queue again.
 *   <li><b>idle streams</b>: One server gets streams of 20 events until it has 1,000, a tenth of {@code --streams},
 *       and all. Disk is {@code du} of the archive. Heap is the growth of live objects from the first row on, after
 *       a restart. The time to ready is the median of three starts after {@code kill -9}, with a start of Redis.
 *       Control: the rows without streams and with 1,000.
 *   <li><b>{@code --finished}</b>: Streams of 3 events and a finish come through {@code POST /v1/events}. The server
 *       is killed, and gets a mock of S3 as its tier. Ten deletions are measured, each after the upload of the last.
 *       A restart with {@code erase_within: 4s} brings one compaction, whose bytes include those of that start. A
 *       day is computed: 1,000 such deletions, and as many compactions as the manual gives. Written bytes are the
 *       server's {@code write_bytes} in {@code /proc}. At last a server starts from the tier, which is the costly
 *       part of a take-over.
 *   <li><b>streams that come and go</b>: Each subscriber must get all events and the finish. Control: the first
 *       sample.
 * </ul>
 */
public final class ManyRun {
    static final String PREFIX = "run-";

    private final CompareOptions options;
    private final StringBuilder text = new StringBuilder();

    public ManyRun(CompareOptions options) {
        this.options = options;
    }

    /** A server with a heap of 1 GiB whose streams begin in the shared queue. */
    public static Tidemark.Start young(CompareOptions options, Map<String, String> more) {
        return options.server()
                .with(Map.of("TIDEMARK_ARCHIVE_YOUNG_BYTES", "64KiB", "TIDEMARK_LIMITS_STREAMS", "100000000"))
                .with(more)
                .withJvm("-Xms256m", "-Xmx1g");
    }

    /** The path of a stream. Its name sorts far from that of the number before, as a random id would. */
    public static String path(long number) {
        return "/v1/streams/" + PREFIX + Long.toHexString(number * 0x9E3779B97F4A7C15L);
    }

    /** Gives the part of the results. */
    public String run(String head) throws IOException, InterruptedException {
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
