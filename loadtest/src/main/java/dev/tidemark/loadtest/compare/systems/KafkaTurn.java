package dev.tidemark.loadtest.compare.systems;

import dev.tidemark.loadtest.Events;
import dev.tidemark.loadtest.Ring;
import dev.tidemark.loadtest.Throughput;
import dev.tidemark.loadtest.compare.measure.CompareOptions;
import dev.tidemark.loadtest.compare.measure.Job;
import dev.tidemark.loadtest.compare.measure.Meter;
import dev.tidemark.loadtest.compare.measure.Tally;
import dev.tidemark.loadtest.compare.measure.Times;
import dev.tidemark.loadtest.compare.report.Figures;
import dev.tidemark.loadtest.compare.report.Side;
import dev.tidemark.loadtest.system.KafkaServer;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.Producer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.PartitionInfo;
import org.apache.kafka.common.serialization.ByteArraySerializer;

/**
 * Kafka, one node, one partition, loaded by its own Java producer, without compression and with zstd. The producer compresses, on the
 * same cores. Each producer flushes after every batch, so Kafka gets the same batches as the other systems.
 */
final class KafkaTurn implements Turn {
    static final Set<Job> JOBS = EnumSet.of(Job.APPEND_BATCHES);

    private static final List<Side> SIDES = List.of(Side.KAFKA, Side.KAFKA_ZSTD);

    /** Both are so large that only the flush ends a batch. */
    private static final int BATCH_BYTES_MAX = 256 << 10;

    private static final int LINGER_MS = 10_000;

    /** As fast as Tidemark's own level; Kafka's default of 3 costs the producer more. */
    private static final int ZSTD_LEVEL = 1;

    private final KafkaServer server;
    private final String fsync;
    private final CompareOptions options;
    private boolean compiled;

    KafkaTurn(KafkaServer server, String fsync, CompareOptions options) {
        this.server = server;
        this.fsync = fsync;
        this.options = options;
    }

    @Override
    public String version() {
        return server.version();
    }

    @Override
    public String durability() {
        return fsync.isEmpty() ? "page cache (the default)" : "fsync (log.flush.interval.messages=1)";
    }

    @Override
    public void run(Job job, Figures figures) throws IOException, InterruptedException {
        Meter meter = new Meter(List.of(server.pid()), server.logs(), () -> {});
        String method = job.connections() + " producers, acks=all, a flush after each batch, 1 partition";
        for (Side side : SIDES) {
            List<Producer<byte[], byte[]>> producers = new ArrayList<>();
            try {
                while (producers.size() < job.connections()) {
                    producers.add(producer(side));
                }
                if (!compiled) {
                    Meter.Rate unused =
                            load(producers, side, options.payload(), job).run(new Times(0, options.jitSeconds()));
                }
                for (Events events : options.payloads()) {
                    meter.measure(
                            figures,
                            job.key(side, fsync, events),
                            method,
                            options.times(),
                            load(producers, side, events, job));
                }
            } catch (KafkaException e) {
                throw new IOException("Kafka's producer failed: " + e, e);
            } finally {
                producers.forEach(producer -> producer.close(Duration.ZERO));
            }
        }
        compiled = true;
    }

    private Producer<byte[], byte[]> producer(Side side) {
        Map<String, Object> settings = Map.of(
                "bootstrap.servers",
                "127.0.0.1:" + server.port(),
                "acks",
                "all",
                "batch.size",
                BATCH_BYTES_MAX,
                "linger.ms",
                LINGER_MS,
                "compression.type",
                side == Side.KAFKA_ZSTD ? "zstd" : "none",
                "compression.zstd.level",
                ZSTD_LEVEL);
        Producer<byte[], byte[]> producer =
                new KafkaProducer<>(settings, new ByteArraySerializer(), new ByteArraySerializer());
        List<PartitionInfo> unused = producer.partitionsFor(side.name());
        return producer;
    }

    private static Meter.Load load(List<Producer<byte[], byte[]>> producers, Side side, Events events, Job job) {
        Ring<List<ProducerRecord<byte[], byte[]>>> batches = events.batches(job.batch())
                .map(batch -> batch.stream()
                        .map(event -> new ProducerRecord<byte[], byte[]>(side.name(), 0, null, Events.bytes(event)))
                        .toList());
        return times -> {
            Tally tally = new Tally(times);
            Throughput.onThreads(producers, producer -> {
                while (!tally.isOver()) {
                    send(producer, batches.next());
                    tally.acknowledged(job.batch());
                }
            });
            return tally.rate();
        };
    }

    private static void send(Producer<byte[], byte[]> producer, List<ProducerRecord<byte[], byte[]>> batch)
            throws IOException, InterruptedException {
        List<Future<RecordMetadata>> sent = new ArrayList<>(batch.size());
        for (ProducerRecord<byte[], byte[]> event : batch) {
            sent.add(producer.send(event));
        }
        producer.flush();
        try {
            // A batch is stored or refused as a whole.
            RecordMetadata unused = sent.get(sent.size() - 1).get();
        } catch (ExecutionException e) {
            throw new IOException("Kafka refused a batch: " + e.getCause(), e);
        }
    }

    @Override
    public String logEnd() throws IOException {
        return server.logEnd();
    }

    @Override
    public void close() {
        server.close();
    }
}
