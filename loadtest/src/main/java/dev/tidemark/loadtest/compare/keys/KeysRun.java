package dev.tidemark.loadtest.compare.keys;

import dev.tidemark.loadtest.Events;
import dev.tidemark.loadtest.Http;
import dev.tidemark.loadtest.compare.measure.CompareOptions;
import dev.tidemark.loadtest.compare.measure.InTurns;
import dev.tidemark.loadtest.compare.report.Table;
import dev.tidemark.loadtest.compare.report.Unit;
import dev.tidemark.loadtest.compare.systems.NatsClient;
import dev.tidemark.loadtest.system.NatsServer;
import dev.tidemark.loadtest.system.Tidemark;
import io.nats.client.Connection;
import io.nats.client.JetStream;
import io.nats.client.Nats;
import io.nats.client.PublishOptions;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** Measures a relay, which sends one batch at a time, with a key for each event. */
public final class KeysRun {
    private static final String STREAM = "rows";
    private static final String PATH = "/v1/streams/" + STREAM;
    private static final int BATCH = 500;
    private static final int BATCHES_A_TURN = 600;
    private static final int STEADY_KEYS_A_SECOND = 3_000;

    private enum Turn {
        KEYED,
        PLAIN,
        NATS,
        KEYED_AGAIN
    }

    private final CompareOptions options;
    private final Events events;
    private long natsKeys;

    public KeysRun(CompareOptions options) throws IOException {
        this.options = options;
        events = options.payload();
    }

    private byte[] keyedBatch(int batch) {
        String lines = IntStream.range(batch * BATCH, (batch + 1) * BATCH)
                .mapToObj(n -> "{\"idempotency_key\":\"row-" + n + "\",\"data\":" + events.at(n) + "}")
                .collect(Collectors.joining("\n"));
        return Http.request("POST", PATH + "/events", "application/vnd.tidemark.events+ndjson", Events.bytes(lines));
    }

    private byte[] plainBatch(int batch) {
        String lines = IntStream.range(batch * BATCH, (batch + 1) * BATCH)
                .mapToObj(events::at)
                .collect(Collectors.joining("\n"));
        return Http.request("POST", PATH + "/events", "application/x-ndjson", Events.bytes(lines));
    }

    /** Gives the rates beside plain batches and NATS. */
    public String rates(String head) throws IOException, InterruptedException {
        List<byte[]> keyed =
                IntStream.range(0, BATCHES_A_TURN).mapToObj(this::keyedBatch).toList();
        List<byte[]> plain =
                IntStream.range(0, BATCHES_A_TURN).mapToObj(this::plainBatch).toList();
        String missing = NatsServer.missing(true);
        List<Turn> all = new ArrayList<>(List.of(Turn.values()));
        all.removeIf(turn -> turn == Turn.NATS && !missing.isEmpty());
        try (Tidemark server = Tidemark.start(options.server())) {
            for (int warmUp = 0; warmUp < 5; warmUp++) {
                double unused = rate(server, keyed) + rate(server, plain);
            }
            InTurns<Turn, Double> turns = InTurns.measure(
                    options.rounds(),
                    all,
                    turn -> turn == Turn.NATS ? rateOfNats() : rate(server, turn == Turn.PLAIN ? plain : keyed));
            Table table = new Table("batches of 500", "events/s", "rate of keyed batches, as a multiple");
            for (Turn turn : all) {
                table.row(
                        switch (turn) {
                            case KEYED -> "keyed";
                            case PLAIN -> "plain";
                            case NATS -> "NATS";
                            case KEYED_AGAIN -> "keyed again (control)";
                        },
                        Unit.EVENTS.number(turns.median(turn, rate -> rate)),
                        turn == Turn.KEYED
                                ? ""
                                : turns.ratios(Turn.KEYED, turn, rate -> rate).shown());
            }
            return head + "\nFigures are medians of turns, with the lowest and highest ratio in brackets.\n\n" + table
                    + (missing.isEmpty() ? "\nNATS is " + NatsServer.version() : "\nLeft out: " + missing) + ".\n";
        }
    }

