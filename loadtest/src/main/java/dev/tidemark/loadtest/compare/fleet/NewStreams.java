package dev.tidemark.loadtest.compare.fleet;

import dev.tidemark.loadtest.Events;
import dev.tidemark.loadtest.Http;
import dev.tidemark.loadtest.Ring;
import dev.tidemark.loadtest.Throughput;
import dev.tidemark.loadtest.compare.measure.CompareOptions;
import dev.tidemark.loadtest.compare.measure.InTurns;
import dev.tidemark.loadtest.compare.measure.Tally;
import dev.tidemark.loadtest.compare.measure.Times;
import dev.tidemark.loadtest.compare.report.Table;
import dev.tidemark.loadtest.compare.report.Unit;
import dev.tidemark.loadtest.system.DurableStreamsServer;
import dev.tidemark.loadtest.system.NatsServer;
import dev.tidemark.loadtest.system.Tidemark;
import io.nats.client.Connection;
import io.nats.client.JetStreamApiException;
import io.nats.client.Nats;
import io.nats.client.api.StorageType;
import io.nats.client.api.StreamConfiguration;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;

/** The rate at which systems create streams, each with one event that is forced before the answer. */
final class NewStreams {
    private static final int CONNECTIONS = 64;
    private static final String YOUNG = "Tidemark, shared queue";
    private static final String FOLDERS = "Tidemark, folders";
    private static final Map<String, String> FOLDS_SOON =
            Map.of("TIDEMARK_FOLD_MAX_LAG", "1s", "TIDEMARK_MEMORY_IDLE_AFTER", "1s");

    /** One client of a system. */
    private interface Client extends AutoCloseable {
        void create(long number, byte[] event) throws IOException;

        @Override
        void close() throws IOException;
    }

    private interface Side {
        Client connect() throws IOException, InterruptedException;
    }

    private final CompareOptions options;
    private final Map<String, Side> sides = new LinkedHashMap<>();
    private final List<Tidemark> ours = new ArrayList<>();
    private final List<Runnable> stops = new ArrayList<>();
    private final List<String> leftOut = new ArrayList<>();
    private final AtomicLong numbers = new AtomicLong();
    private final Ring<byte[]> events;

    NewStreams(CompareOptions options) throws IOException {
        this.options = options;
        events = options.payload().batches(1).map(one -> Events.bytes(one.get(0)));
    }

    String run() throws IOException, InterruptedException {
        try {
            addOurs(YOUNG, ManyRun.young(options, FOLDS_SOON));
            addOurs(FOLDERS, options.withFolders().with(FOLDS_SOON));
            for (String side : sides.keySet()) {
                double unused =
                        turn(side, new Times(0, side.equals(YOUNG) ? 3 * options.jitSeconds() : options.jitSeconds()));
            }
            sides.put(YOUNG + " again (control)", Objects.requireNonNull(sides.get(YOUNG)));
            addPeers();
            InTurns<String, Double> turns = InTurns.measure(
                    (options.rounds() + 1) / 2,
                    sides.keySet(),
                    side -> turn(side, new Times(0, options.times().seconds())));
            Table table = new Table("", "streams/s", "the shared queue's rate, in times of this");
            sides.keySet()
                    .forEach(side -> table.row(
                            side,
                            Unit.REQUESTS.number(turns.median(side, rate -> rate)),
                            side.equals(YOUNG)
                                    ? ""
                                    : turns.ratios(YOUNG, side, rate -> rate).shown()));
            return CONNECTIONS
                    + " connections; NATS has an eighth as many. Medians of turns, with the lowest and highest ratio in brackets."
                    + (options.hasOld() ? " The folders are those of the older build." : "")
                    + String.join("", leftOut) + "\n\n" + table;
        } finally {
            stops.forEach(Runnable::run);
        }
    }

    private void addOurs(String side, Tidemark.Start start) throws IOException, InterruptedException {
        Tidemark server = Tidemark.start(start);
        stops.add(server::close);
        ours.add(server);
        sides.put(
                side,
                () -> http(
                        server.connect(),
                        Set.of(201),
                        (number, event) ->
                                Http.request("POST", ManyRun.path(number) + "/events", "application/json", event)));
    }

    private interface Request {
        byte[] of(long number, byte[] event);
    }

    private static Client http(Http http, Set<Integer> made, Request request) {
        return new Client() {
            @Override
            public void create(long number, byte[] event) throws IOException {
                Http.Answer answer = http.send(request.of(number, event));
                if (!made.contains(answer.status())) {
                    throw new IOException("status " + answer.status() + ": " + answer.text());
                }
            }

            @Override
            public void close() throws IOException {
                http.close();
            }
        };
    }

    private boolean has(String peer, String missing) {
        String why = options.peers().contains(peer) ? missing : "not in --peers";
        if (!why.isEmpty()) {
            leftOut.add(" Left out: " + peer + ", " + why + ".");
        }
        return why.isEmpty();
    }

    private void addPeers() throws IOException, InterruptedException {
        if (has("nats", NatsServer.missing(true))) {
            NatsServer nats = NatsServer.start(options.data(), true);
            stops.add(nats::close);
            sides.put(
                    "NATS JetStream " + NatsServer.version(),
                    () -> nats(Nats.connect("nats://127.0.0.1:" + nats.port())));
        }
        Path installed = options.build().resolve("durable-streams");
        if (has("durable-streams", DurableStreamsServer.missing(installed))) {
            DurableStreamsServer node = DurableStreamsServer.start(installed, options.data());
            stops.add(node::close);
            sides.put(
                    "Durable Streams (Node)",
                    () -> http(
                            new Http(node.port()),
                            // Under load it sometimes doesn't find the stream that it has just made. That counts for
                            // it.
                            Set.of(201, 404),
                            (number, event) ->
                                    Http.request("PUT", "/v1/stream/s" + number, "application/json", event)));
        }
    }

    private static Client nats(Connection connection) {
        return new Client() {
            @Override
            public void create(long number, byte[] event) throws IOException {
                String name = "s" + number;
                try {
                    var unused = connection
                            .jetStreamManagement()
                            .addStream(StreamConfiguration.builder()
                                    .name(name)
                                    .subjects(name)
                                    .storageType(StorageType.File)
                                    .build());
                    var unusedAck = connection.jetStream().publish(name, event);
                } catch (JetStreamApiException e) {
                    throw new IOException("the stream wasn't made", e);
                }
            }

            @Override
            public void close() {
                try {
                    connection.close();
                } catch (InterruptedException e) {
                    Thread.currentThread().interrupt();
                }
            }
        };
    }

    /** Streams a second, up to the last answer. The turn ends when our servers have folded what it has brought. */
    private double turn(String side, Times times) throws IOException, InterruptedException {
        List<Client> clients = new ArrayList<>();
        double rate;
        try {
            // The client of NATS gives a request up after two seconds.
            for (int i = 0; i < (side.startsWith("NATS") ? CONNECTIONS / 8 : CONNECTIONS); i++) {
                clients.add(Objects.requireNonNull(sides.get(side)).connect());
            }
            long first = numbers.get();
            long beganNs = System.nanoTime();
            Tally tally = new Tally(times);
            Throughput.onThreads(clients, client -> {
                while (!tally.isOver()) {
                    client.create(numbers.incrementAndGet(), events.next());
                }
            });
            rate = (numbers.get() - first) * 1e9 / (System.nanoTime() - beganNs);
        } finally {
            for (Client client : clients) {
                client.close();
            }
        }
        for (Tidemark server : ours) {
            server.awaitRest();
        }
        return rate;
    }
}
