package dev.tidemark.loadtest.compare.aged;

import dev.tidemark.loadtest.Events;
import dev.tidemark.loadtest.compare.measure.CompareOptions;
import dev.tidemark.loadtest.compare.measure.Times;
import dev.tidemark.loadtest.compare.systems.NatsClient;
import dev.tidemark.loadtest.system.Disk;
import dev.tidemark.loadtest.system.NatsServer;
import dev.tidemark.loadtest.system.ProcessFigures;
import dev.tidemark.loadtest.system.ServerProcess;
import io.nats.client.Connection;
import io.nats.client.JetStream;
import io.nats.client.JetStreamApiException;
import io.nats.client.JetStreamManagement;
import io.nats.client.Nats;
import io.nats.client.api.PublishAck;
import io.nats.client.api.StreamInfoOptions;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;

/** An aged fleet in NATS JetStream with its defaults: one stream, with a subject for each device. NATS gives all events today's time. */
final class AgedNats implements AgedStore {
    private static final String STREAM = "fleet";
    private static final String SUBJECTS = STREAM + ".";
    private static final long SETTLE_MS = 500;

    private final AgedFleet fleet;
    private final Times times;
    private final Path data;

    /** Number of events of each device. */
    private int count;

    private interface Session<T> {
        T run(NatsServer server, Connection connection) throws IOException, InterruptedException, JetStreamApiException;
    }

    AgedNats(AgedFleet fleet, CompareOptions options) throws IOException {
        this.fleet = fleet;
        times = options.times();
        data = ServerProcess.newDirectory(options.data(), "nats");
        count = fleet.eventsEach();
    }

    private <T> T withServer(Session<T> session) throws IOException, InterruptedException {
        NatsServer server = NatsServer.startIn(data, false);
        try {
            Connection connection = Nats.connect("nats://127.0.0.1:" + server.port());
            try {
                return session.run(server, connection);
            } finally {
                connection.close();
            }
        } catch (JetStreamApiException e) {
            throw new IOException("NATS refused a request: " + e.getMessage(), e);
        } finally {
            server.stop();
        }
    }

    @Override
    public Footprint fill() throws IOException, InterruptedException {
        long reportedBytes = withServer((server, connection) -> {
            new NatsClient(server.port(), STREAM, times, fleet.payload()).createStream(SUBJECTS + "*");
            publishHistory(connection.jetStream());
            return connection
                    .jetStreamManagement()
                    .getStreamInfo(STREAM)
                    .getStreamState()
                    .getByteCount();
        });
        Path store = data.resolve("jetstream");
        int files = Disk.inodes(store).size();
        return new Footprint(NONE, files, (double) Disk.usedBytes(store), (double) reportedBytes, NONE, files);
    }

    /** The devices take turns, as they would over time. */
    private void publishHistory(JetStream stream) throws IOException, InterruptedException {
        for (int index = 0; index < fleet.eventsEach(); index += AgedFleet.EVENTS_A_DAY) {
            List<CompletableFuture<PublishAck>> sent = new ArrayList<>();
            for (int hour = 0; hour < AgedFleet.EVENTS_A_DAY; hour++) {
                for (int device = 0; device < fleet.devices(); device++) {
                    sent.add(stream.publishAsync(subject(device), event(device, index + hour)));
                }
            }
            for (CompletableFuture<PublishAck> ack : sent) {
                try {
                    PublishAck unused = ack.get();
                } catch (ExecutionException e) {
                    throw new IOException("JetStream refused an event", e);
                }
            }
        }
    }

    @Override
    public Costs turn(boolean check) throws IOException, InterruptedException {
        return withServer((server, connection) -> {
            JetStreamManagement management = connection.jetStreamManagement();
            double started = cpuAtRest(server);
            for (int device = 0; device < fleet.devices(); device++) {
                byte[] last = management.getLastMessage(STREAM, subject(device)).getData();
                if (!Arrays.equals(last, event(device, count - 1))) {
                    throw new IOException("NATS has another last event for " + subject(device));
                }
            }
            double read = cpuAtRest(server);
            JetStream stream = connection.jetStream();
            for (int device = 0; device < fleet.devices(); device++) {
                PublishAck unused = stream.publish(subject(device), event(device, count));
            }
            count++;
            double appended = cpuAtRest(server);
            if (check) {
                check(management);
            }
            return new Costs(started, read - started, appended - read, NONE, NONE);
        });
    }

    private void check(JetStreamManagement management) throws IOException, JetStreamApiException {
        Map<String, Long> counts = management
                .getStreamInfo(STREAM, StreamInfoOptions.allSubjects())
                .getStreamState()
                .getSubjectMap();
        for (int device = 0; device < fleet.devices(); device++) {
            long found = counts.getOrDefault(subject(device), 0L);
            if (found != count) {
                throw new IOException("NATS has " + found + " events of " + subject(device) + " instead of " + count);
            }
        }
    }

    private static double cpuAtRest(NatsServer server) throws IOException, InterruptedException {
        Thread.sleep(SETTLE_MS);
        return ProcessFigures.threadSeconds(server.pid());
    }

    private static String subject(int device) {
        return SUBJECTS + AgedFleet.device(device);
    }

    private byte[] event(int device, int index) {
        return Events.bytes(fleet.event(device, index));
    }
}
