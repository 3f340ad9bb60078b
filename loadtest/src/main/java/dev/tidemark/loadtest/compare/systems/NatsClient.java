package dev.tidemark.loadtest.compare.systems;

import dev.tidemark.loadtest.Events;
import dev.tidemark.loadtest.Ring;
import dev.tidemark.loadtest.Throughput;
import dev.tidemark.loadtest.compare.measure.Tally;
import dev.tidemark.loadtest.compare.measure.Times;
import io.nats.client.Connection;
import io.nats.client.JetStream;
import io.nats.client.JetStreamApiException;
import io.nats.client.Nats;
import io.nats.client.Options;
import io.nats.client.api.PublishAck;
import io.nats.client.api.StorageType;
import io.nats.client.api.StreamConfiguration;
import io.nats.client.api.StreamInfo;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicReference;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** NATS's own Java client at work on one stream, whose only subject has its name. */
public final class NatsClient {

    private static final Pattern JAR = Pattern.compile("jnats-([0-9.]+)\\.jar");

    private final String url;
    private final String stream;
    private final Times times;
    private final Ring<byte[]> events;

    public NatsClient(int port, String stream, Times times, Events events) {
        this.events = events.batches(1).map(one -> Events.bytes(one.get(0)));
        this.url = "nats://127.0.0.1:" + port;
        this.stream = stream;
        this.times = times;
    }

    static String version() {
        Matcher matcher = JAR.matcher(System.getProperty("java.class.path", ""));
        return matcher.find() ? matcher.group(1) : "of unknown version";
    }

    public void createStream() throws IOException, InterruptedException {
        createStream(stream);
    }

    /** @param subjects may have wildcards */
    public void createStream(String subjects) throws IOException, InterruptedException {
        StreamConfiguration configuration = StreamConfiguration.builder()
                .name(stream)
                .subjects(subjects)
                .storageType(StorageType.File)
                .build();
        Connection connection = Nats.connect(url);
        try {
            StreamInfo unused = connection.jetStreamManagement().addStream(configuration);
        } catch (JetStreamApiException e) {
            throw new IOException("the stream wasn't made", e);
        } finally {
            connection.close();
        }
    }

    /** Something done for each of several publishers, each on a thread of its own. */
    private interface Publisher {
        void publish(JetStream stream, Tally tally) throws IOException, InterruptedException;
    }

    private double run(int publishers, int connections, Publisher publisher) throws IOException, InterruptedException {
        List<Connection> open = new ArrayList<>();
        try {
            List<JetStream> streams = new ArrayList<>();
            for (int i = 0; i < connections; i++) {
                open.add(Nats.connect(new Options.Builder().server(url).build()));
            }
            for (int i = 0; i < publishers; i++) {
                streams.add(open.get(i % connections).jetStream());
            }
            Tally tally = new Tally(times);
            Throughput.onThreads(streams, each -> publisher.publish(each, tally));
            return tally.rate().perSecond();
        } finally {
            for (Connection connection : open) {
                connection.close();
            }
        }
    }

    /** Events a second, each published when the one before it is acknowledged to its thread. */
    double publish(int threads, int connections) throws IOException, InterruptedException {
        return run(threads, connections, (jetStream, tally) -> {
            while (!tally.isOver()) {
                try {
                    PublishAck unused = jetStream.publish(stream, events.next());
                } catch (JetStreamApiException e) {
                    throw new IOException("JetStream refused an event", e);
                }
                tally.acknowledged(1);
            }
        });
    }

    /** Events a second, with so many not yet acknowledged on each connection. */
    double publishAsync(int connections, int inFlight) throws IOException, InterruptedException {
        return run(connections, connections, (jetStream, tally) -> {
            Semaphore free = new Semaphore(inFlight);
            AtomicReference<Throwable> failure = new AtomicReference<>();
            while (!tally.isOver() && failure.get() == null) {
                free.acquire();
                CompletableFuture<PublishAck> unused = jetStream
                        .publishAsync(stream, events.next())
                        .whenComplete((ack, error) -> {
                            free.release();
                            if (error == null) {
                                tally.acknowledged(1);
                            } else {
                                failure.set(error);
                            }
                        });
            }
            if (failure.get() != null) {
                throw new IOException("JetStream refused an event", failure.get());
            }
            free.acquire(inFlight);
        });
    }
}
