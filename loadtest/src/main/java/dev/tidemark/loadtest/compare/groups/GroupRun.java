package dev.tidemark.loadtest.compare.groups;

import dev.tidemark.loadtest.compare.measure.CompareOptions;
import dev.tidemark.loadtest.compare.report.Unit;
import dev.tidemark.loadtest.system.RedisServer;
import dev.tidemark.loadtest.system.ServerProcess;
import dev.tidemark.loadtest.system.Tidemark;
import java.io.IOException;
import java.util.Map;

/**
 * Measures consumer groups, and appends through the port for Redis clients.
 *
 * <p>{@code --groups} uses the first policy of {@code --fsync}, by default {@code always}. Tidemark, Redis and NATS
 * are all reached over TCP on loopback. Each side has four turns.
 *
 * <ul>
 *   <li><b>taking and acknowledging</b>: Each turn makes a new group on a backlog of 500,000 events, and ends after
 *       {@code --seconds} or with the backlog. Four consumers each take 100 events, acknowledge them, and wait for
 *       both responses. Redis and Tidemark's port get the same {@code XREADGROUP} and {@code XACK}. HTTP is measured
 *       with two requests a batch, and with {@code ack} in the next take. Tidemark's count of acknowledgements must
 *       agree with the driver's. Control: Redis again.
 *   <li><b>pipelined {@code XADD}</b>: the same bytes to Redis and to the port, as in {@code append-batches}.
 *       Control: Redis again.
 *   <li><b>loading a group</b>: One group acknowledges {@code --events} flights, 1,000 at a time. Each turn restarts
 *       the server, warms it up with the groups of ten other streams, and opens the measured streams. Then it times
 *       each group's first take, in rotating order. The journal's size is by {@code du}. Control: a second new
 *       group.
 *   <li><b>idle groups</b>: CPU time of three servers and their Redis over the same 16 s, in steps of 10 ms. All
 *       have 20 streams. One has 200 groups that have acknowledged all events, and no consumer is connected.
 *       Control: a second server without groups.
 * </ul>
 *
 * <ul>
 *   <li><b>The backlog</b> is in Redis's memory, in Tidemark's archive, and in NATS's files.
 *   <li><b>NATS</b> runs with {@code sync_interval: always}, a durable pull consumer with explicit acknowledgements,
 *       and its Java client. A consumer acknowledges each message, and waits for the response to the last one of a
 *       batch. The backlog is filled before that setting is turned on.
 * </ul>
 */
public final class GroupRun {
    private final CompareOptions options;
    private final StringBuilder text = new StringBuilder();
    private final long startedNs = System.nanoTime();

    public GroupRun(CompareOptions options) {
        this.options = options;
    }

    /** Gives the part of the results. */
    public String run(String head) throws IOException, InterruptedException {
        // A turn takes seconds, so there are half as many rounds as in other runs.
        int rounds = (options.rounds() + 1) / 2;
        int port = ServerProcess.freePort();
        Tidemark.Start start =
                options.server().with(Map.of("TIDEMARK_RESP_PORT", "" + port, "TIDEMARK_RESP_WRITE", "true"));
        try (Tidemark server = Tidemark.start(start);
                RedisServer redis = RedisServer.start(
                        options.jar(), options.data(), options.fsyncs().get(0))) {
            add("Taking and acknowledging", new GroupRates(options, server, port, redis).run(rounds));
            add("Pipelined XADD", new PortAppends(options, server, port, redis).run(rounds));
        }
        // The idle servers come to rest while the long history is made.
        try (IdleGroups idle = new IdleGroups(options)) {
            idle.start();
            add("Loading a group", new GroupLoads(options).run(rounds));
            add("Idle groups", idle.run());
        }
        return head + "\nFigures are medians of turns, with the lowest and highest ratio in brackets.\n" + text;
    }

    /** Prints a section at once, so that a later failure doesn't lose it. */
    private void add(String title, String section) {
        text.append("\n### ").append(title).append("\n\n").append(section);
        System.out.println("\nafter " + Unit.SECONDS.shown((System.nanoTime() - startedNs) / 1e9) + ":\n" + section);
    }
}
