package dev.tidemark.loadtest.compare.report;

/** Whose figure it is: a system, and with Redis what drove it. */
public enum Side {
    TIDEMARK("Tidemark"),
    TIDEMARK_BATCHED("Tidemark, batch=true"),
    OLDER("older Tidemark"),
    OLDER_AGAIN("control: older Tidemark again"),
    REDIS_BENCHMARK("Redis, redis-benchmark"),
    REDIS_DRIVER("Redis, our driver"),
    NATS_CLIENT("NATS JetStream, jnats"),
    NATS_ONE_CLIENT("NATS JetStream, jnats, one thread"),
    NATS_DRIVER("NATS JetStream, our driver"),
    DURABLE_STREAMS("Durable Streams (Node)"),
    KAFKA("Kafka"),
    KAFKA_ZSTD("Kafka, zstd"),
    DISK("limit: a bare loop of forced writes");

    private final String title;

    Side(String title) {
        this.title = title;
    }

    public String title() {
        return title;
    }
}
