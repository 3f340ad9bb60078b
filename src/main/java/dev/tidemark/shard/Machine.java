package dev.tidemark.shard;

import dev.tidemark.archive.Archive;
import dev.tidemark.archive.data.Disk;
import dev.tidemark.event.Limits;
import dev.tidemark.keeper.memory.MemoryPool;
import dev.tidemark.livelog.LiveLog;
import dev.tidemark.livelog.redis.PrefixOwner;
import dev.tidemark.livelog.redis.RedisSettings;
import dev.tidemark.read.ReadLimits;
import dev.tidemark.runtime.Clock;
import dev.tidemark.tier.ObjectStore;
import dev.tidemark.tier.StoreUrl;
import io.vertx.core.Vertx;
import java.nio.file.Path;
import java.util.Random;

/**
 * A shard's environment: threads, clock, randomness, disk, Redis and object store. Servers and nodes use a {@link
 * RealMachine}. The simulation runs the same shard on a simulated one. So a shard must start no thread, and take time
 * and random numbers only from here. Any thread.
 */
public interface Machine {
    /** Event loops, workers and timers. */
    Vertx vertx();

    Clock clock();

    /** The memory for events and for clients, of all shards of the process together. */
    MemoryPool memory();

    Random random();

    /** A number that changes whenever the operating system starts; 0 if it is unknown. */
    long bootId();

    long heapBytes();

    int cores();

    /** Maximum number of unchanged streams that a round of a periodic job visits. */
    int visitsMax();

    /**
     * Maximum number of streams with uncopied events that a collection remembers by name. Further ones are found by a
     * walk over the streams.
     */
    default int waitingSourcesMax() {
        return (int) Math.min(100_000, heapBytes() >> 14);
    }

    /**
     * Number of streams, in all shards together, at which {@code archive.young_bytes: auto} starts to use the shared
     * queue.
     */
    int fleetStreams();

    /** The sizes of subscribers' batches, and how far subscribers may lag. */
    default ReadLimits limits() {
        return ReadLimits.DEFAULT;
    }

    /** The disk of the archives. */
    Disk disk();

    /**
     * The archives in a directory on {@link #disk}. They keep files open until they are closed, or the process ends.
     */
    Archive archive(Path root, Limits limits);

    /** A live log that isn't open yet. */
    LiveLog liveLog(RedisSettings settings, PrefixOwner owner);

    /** An object store. No request is sent yet. */
    ObjectStore store(StoreUrl url);
}
