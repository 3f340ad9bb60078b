package dev.tidemark.loadtest.compare.cluster;

import dev.tidemark.loadtest.compare.measure.CompareOptions;
import java.io.IOException;

/**
 * Measures what very many small streams cost a cluster when a node is killed, and what they cost in requests to
 * object storage.
 *
 * <p>{@code --many-cluster} has the same {@code young_bytes}, and a mock of S3 on loopback as the tier. The mock
 * adds no delay.
 *
 * <ul>
 *   <li><b>a node is killed</b>: Three nodes on a Redis Cluster get streams of 20 events, with {@code
 *       memory.idle_after} and {@code tier.max_lag} of 1 s. The nodes are killed in turn, {@code --rounds} times
 *       with the tier and as often without, and each is started again. All streams are idle before a kill. Clients
 *       of the other nodes use up to 24 streams of the killed one: a third get an append every 50 ms from 2 s before
 *       the kill, a third get one append at the kill, and a third are read. The pause is the longest time without an
 *       acknowledgement. At the end, these streams and about 1,000 others must have exactly their events. Control: a
 *       cluster with 100 streams.
 *   <li><b>the tier is unreachable</b>: The mock returns 503 from 1 s before the kill. It comes back 8 s after the
 *       kill, and a wait that lasts until then has timed out. Control: the kills with the tier.
 *   <li><b>slow streams</b>: A single server gets a tenth of {@code --streams}, each with an event a minute for
 *       {@code --sustained} seconds, but at least two. The mock counts requests until a clean stop has uploaded
 *       everything. {@code tier.uploads_per_minute} is 100,000, because a server would otherwise fall behind instead
 *       of paying. {@code tier.max_lag} stays at 5 minutes, so in a shorter run a stream with a folder uploads only
 *       one segment. Control: a server with folders, at the same time: that of {@code --old}, if it is given.
 * </ul>
 */
public final class ManyClusterRun {
    private final CompareOptions options;
    private final StringBuilder text = new StringBuilder();

    public ManyClusterRun(CompareOptions options) {
        this.options = options;
    }

    /** Gives the part of the results. */
    public String run(String head) throws IOException, InterruptedException {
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
