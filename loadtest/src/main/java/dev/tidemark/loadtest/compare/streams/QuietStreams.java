package dev.tidemark.loadtest.compare.streams;

import dev.tidemark.loadtest.Events;
import dev.tidemark.loadtest.Http;
import dev.tidemark.loadtest.Redis;
import dev.tidemark.loadtest.Throughput;
import dev.tidemark.loadtest.compare.measure.CompareOptions;
import dev.tidemark.loadtest.compare.measure.Meter;
import dev.tidemark.loadtest.system.RedisServer;
import dev.tidemark.loadtest.system.ServerProcess;
import dev.tidemark.loadtest.system.Tidemark;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** Requests to each of some numbered streams. */
public final class QuietStreams {
    static final int CONNECTIONS = 16;

    public interface Request {
        void send(Http http, int stream) throws IOException;
    }

    private QuietStreams() {}

    /** Visits the streams in random order, because neighbours would share their reads. */
    public static void each(Tidemark server, int streams, Request request) throws IOException, InterruptedException {
        List<Integer> order =
                new ArrayList<>(IntStream.range(0, streams).boxed().toList());
        Collections.shuffle(order, new Random(streams));
        Throughput.onThreads(IntStream.range(0, CONNECTIONS).boxed().toList(), first -> {
            try (Http http = server.connect()) {
                for (int i = first; i < streams; i += CONNECTIONS) {
                    request.send(http, order.get(i));
                }
            }
        });
    }

    /** One request with an event for each stream of a range. */
    static byte[] across(Events events, int from, int to, int round, List<String> headers) {
        String body = IntStream.range(from, to)
                .mapToObj(stream -> "{\"stream\":\"" + StreamRequests.name(stream) + "\",\"data\":"
                        + events.at(stream + 31L * round) + "}\n")
                .collect(Collectors.joining());
        return Http.request(
                "POST", "/v1/events", headers, "application/vnd.tidemark.events+ndjson", Events.bytes(body));
    }

    /** A Redis with so many events in each stream. */
    static RedisServer inRedis(CompareOptions options, int streams, int count)
            throws IOException, InterruptedException {
        Events events = options.payload();
        RedisServer server = RedisServer.start(
                options.jar(), options.data(), options.fsyncs().get(0));
        try (Redis redis = new Redis(server.address())) {
            for (int round = 0; round < count; round++) {
                Object unused = redis.send(xadds(events, streams), streams);
            }
        }
        return server;
    }

    /** A pipeline with an event for each stream. */
    static byte[] xadds(Events events, int streams) {
        ByteArrayOutputStream all = new ByteArrayOutputStream();
        for (int stream = 0; stream < streams; stream++) {
            all.writeBytes(Redis.command("XADD", StreamRequests.name(stream), "*", "d", events.at(stream)));
        }
        return all.toByteArray();
    }

    public static double seconds(Meter.Step work) throws IOException, InterruptedException {
        long beganNs = System.nanoTime();
        work.run();
        return (System.nanoTime() - beganNs) / 1e9;
    }

    public static void await(String otherwise, ServerProcess.Ready state) throws IOException, InterruptedException {
        for (int looks = 0; !state.isReady(); looks++) {
            if (looks == 600) {
                throw new IOException(otherwise);
            }
            Thread.sleep(300);
        }
    }
}
