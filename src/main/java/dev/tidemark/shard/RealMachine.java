package dev.tidemark.shard;

import dev.tidemark.archive.Archive;
import dev.tidemark.archive.OpenArchives;
import dev.tidemark.archive.data.DataDirectory;
import dev.tidemark.archive.data.Disk;
import dev.tidemark.event.Limits;
import dev.tidemark.keeper.memory.MemoryPool;
import dev.tidemark.livelog.LiveLog;
import dev.tidemark.livelog.redis.PrefixOwner;
import dev.tidemark.livelog.redis.RedisLiveLog;
import dev.tidemark.livelog.redis.RedisSettings;
import dev.tidemark.runtime.Clock;
import dev.tidemark.tier.ObjectStore;
import dev.tidemark.tier.StoreUrl;
import io.vertx.core.Vertx;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.Random;

/** The machine that this process runs on. */
public record RealMachine(Vertx vertx, Clock clock, MemoryPool memory) implements Machine {
    /** See {@link #fleetStreams}. */
    public static final int FLEET_STREAMS = 1_000;

    /** Limits the open archives of all shards together, because file handles and heap belong to the process. */
    private static final OpenArchives OPEN = OpenArchives.ofProcess();

    @Override
    public Random random() {
        return new SecureRandom();
    }

    @Override
    public long bootId() {
        return DataDirectory.boot();
    }

    @Override
    public long heapBytes() {
        return Runtime.getRuntime().maxMemory();
    }

    @Override
    public int cores() {
        return Runtime.getRuntime().availableProcessors();
    }

    @Override
    public int fleetStreams() {
        return FLEET_STREAMS;
    }

    @Override
    public Disk disk() {
        return Disk.REAL;
    }

    @Override
    public Archive archive(Path root, Limits limits) {
        return new Archive(root, limits, OPEN, disk(), clock::wallMs);
    }

    @Override
    public LiveLog liveLog(RedisSettings settings, PrefixOwner owner) {
        return new RedisLiveLog(vertx, settings, owner, clock);
    }

    @Override
    public ObjectStore store(StoreUrl url) {
        return url.open();
    }

    @Override
    public int visitsMax() {
        return 2_000;
    }
}