    /** Each turn has a new stream, so all keys are new. */
    private static double rate(Tidemark server, List<byte[]> requests) throws IOException, InterruptedException {
        server.putStream(STREAM, "{}");
        try (Http http = server.connect()) {
            long began = System.nanoTime();
            for (byte[] request : requests) {
                Http.Answer unused = http.expect(201, request);
            }
            double rate = 1e9 * BATCH * requests.size() / (System.nanoTime() - began);
            Http.Answer unused = http.expect(204, Http.request("DELETE", PATH, "", new byte[0]));
            server.awaitRest();
            return rate;
        }
    }

    private double rateOfNats() throws IOException, InterruptedException {
        try (NatsServer server = NatsServer.start(options.data(), true)) {
            new NatsClient(server.port(), STREAM, options.times(), events).createStream();
            Connection connection = Nats.connect("nats://127.0.0.1:" + server.port());
            try {
                JetStream stream = connection.jetStream();
                publishBatch(stream);
                long began = System.nanoTime();
                long before = natsKeys;
                while (System.nanoTime() - began
                        < TimeUnit.SECONDS.toNanos(options.times().seconds())) {
                    publishBatch(stream);
                }
                return 1e9 * (natsKeys - before) / (System.nanoTime() - began);
            } finally {
                connection.close();
            }
        }
    }

    private void publishBatch(JetStream stream) {
        CompletableFuture<?>[] acks = new CompletableFuture<?>[BATCH];
        for (int i = 0; i < BATCH; i++, natsKeys++) {
            PublishOptions id =
                    PublishOptions.builder().messageId("row-" + natsKeys).build();
            acks[i] = stream.publishAsync(STREAM, Events.bytes(events.at(natsKeys)), id);
        }
        CompletableFuture.allOf(acks).join();
    }

    /** Sends new keys at a steady rate to a server with 1 GiB of heap, and then repeats old ones after a kill. Fails at any refusal. */
    public String steady(String head) throws IOException, InterruptedException {
        Tidemark.Start start = options.server().withJvm("-Xmx1g");
        int batches = options.times().seconds() * STEADY_KEYS_A_SECOND / BATCH;
        // The keys of the last 14 minutes must outlast the restart.
        int known = Math.min(batches, 14 * 60 * STEADY_KEYS_A_SECOND / BATCH);
        Tidemark server = Tidemark.start(start);
        try {
            server.putStream(STREAM, "{}");
            long slowestNs = 0;
            try (Http http = server.connect()) {
                long began = System.nanoTime();
                for (int batch = 0; batch < batches; batch++) {
                    byte[] request = keyedBatch(batch);
                    TimeUnit.NANOSECONDS.sleep(
                            began + batch * 1_000_000_000L * BATCH / STEADY_KEYS_A_SECOND - System.nanoTime());
                    long sent = System.nanoTime();
                    Http.Answer unused = http.expect(201, request);
                    slowestNs = Math.max(slowestNs, System.nanoTime() - sent);
                }
            }
            long keys = (long) BATCH * Math.min(batches, 15 * 60 * STEADY_KEYS_A_SECOND / BATCH);
            double keyBytes = server.metric("tidemark_memory_bytes");
            long heapBytes = server.heapBytes();
            server = server.restartAfterKill(start);
            long asked = System.nanoTime();
            try (Http http = server.connect()) {
                byte[] oldest = keyedBatch(batches - known);
                // The server asks for a retry while it loads the keys.
                while (http.send(keyedBatch(batches - 1)).status() == 503) {
                    TimeUnit.MILLISECONDS.sleep(100);
                }
                Http.Answer unused = http.expect(200, oldest);
            }
            return head
                    + String.format(
                            Locale.ROOT,
                            """

                            %,d new keys a second for %,d s got no refusal. The slowest batch took %.0f ms.

                            The server then knew %,d keys, with %.1f B of `memory.max` for each, and had %,d MiB of live objects.

                            After a kill, it recognized the oldest batch that was tried within %.1f s.
                            """,
                            STEADY_KEYS_A_SECOND,
                            options.times().seconds(),
                            slowestNs / 1e6,
                            keys,
                            keyBytes / keys,
                            heapBytes >> 20,
                            (System.nanoTime() - asked) / 1e9);
        } finally {
            server.close();
        }
    }
}
