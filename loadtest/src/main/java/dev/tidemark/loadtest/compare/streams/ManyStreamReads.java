package dev.tidemark.loadtest.compare.streams;

import dev.tidemark.loadtest.Events;
import dev.tidemark.loadtest.Http;
import dev.tidemark.loadtest.Redis;
import dev.tidemark.loadtest.compare.fleet.IdleStreams;
import dev.tidemark.loadtest.compare.measure.CompareOptions;
import dev.tidemark.loadtest.compare.measure.FoldLag;
import dev.tidemark.loadtest.compare.measure.Meter;
import dev.tidemark.loadtest.compare.report.Figures;
import dev.tidemark.loadtest.compare.report.Side;
import dev.tidemark.loadtest.compare.report.Table;
import dev.tidemark.loadtest.compare.report.Unit;
import dev.tidemark.loadtest.driver.Subscribers;
import dev.tidemark.loadtest.system.RedisServer;
import dev.tidemark.loadtest.system.Tidemark;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** {@code /v1/tails} and {@code /v1/subscribe}, beside a request or a socket for each stream. */
record ManyStreamReads(CompareOptions options) {
    private static final int LOT = 1_000;
    private static final int PASSES = 15;
    private static final int IDLE_PASSES = 3;
    private static final int LIVE_EVENTS = 10;
    private static final String EVENT = "{\"id\":\"EVT";
    private static final Pattern EVENTS = Pattern.compile(EVENT, Pattern.LITERAL);
    private static final Map<String, String> SOON_IDLE = Map.of(
            "TIDEMARK_MEMORY_IDLE_AFTER",
            "1s",
            "TIDEMARK_ARCHIVE_YOUNG_BYTES",
            "64KiB",
            "TIDEMARK_STREAMS_DEFAULTS_LIVE_MAX_AGE",
            "1s");

    String tails(Map<String, Tidemark.Start> builds) throws IOException, InterruptedException {
        int streams = 10 * options.streams();
        Table table = new Table("side", "way", "streams/s");
        for (Map.Entry<String, Tidemark.Start> build : builds.entrySet()) {
            String side = build.getKey();
            try (Tidemark server = Tidemark.start(build.getValue().with(SOON_IDLE))) {
                send(server, appends(streams, 2));
                Meter.Step rest =
                        () -> QuietStreams.await("the streams stay awake", () -> IdleStreams.idle(server) >= streams);
                if (side.equals(Side.TIDEMARK.title())) {
                    row(
                            table,
                            side,
                            "`/v1/tails`, one connection",
                            rate(streams, PASSES, rest, () -> pages(server, streams)));
                    mustWakeNone(server, streams);
                }
                row(
                        table,
                        side,
                        "single tails of a tenth, one connection",
                        rate(streams / 10, IDLE_PASSES, rest, () -> singles(server, streams / 10)));
                row(
                        table,
                        side,
                        "single tails, " + QuietStreams.CONNECTIONS + " connections",
                        rate(
                                streams,
                                IDLE_PASSES,
                                rest,
                                () -> QuietStreams.each(server, streams, ManyStreamReads::single)));
            }
        }
        if (options.peers().contains("redis")) {
            row(table, "Redis", "pipelines of 1,000 `XREVRANGE`", redis(streams));
        }
        return String.format(
                Locale.ROOT,
                "The newest event of each of %,d idle streams. Polling and following them woke none.\n\n%s",
                streams,
                table);
    }

    String follows(Map<String, Tidemark.Start> builds) throws IOException, InterruptedException {
        int streams = Math.min(LOT, options.streams());
        Table table = new Table("side", "way", "events/s");
        double heldMiB = 0;
        for (Map.Entry<String, Tidemark.Start> build : builds.entrySet()) {
            String side = build.getKey();
            boolean shares = side.equals(Side.TIDEMARK.title());
            try (Tidemark server = Tidemark.start(build.getValue())) {
                send(server, appends(streams, LIVE_EVENTS));
                // The first turn is the warm-up.
                double unused = live(server, streams, alone(streams, "latest"));
                row(table, side, "live, a socket each", live(server, streams, alone(streams, "latest")));
                row(
                        table,
                        side,
                        "single tails, one connection",
                        rate(streams, 4 * PASSES, () -> {}, () -> singles(server, streams)));
                long stored = (1 + 2L * PASSES) * LIVE_EVENTS * streams;
                row(table, side, "history, a socket each", history(server, stored, alone(streams, "earliest")));
                if (shares) {
                    row(table, side, "history, one socket", history(server, stored, shared(streams, "earliest")));
                    row(table, side, "`/v1/tails`", rate(streams, 4 * PASSES, () -> {}, () -> pages(server, streams)));
                    heldMiB = heldMiB(server, streams);
                    row(table, side, "live, one socket", live(server, streams, shared(streams, "latest")));
                }
            }
        }
        return String.format(
                Locale.ROOT,
                "%,d active streams. Live rates include the appends. A client that reads nothing of all histories holds %.1f MiB of heap and output.\n\n%s",
                streams,
                heldMiB,
                table);
    }

    private static void row(Table table, String side, String way, double rate) {
        System.out.println("    " + side + ", " + way + ": " + Unit.EVENTS.shown(rate));
        table.row(side, way, Unit.EVENTS.number(rate));
    }

    /** The median of the passes. */
    private static double rate(long count, int passes, Meter.Step before, Meter.Step pass)
            throws IOException, InterruptedException {
        List<Double> rates = new ArrayList<>();
        while (rates.size() < passes) {
            before.run();
            rates.add(count / QuietStreams.seconds(pass));
        }
        return Figures.median(rates).orElseThrow();
    }

