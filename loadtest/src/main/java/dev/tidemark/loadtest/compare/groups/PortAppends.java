package dev.tidemark.loadtest.compare.groups;

import dev.tidemark.loadtest.compare.measure.CompareOptions;
import dev.tidemark.loadtest.compare.measure.InTurns;
import dev.tidemark.loadtest.compare.measure.Job;
import dev.tidemark.loadtest.compare.report.Table;
import dev.tidemark.loadtest.compare.report.Unit;
import dev.tidemark.loadtest.compare.systems.RedisTurn;
import dev.tidemark.loadtest.driver.ClosedLoop;
import dev.tidemark.loadtest.driver.RespAnswers;
import dev.tidemark.loadtest.system.RedisServer;
import dev.tidemark.loadtest.system.Tidemark;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.util.List;

/** The rate of pipelined XADD through Tidemark's port, beside the same bytes sent to Redis. */
public record PortAppends(CompareOptions options, Tidemark server, int port, RedisServer redis) {
    /** Folds and trims run all the time. */
    static final String SETTINGS = "{\"live_max_events\":1000}";

    private static final String STREAM = "appends";
    private static final String REDIS = "Redis";
    private static final String PORT = "Tidemark, through the port";
    private static final List<String> SIDES = List.of(REDIS, PORT, "Redis again (control)");
    private static final Job JOB = Job.APPEND_BATCHES;
    private static final double WARM_UP_SECONDS = 0.3;

    public static SocketAddress loopback(int port) {
        return new InetSocketAddress(InetAddress.getLoopbackAddress(), port);
    }

    String run(int rounds) throws IOException, InterruptedException {
        server.putStream(STREAM, SETTINGS);
        ClosedLoop.Request xadds = ClosedLoop.Request.inTurn(
                RedisTurn.xadds(STREAM, options.payload(), JOB.batch()), JOB.batch(), JOB.batch());
        double unused = turn(PORT, xadds, options.jitSeconds());
        InTurns<String, Double> turns = InTurns.measure(
                rounds, SIDES, side -> turn(side, xadds, options.times().seconds()));
        Table table = new Table("", "events/s", "of Redis");
        for (String side : SIDES) {
            table.row(
                    side,
                    Unit.EVENTS.number(turns.median(side, rate -> rate)),
                    side.equals(REDIS)
                            ? ""
                            : turns.ratios(side, REDIS, rate -> rate).shown());
        }
        return JOB.connections() + " connections, " + JOB.batch() + " in flight on each.\n\n" + table;
    }

    /** Leaves no work behind for the next turn: Tidemark has folded, and Redis has an empty append-only file. */
    private double turn(String side, ClosedLoop.Request xadds, int seconds) throws IOException, InterruptedException {
        double rate = new ClosedLoop(side.equals(PORT) ? port : redis.port(), xadds, RespAnswers::new)
                .run(JOB.connections(), WARM_UP_SECONDS, seconds)
                .perSecond();
        server.fold(STREAM);
        RedisTurn.remove(redis.address(), STREAM);
        return rate;
    }
}
