package dev.tidemark.loadtest.compare.groups;

import dev.tidemark.loadtest.Events;
import dev.tidemark.loadtest.Redis;
import dev.tidemark.loadtest.Ring;
import dev.tidemark.loadtest.compare.measure.CompareOptions;
import dev.tidemark.loadtest.compare.measure.InTurns;
import dev.tidemark.loadtest.compare.measure.Times;
import dev.tidemark.loadtest.compare.report.Table;
import dev.tidemark.loadtest.compare.report.Unit;
import dev.tidemark.loadtest.compare.systems.RedisTurn;
import dev.tidemark.loadtest.system.NatsServer;
import dev.tidemark.loadtest.system.RedisServer;
import dev.tidemark.loadtest.system.Tidemark;
import java.io.IOException;
import java.net.SocketAddress;
import java.util.EnumSet;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** The rate of four consumers that take and acknowledge 100 events at a time. Each turn has a new group on the same backlog. */
final class GroupRates {
    private static final String STREAM = "backlog";
    private static final int BATCH = 100;

    /** Redis holds so many in a third of its memory. */
    private static final int BACKLOG_MAX = 500_000;

    private enum Way {
        REDIS("Redis"),
        PORT("Tidemark, through the port"),
        HTTP("Tidemark, HTTP"),
        HTTP_JOINED("Tidemark, HTTP with `ack` in the next take"),
        NATS("NATS JetStream, pull consumers"),
        CONTROL("Redis again (control)");

        private final String title;

        Way(String title) {
            this.title = title;
        }
    }

    private final CompareOptions options;
    private final Tidemark server;
    private final SocketAddress port;
    private final SocketAddress redis;
    private final int backlog;
    private int groups;

    GroupRates(CompareOptions options, Tidemark server, int port, RedisServer redis) {
        this.options = options;
        this.server = server;
        this.port = PortAppends.loopback(port);
        this.redis = PortAppends.loopback(redis.port());
        backlog = Math.max(1, Math.min(BACKLOG_MAX, options.events()) / Events.BATCH_MAX) * Events.BATCH_MAX;
    }

    String run(int rounds) throws IOException, InterruptedException {
        boolean forced = options.fsyncs().get(0).equals("always");
        String missing = options.peers().contains("nats") ? NatsServer.missing(forced) : "not in --peers";
        Set<Way> ways = EnumSet.allOf(Way.class);
        ways.removeIf(way -> way == Way.NATS && !missing.isEmpty());
        fill();
        InTurns<Way, Double> turns;
        try (NatsBacklog nats = missing.isEmpty() ? new NatsBacklog(options, backlog, forced) : null) {
            for (Way way : ways) {
                warmUp(way, nats);
            }
            turns = InTurns.measure(
                    rounds,
                    ways,
                    way -> turn(way, nats, options.times().seconds()).perSecond());
        }
        try (Redis connection = new Redis(redis)) {
            Object unused = connection.call("UNLINK", STREAM);
        }
        Table table = new Table("", "events/s", "of Redis", "of NATS");
        for (Way way : ways) {
            table.row(
                    way.title,
                    Unit.EVENTS.number(turns.median(way, rate -> rate)),
                    way == Way.REDIS
                            ? ""
                            : turns.ratios(way, Way.REDIS, rate -> rate).shown(),
                    way == Way.NATS || !missing.isEmpty()
                            ? ""
                            : turns.ratios(way, Way.NATS, rate -> rate).shown());
        }
        return String.format(
                Locale.ROOT,
                "%d consumers, %d events at a time, of a backlog of %,d. Redis %s; %s.\n\n%s",
                Consumer.CONSUMERS,
                BATCH,
                backlog,
                RedisServer.version(redis),
                missing.isEmpty() ? "NATS " + NatsServer.version() : "NATS is left out: " + missing,
                table);
    }

    private void fill() throws IOException, InterruptedException {
        server.putStream(STREAM, PortAppends.SETTINGS);
        for (SocketAddress address : List.of(port, redis)) {
            Ring<byte[]> xadds = RedisTurn.xadds(STREAM, options.payload(), Events.BATCH_MAX);
            try (Redis connection = new Redis(address)) {
                for (int sent = 0; sent < backlog; sent += Events.BATCH_MAX) {
                    Object unused = connection.send(xadds.next(), Events.BATCH_MAX);
                }
            }
        }
        server.fold(STREAM);
        RedisServer.awaitQuiet(redis);
    }

    /** NATS needs the time for its client. Both ways over HTTP run the same code. */
    private void warmUp(Way way, @Nullable NatsBacklog nats) throws IOException, InterruptedException {
        double left = switch (way) {
            case PORT, HTTP -> options.jitSeconds();
            case NATS -> options.jitSeconds() / 2.0;
            case REDIS, HTTP_JOINED -> Times.SHORT_WARM_UP_SECONDS;
            case CONTROL -> 0;
        };
        while (left > 0.1) {
            long beganNs = System.nanoTime();
            Consumer.Consumed unused = turn(way, nats, left);
            left -= (System.nanoTime() - beganNs) / 1e9;
        }
    }

    private Consumer.Consumed turn(Way way, @Nullable NatsBacklog nats, double seconds)
            throws IOException, InterruptedException {
        HttpGroup own = new HttpGroup(server.port(), STREAM, "group-" + groups++);
        Consumer.Group group = switch (way) {
            case REDIS, CONTROL -> RespConsumer.create(redis, STREAM, own.name(), BATCH);
            case PORT -> RespConsumer.create(port, STREAM, own.name(), BATCH);
            case NATS -> Objects.requireNonNull(nats).create(own.name(), BATCH);
            case HTTP, HTTP_JOINED -> {
                own.create();
                yield own.consumers(BATCH, way == Way.HTTP_JOINED);
            }
        };
        Consumer.Consumed consumed = Consumer.together(group, backlog, BATCH, seconds);
        if (EnumSet.of(Way.PORT, Way.HTTP, Way.HTTP_JOINED).contains(way)) {
            own.check(consumed.events());
            own.delete();
            server.foldJournal(STREAM);
        }
        RedisServer.awaitQuiet(redis);
        return consumed;
    }
}