    private List<byte[]> appends(int streams, int each) throws IOException {
        Events events = options.payload();
        List<byte[]> requests = new ArrayList<>();
        for (int round = 0; round < each; round++) {
            for (int from = 0; from < streams; from += LOT) {
                requests.add(QuietStreams.across(events, from, Math.min(streams, from + LOT), round, List.of()));
            }
        }
        return requests;
    }

    private static void send(Tidemark server, List<byte[]> appends) throws IOException {
        try (Http http = server.connect()) {
            for (byte[] request : appends) {
                var unused = http.expect(201, request);
            }
        }
    }

    // ---- tails

    private static void single(Http http, int stream) throws IOException {
        String tail = http.expect(200, Http.get("/v1/streams/" + StreamRequests.name(stream) + "/tail?n=1"))
                .text();
        if (!tail.contains(EVENT)) {
            throw new IOException("a tail is empty: " + tail);
        }
    }

    private static void singles(Tidemark server, int streams) throws IOException {
        try (Http http = server.connect()) {
            for (int stream = 0; stream < streams; stream++) {
                single(http, stream);
            }
        }
    }

    private static void pages(Tidemark server, int streams) throws IOException {
        long found = 0;
        try (Http http = server.connect()) {
            for (String after = StreamRequests.PREFIX; !after.equals("null"); ) {
                String page = http.expect(
                                200, Http.get("/v1/tails?n=1&prefix=" + StreamRequests.PREFIX + "&after=" + after))
                        .text();
                found += EVENTS.matcher(page).results().count();
                after = page.substring(page.lastIndexOf(':') + 1).replaceAll("[\"}\\s]", "");
            }
        }
        if (found != streams) {
            throw new IOException("the pages have " + found + " events of " + streams + " streams");
        }
    }

    private double redis(int streams) throws IOException, InterruptedException {
        try (RedisServer server = QuietStreams.inRedis(options, streams, 2);
                Redis redis = new Redis(server.address())) {
            List<ByteArrayOutputStream> lots = new ArrayList<>();
            for (int stream = 0; stream < streams; stream++) {
                if (stream % LOT == 0) {
                    lots.add(new ByteArrayOutputStream());
                }
                lots.get(stream / LOT)
                        .writeBytes(Redis.command("XREVRANGE", StreamRequests.name(stream), "+", "-", "COUNT", "1"));
            }
            return rate(streams, PASSES, () -> {}, () -> {
                for (int lot = 0; lot < lots.size(); lot++) {
                    Object unused = redis.send(lots.get(lot).toByteArray(), Math.min(LOT, streams - lot * LOT));
                }
            });
        }
    }

    // ---- subscriptions

    private static List<Subscribers.Talk> alone(int streams, String after) {
        return IntStream.range(0, streams)
                .mapToObj(stream ->
                        talk("/v1/streams/" + StreamRequests.name(stream) + "/subscribe?batch=true&after=" + after, ""))
                .toList();
    }

    private static List<Subscribers.Talk> shared(int streams, String after) {
        return IntStream.iterate(0, from -> from < streams, from -> from + LOT)
                .mapToObj(from -> talk(
                        "/v1/subscribe",
                        IntStream.range(from, Math.min(streams, from + LOT))
                                .mapToObj(stream -> "{\"type\":\"subscribe\",\"stream\":\""
                                        + StreamRequests.name(stream) + "\",\"after\":\"" + after + "\"}")
                                .collect(Collectors.joining("\0"))))
                .toList();
    }

    private static Subscribers.Talk talk(String path, String first) {
        return new Subscribers.Talk(path, first, EVENT, 0, "hello");
    }

    private static void mustWakeNone(Tidemark server, int streams) throws IOException, InterruptedException {
        try (Subscribers all = Subscribers.stalled(server.port(), shared(streams, "latest"))) {
            all.start();
            QuietStreams.await("the subscriptions don't park", () -> {
                if (IdleStreams.idle(server) < streams) {
                    throw new IOException("a tail or a subscription has woken a stream");
                }
                return server.metric("tidemark_subscribers_parked") >= streams;
            });
        }
    }

    private double live(Tidemark server, int streams, List<Subscribers.Talk> talks)
            throws IOException, InterruptedException {
        List<byte[]> appends = appends(streams, LIVE_EVENTS);
        long events = (long) streams * LIVE_EVENTS;
        awaitSubscribers(server, 0);
        try (Subscribers all = Subscribers.stalled(server.port(), talks)) {
            all.start();
            awaitSubscribers(server, streams);
            return rate(events, PASSES, () -> {}, () -> {
                long each = (all.total() + events) / talks.size();
                send(server, appends);
                all.awaitEach(each);
            });
        }
    }

    private static void awaitSubscribers(Tidemark server, int count) throws IOException, InterruptedException {
        QuietStreams.await(
                "there aren't " + count + " subscribers", () -> server.metric("tidemark_subscribers") == count);
    }

    private static double history(Tidemark server, long events, List<Subscribers.Talk> talks)
            throws IOException, InterruptedException {
        return rate(events, IDLE_PASSES, () -> {}, () -> {
            try (Subscribers all = Subscribers.stalled(server.port(), talks)) {
                all.start();
                all.awaitEach(events / talks.size());
            }
        });
    }

    private static double heldMiB(Tidemark server, int streams) throws IOException, InterruptedException {
        QuietStreams.await("the folds don't end", () -> server.metric(FoldLag.METRIC) == 0);
        awaitSubscribers(server, 0);
        long before = server.heapBytes();
        Subscribers stalled = Subscribers.stalled(server.port(), shared(streams, "earliest"));
        try (stalled) {
            Thread.sleep(3_000);
            return (server.heapBytes() - before + server.metric("tidemark_subscribers_waiting_bytes")) / (1 << 20);
        }
    }
}
