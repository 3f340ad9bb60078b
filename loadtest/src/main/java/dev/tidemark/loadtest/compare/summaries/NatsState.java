package dev.tidemark.loadtest.compare.summaries;

import dev.tidemark.loadtest.Events;
import dev.tidemark.loadtest.compare.measure.CompareOptions;
import dev.tidemark.loadtest.compare.systems.NatsClient;
import dev.tidemark.loadtest.system.NatsServer;
import io.nats.client.Connection;
import io.nats.client.JetStream;
import io.nats.client.JetStreamApiException;
import io.nats.client.JetStreamSubscription;
import io.nats.client.Nats;
import io.nats.client.PushSubscribeOptions;
import io.nats.client.api.AckPolicy;
import io.nats.client.api.ConsumerConfiguration;
import io.nats.client.api.DeliverPolicy;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;

/** The keyed flights in NATS JetStream, with a subject for each key. */
final class NatsState implements AutoCloseable {
    private static final String STREAM = "state";
    private static final Duration PATIENCE = Duration.ofSeconds(60);

    private final NatsServer server;
    private final Connection connection;

    NatsState(CompareOptions options, KeyedFlights same) throws IOException, InterruptedException {
        server = NatsServer.start(options.data(), false);
        new NatsClient(server.port(), STREAM, options.times(), same.flights()).createStream(STREAM + ".*");
        connection = Nats.connect("nats://127.0.0.1:" + server.port());
        JetStream stream = connection.jetStream();
        for (int from = 0; from < same.count(); from += Events.BATCH_MAX) {
            CompletableFuture.allOf(IntStream.range(from, Math.min(same.count(), from + Events.BATCH_MAX))
                            .mapToObj(n -> stream.publishAsync(
                                    STREAM + "." + KeyedFlights.keyAt(n),
                                    Events.bytes(KeyedFlights.at(same.flights(), n))))
                            .toArray(CompletableFuture<?>[]::new))
                    .join();
        }
    }

    /** Milliseconds until a new consumer has the last message of each subject. */
    double readMs(long keys) throws IOException, InterruptedException {
        PushSubscribeOptions lastOfEach = ConsumerConfiguration.builder()
                .deliverPolicy(DeliverPolicy.LastPerSubject)
                .ackPolicy(AckPolicy.None)
                .buildPushSubscribeOptions();
        long began = System.nanoTime();
        try {
            JetStreamSubscription state = connection.jetStream().subscribe(STREAM + ".*", lastOfEach);
            for (long got = 0; got < keys; got++) {
                if (state.nextMessage(PATIENCE) == null) {
                    throw new IOException("NATS gave " + got + " messages instead of " + keys);
                }
            }
            double ms = (System.nanoTime() - began) / 1e6;
            state.unsubscribe();
            return ms;
        } catch (JetStreamApiException e) {
            throw new IOException("the consumer wasn't made", e);
        }
    }

    @Override
    public void close() {
        try (server) {
            connection.close();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
