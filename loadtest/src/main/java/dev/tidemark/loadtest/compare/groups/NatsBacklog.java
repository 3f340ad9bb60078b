package dev.tidemark.loadtest.compare.groups;

import dev.tidemark.loadtest.Events;
import dev.tidemark.loadtest.compare.measure.CompareOptions;
import dev.tidemark.loadtest.compare.systems.NatsClient;
import dev.tidemark.loadtest.system.NatsServer;
import io.nats.client.Connection;
import io.nats.client.JetStream;
import io.nats.client.JetStreamApiException;
import io.nats.client.JetStreamSubscription;
import io.nats.client.Message;
import io.nats.client.Nats;
import io.nats.client.PullSubscribeOptions;
import io.nats.client.api.AckPolicy;
import io.nats.client.api.ConsumerConfiguration;
import io.nats.client.api.ConsumerInfo;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeoutException;
import java.util.stream.IntStream;

/** A stream of NATS JetStream with events that wait for pull consumers, which use NATS's own Java client. */
final class NatsBacklog implements AutoCloseable {
    private static final String STREAM = "backlog";
    private static final Duration PATIENCE = Duration.ofSeconds(15);

    private final NatsServer server;

    /** Fills the stream without forces, which would take minutes, and then starts NATS again as it is measured. */
    NatsBacklog(CompareOptions options, int events, boolean forced) throws IOException, InterruptedException {
        try (NatsServer filling = NatsServer.start(options.data(), false)) {
            new NatsClient(filling.port(), STREAM, options.times(), options.payload()).createStream();
            fill(connect(filling), options.payload(), events);
            server = filling.restart(forced);
        }
    }

    private static Connection connect(NatsServer to) throws IOException, InterruptedException {
        return Nats.connect("nats://127.0.0.1:" + to.port());
    }

    private static void fill(Connection connection, Events payload, int events)
            throws IOException, InterruptedException {
        try {
            JetStream stream = connection.jetStream();
            for (int from = 0; from < events; from += Events.BATCH_MAX) {
                CompletableFuture.allOf(IntStream.range(from, from + Events.BATCH_MAX)
                                .mapToObj(n -> stream.publishAsync(STREAM, Events.bytes(payload.at(n))))
                                .toArray(CompletableFuture<?>[]::new))
                        .join();
            }
        } finally {
            connection.close();
        }
    }

    /** Makes a durable consumer at the earliest event. */
    Consumer.Group create(String group, int batch) throws IOException, InterruptedException {
        ConsumerConfiguration durable = ConsumerConfiguration.builder()
                .durable(group)
                .ackPolicy(AckPolicy.Explicit)
                .maxAckPending(100_000)
                .build();
        Connection connection = connect(server);
        try {
            ConsumerInfo unused = connection.jetStreamManagement().addOrUpdateConsumer(STREAM, durable);
        } catch (JetStreamApiException e) {
            throw new IOException("the consumer wasn't made", e);
        } finally {
            connection.close();
        }
        return name -> pulling(connect(server), group, batch);
    }

    private static Consumer pulling(Connection connection, String group, int batch) throws IOException {
        try {
            return new Pulling(
                    connection,
                    connection.jetStream().subscribe(null, PullSubscribeOptions.bind(STREAM, group)),
                    batch);
        } catch (JetStreamApiException e) {
            throw new IOException("the consumer can't be joined", e);
        }
    }

    /** Acknowledges each message, and waits for the answer to the last one of a batch. */
    private record Pulling(Connection connection, JetStreamSubscription pull, int batch) implements Consumer {
        @Override
        public int next() throws IOException, InterruptedException {
            List<Message> messages = pull.fetch(batch, PATIENCE);
            if (!messages.isEmpty()) {
                messages.subList(0, messages.size() - 1).forEach(Message::ack);
                try {
                    messages.get(messages.size() - 1).ackSync(PATIENCE);
                } catch (TimeoutException e) {
                    throw new IOException("JetStream didn't answer an acknowledgement", e);
                }
            }
            return messages.size();
        }

        @Override
        public void finish() throws InterruptedException {
            connection.close();
        }
    }

    @Override
    public void close() {
        server.close();
    }
}
