package dev.tidemark.loadtest.compare.streams;

import dev.tidemark.loadtest.Events;
import dev.tidemark.loadtest.Http;
import dev.tidemark.loadtest.Redis;
import dev.tidemark.loadtest.Ring;
import dev.tidemark.loadtest.compare.measure.CompareOptions;
import dev.tidemark.loadtest.compare.measure.InTurns;
import dev.tidemark.loadtest.compare.report.Table;
import dev.tidemark.loadtest.system.RedisServer;
import dev.tidemark.loadtest.system.Tidemark;
import java.io.IOException;
import java.net.SocketTimeoutException;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;

/** One request with a producer to many streams, on a server that has just started: to new streams, and to stored ones. */
record FirstAppends(CompareOptions options) {
    private static final int BATCH = 5;
    private static final int BATCHES = 60;
    private static final int TRIES_MAX = 5;

    private int streams() {
        return Math.max(1, options.streams() / 2);
    }

    private record Seconds(double creating, double first, double next) {}

    /** @param builds the last one is the base of the ratios, and runs again as the control */
    String run(Map<String, Tidemark.Start> builds) throws IOException, InterruptedException {
        Events events = options.payload();
        String base = List.copyOf(builds.keySet()).get(builds.size() - 1);
        Map<String, Tidemark.Start> sides = new LinkedHashMap<>(builds);
        sides.put("control: " + base + " again", Objects.requireNonNull(builds.get(base)));
        InTurns<String, Seconds> turns = InTurns.measure(
                options.rounds(), sides.keySet(), side -> turn(Objects.requireNonNull(sides.get(side)), events));

        Table table = new Table("side", "new streams, s", "stored streams, s", "of new streams", "the next request, s");
        for (String side : sides.keySet()) {
            table.row(
                    side,
                    shown(turns.median(side, Seconds::creating)),
                    shown(turns.median(side, Seconds::first))
                            + (side.equals(base)
                                    ? ""
                                    : ": "
                                            + turns.ratios(side, base, Seconds::first)
                                                    .shown()),
                    shown(turns.median(side, turn -> turn.first() / turn.creating())),
                    shown(turns.median(side, Seconds::next)));
        }
        if (options.peers().contains("redis")) {
            try (RedisServer server = QuietStreams.inRedis(options, streams(), BATCH * BATCHES);
                    Redis redis = new Redis(server.address())) {
                byte[] pipeline = QuietStreams.xadds(events, streams());
                table.row(
                        "Redis, without a restart",
                        "",
                        shown(QuietStreams.seconds(() -> {
                            Object unused = redis.send(pipeline, streams());
                        })),
                        "",
                        "");
            }
        }
        return "One `POST /v1/events` with a producer to " + streams() + " streams. A stored stream has "
                + BATCH * BATCHES + " entries in Redis.\n\n" + table;
    }

    private Seconds turn(Tidemark.Start start, Events events) throws IOException, InterruptedException {
        Tidemark server = Tidemark.start(start);
        try {
            double creating = append(server, events, 1);
            fill(server, events);
            server.terminate(Duration.ofMinutes(2));
            server = server.restart(start);
            return new Seconds(creating, append(server, events, 2), append(server, events, 3));
        } finally {
            server.close();
        }
    }

    private static String shown(double number) {
        return String.format(Locale.ROOT, "%.2f", number);
    }

    private static List<String> producer(String id, int epoch, int seq) {
        return List.of("Producer-Id: " + id, "Producer-Epoch: " + epoch, "Producer-Seq: " + seq);
    }

    /** The seconds until all streams have their event, with retries. */
    private double append(Tidemark server, Events events, int epoch) throws IOException, InterruptedException {
        byte[] request = QuietStreams.across(events, 0, streams(), epoch, producer("across", epoch, 0));
        return QuietStreams.seconds(() -> {
            String failure = "";
            for (int tries = 0; tries < TRIES_MAX; tries++) {
                try (Http http = server.connect()) {
                    Http.Answer answer = http.send(request);
                    if (answer.status() <= 201) {
                        return;
                    }
                    failure = answer.text();
                } catch (SocketTimeoutException slow) {
                    failure = "no response";
                }
            }
            throw new IOException("the append fails: " + failure);
        });
    }

    private void fill(Tidemark server, Events events) throws IOException, InterruptedException {
        Ring<byte[]> bodies = events.lines(BATCH);
        QuietStreams.each(server, streams(), (http, stream) -> {
            for (int seq = 0; seq < BATCHES; seq++) {
                var unused = http.expect(
                        201,
                        Http.request(
                                "POST",
                                StreamLoad.path(stream),
                                producer("own", 0, seq),
                                "application/x-ndjson",
                                bodies.next()));
            }
        });
    }
}
