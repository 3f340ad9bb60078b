package dev.tidemark.loadtest.compare.streams;

import dev.tidemark.loadtest.Events;
import dev.tidemark.loadtest.Throughput;
import dev.tidemark.loadtest.compare.measure.CompareOptions;
import dev.tidemark.loadtest.compare.measure.Tally;
import dev.tidemark.loadtest.compare.measure.Times;
import dev.tidemark.loadtest.compare.measure.Watch;
import dev.tidemark.loadtest.compare.report.Unit;
import dev.tidemark.loadtest.system.KafkaServer;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.Producer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.RetriableException;
import org.apache.kafka.common.serialization.ByteArraySerializer;

/**
 * Kafka with a key for each stream, at its best. It tries several numbers of partitions, each with a producer for every writer, and with
 * one that all writers share. The shared one joins their batches, and so saves fsyncs.
 */
record KeyedKafka(CompareOptions options, StreamLoad load, boolean forced) {
    private static final int BATCH_BYTES_MAX = 256 << 10;

    /** So long that only the flush ends a batch. */
    private static final int LINGER_MS = 10_000;

    static Path classPath(CompareOptions options) {
        return options.build().resolve("kafka-classpath.txt");
    }

    Watch.Result best() throws IOException, InterruptedException {
        List<Integer> counts = options.busy().partitions().stream()
                .map(count -> Math.min(count, load.streams()))
                .distinct()
                .toList();
        List<Watch.Result> results = new ArrayList<>();
        try (KafkaServer server = KafkaServer.start(classPath(options), options.data(), forced)) {
            for (int partitions : counts) {
                String topic = createTopic(server, partitions);
                for (int producers : List.of(1, load.connections())) {
                    Times times = results.isEmpty()
                            ? new Times(options.jitSeconds(), options.times().seconds())
                            : options.times();
                    String way = server.version() + "; partitions: " + partitions + ", producers: " + producers;
                    Watch.Result result = turn(server, topic, producers, times).with(way);
                    System.out.println("        Kafka " + way + ": " + Unit.EVENTS.shown(result.perSecond()));
                    results.add(result);
                }
            }
        } catch (KafkaException | ExecutionException e) {
            throw new IOException("Kafka failed: " + e, e);
        }
        return results.stream()
                .max(Comparator.comparingDouble(Watch.Result::perSecond))
                .orElseThrow();
    }

    private static String createTopic(KafkaServer server, int partitions)
            throws ExecutionException, InterruptedException {
        NewTopic topic = new NewTopic("partitions-" + partitions, partitions, (short) 1);
        try (Admin admin = Admin.create(Map.of("bootstrap.servers", "127.0.0.1:" + server.port()))) {
            Object unused = admin.createTopics(List.of(topic)).all().get();
            awaitLeaders(admin, topic);
        }
        return topic.name();
    }

    /** If a partition refuses a producer's first batch and takes its second, the first is out of order for good. */
    private static void awaitLeaders(Admin admin, NewTopic topic) throws ExecutionException, InterruptedException {
        Map<TopicPartition, OffsetSpec> ends = new HashMap<>();
        for (int i = 0; i < topic.numPartitions(); i++) {
            ends.put(new TopicPartition(topic.name(), i), OffsetSpec.latest());
        }
        for (int triesLeft = 100; ; triesLeft--) {
            try {
                Object unused = admin.listOffsets(ends).all().get();
                return;
            } catch (ExecutionException e) {
                if (triesLeft == 0 || !(e.getCause() instanceof RetriableException)) {
                    throw e;
                }
                Thread.sleep(100);
            }
        }
    }

    private Watch.Result turn(KafkaServer server, String topic, int count, Times times)
            throws IOException, InterruptedException {
        boolean shared = count < load.connections();
        Map<String, Object> settings = Map.of(
                "bootstrap.servers",
                "127.0.0.1:" + server.port(),
                "acks",
                "all",
                "batch.size",
                BATCH_BYTES_MAX,
                "linger.ms",
                shared ? 0 : LINGER_MS);
        List<Producer<byte[], byte[]>> producers = new ArrayList<>();
        try {
            for (int i = 0; i < count; i++) {
                producers.add(new KafkaProducer<>(settings, new ByteArraySerializer(), new ByteArraySerializer()));
                var unused = producers.get(i).partitionsFor(topic);
            }
            return write(producers, shared, topic, new Watch(server.pid()), times);
        } finally {
            producers.forEach(producer -> producer.close(Duration.ZERO));
        }
    }

    private Watch.Result write(
            List<Producer<byte[], byte[]>> producers, boolean shared, String topic, Watch watch, Times times)
            throws IOException, InterruptedException {
        List<byte[]> keys = IntStream.range(0, load.streams())
                .mapToObj(stream -> Events.bytes(StreamRequests.name(stream)))
                .toList();
        var batches = load.events()
                .batches(load.batch())
                .map(batch -> batch.stream().map(Events::bytes).toList());
        AtomicLong next = new AtomicLong();
        Tally time = new Tally(times);
        Throughput.Task<Integer> writer = number -> {
            Producer<byte[], byte[]> producer = producers.get(number % producers.size());
            while (!time.isOver()) {
                byte[] key = keys.get((int) (next.getAndIncrement() % keys.size()));
                List<Future<RecordMetadata>> sent = batches.next().stream()
                        .map(event -> producer.send(new ProducerRecord<>(topic, key, event)))
                        .toList();
                if (!shared) {
                    producer.flush();
                }
                await(sent);
                watch.count(sent.size());
            }
        };
        return watch.during(
                times.warmUpSeconds(),
                () -> Throughput.onThreads(
                        IntStream.range(0, load.connections()).boxed().toList(), writer));
    }

    private static void await(List<Future<RecordMetadata>> sent) throws IOException, InterruptedException {
        try {
            for (Future<RecordMetadata> each : sent) {
                RecordMetadata unused = each.get();
            }
        } catch (ExecutionException e) {
            throw new IOException("Kafka refused an event: " + e.getCause(), e);
        }
    }
}
