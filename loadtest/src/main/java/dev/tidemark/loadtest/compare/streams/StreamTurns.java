package dev.tidemark.loadtest.compare.streams;

import dev.tidemark.loadtest.Events;
import dev.tidemark.loadtest.Http;
import dev.tidemark.loadtest.Throughput;
import dev.tidemark.loadtest.compare.measure.CompareOptions;
import dev.tidemark.loadtest.compare.measure.Times;
import dev.tidemark.loadtest.compare.measure.Watch;
import dev.tidemark.loadtest.compare.systems.NatsClient;
import dev.tidemark.loadtest.system.NatsServer;
import dev.tidemark.loadtest.system.RedisServer;
import dev.tidemark.loadtest.system.ServerProcess;
import dev.tidemark.loadtest.system.Tidemark;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;
import java.util.stream.IntStream;

/** Turns with busy streams. Each has a new server, so that no turn inherits the lag or the memory of another. */
public record StreamTurns(CompareOptions options) {
    private static final int MAKING_CONNECTIONS = 16;
    private static final int NATS_FORCED_PER_SECOND_MIN = 500;

    /** A load for Redis and for Tidemark's port alike. */
    interface RespLoad {
        Watch.Result run(int port, Watch watch, Times times) throws IOException, InterruptedException;
    }

    boolean forced() {
        return options.fsyncs().get(0).equals("always");
    }

    private Times tidemarkTimes() {
        return new Times(options.jitSeconds(), options.sustainedSeconds());
    }

    Watch.Result tidemark(Path jar, StreamLoad load) throws IOException, InterruptedException {
        try (Tidemark server = Tidemark.start(options.build(jar))) {
            make(server, load.streams());
            Watch watch = new Watch(server);
            return watch.during(tidemarkTimes(), load.http(server.port(), watch), load.connections());
        }
    }

    Watch.Result port(int streams, RespLoad load) throws IOException, InterruptedException {
        int port = ServerProcess.freePort();
        Map<String, String> settings = Map.of("TIDEMARK_RESP_PORT", "" + port, "TIDEMARK_RESP_WRITE", "true");
        try (Tidemark server = Tidemark.start(options.server().with(settings))) {
            make(server, streams);
            return load.run(port, new Watch(server), tidemarkTimes());
        }
    }

    /** Gives each stream an event and folds it, so that the turn creates no files. */
    public void make(Tidemark server, int streams) throws IOException, InterruptedException {
        byte[] event = Events.bytes(options.payload().at(0));
        Throughput.onThreads(IntStream.range(0, MAKING_CONNECTIONS).boxed().toList(), first -> {
            try (Http http = server.connect()) {
                for (int i = first; i < streams; i += MAKING_CONNECTIONS) {
                    Http.Answer unused =
                            http.expect(201, Http.request("POST", StreamLoad.path(i), "application/json", event));
                    server.fold(StreamRequests.name(i));
                }
            }
        });
    }

    Watch.Result redis(StreamLoad load) throws IOException, InterruptedException {
        return redis((port, watch, times) -> watch.during(times, load.resp(port, watch, () -> {}), load.connections()));
    }

    /** Redis keeps all events of a turn in memory, so it gets no limit. */
    Watch.Result redis(RespLoad load) throws IOException, InterruptedException {
        try (RedisServer server = RedisServer.start(
                options.jar(), options.data(), options.fsyncs().get(0), "maxmemory 0")) {
            return load.run(
                    server.port(), new Watch(server.pid()), options.times().withShortWarmUp());
        }
    }

    String redisVersion() throws IOException, InterruptedException {
        try (RedisServer server = RedisServer.start(options.jar(), options.data(), "no")) {
            return RedisServer.version(server.address());
        }
    }

    /** NATS forces each event by itself and acknowledges in bursts, so its turn is longer if many events are in flight. */
    Watch.Result nats(StreamLoad load) throws IOException, InterruptedException {
        int inFlightSeconds = forced() ? load.connections() * load.batch() / NATS_FORCED_PER_SECOND_MIN : 0;
        Times times =
                new Times(Times.SHORT_WARM_UP_SECONDS, Math.max(options.times().seconds(), inFlightSeconds));
        try (NatsServer server = NatsServer.start(options.data(), forced())) {
            new NatsClient(server.port(), "streams", options.times(), load.events())
                    .createStream(StreamLoad.SUBJECT + "*");
            Watch watch = new Watch(server.pid());
            return watch.during(times, load.nats(server.port(), watch), load.connections())
                    .with(NatsServer.version());
        }
    }
}
