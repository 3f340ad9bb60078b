package dev.tidemark.simulation.machine;

import dev.tidemark.archive.Archive;
import dev.tidemark.archive.OpenArchives;
import dev.tidemark.archive.data.Disk;
import dev.tidemark.event.Limits;
import dev.tidemark.keeper.MemoryPool;
import dev.tidemark.livelog.FakePrefix;
import dev.tidemark.livelog.LiveLog;
import dev.tidemark.livelog.redis.PrefixOwner;
import dev.tidemark.livelog.redis.RedisSettings;
import dev.tidemark.livelog.redis.Replicas;
import dev.tidemark.runtime.CheckedClock;
import dev.tidemark.runtime.ClientMemory;
import dev.tidemark.runtime.Clock;
import dev.tidemark.runtime.VertxLoops;
import dev.tidemark.shard.Machine;
import dev.tidemark.tier.ObjectStore;
import dev.tidemark.tier.StoreUrl;
import io.vertx.core.Vertx;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CountDownLatch;
import java.util.function.LongSupplier;

/** The machine of one process. A kill comes between two tasks, or in the middle of one, just before a force or a write to the bucket. */
public final class SimulatedMachine implements Machine {
    private final World world;
    private final Path data;
    private final long bootId;
    private final int visitsMax;
    private final Vertx vertx;
    private final Clock clock;
    private final MemoryPool memory;
    private final Random random;
    private final SimulatedDisk disk;
    private final List<Archive> archives = new ArrayList<>();
    private boolean alive = true;
    private long writesLeft = Long.MAX_VALUE;

    /** @param data the data directory, at a path that no other process has had */
    public SimulatedMachine(World world, Path data, long clientBytes, int visitsMax, Limits limits) {
        this.visitsMax = visitsMax;
        this.world = world;
        this.data = data;
        bootId = world.bootId;
        vertx = new SimulatedThreads(world.time, this::isAlive).newVertx().exceptionHandler(failure -> {
            if (alive) {
                world.fail(failure);
            }
        });
        clock = new CheckedClock(world.time);
        memory = new MemoryPool(new ClientMemory(
                clientBytes, limits.eventBytesMax(), () -> VertxLoops.of(vertx.getOrCreateContext()), clock));
        random = new Random(world.random.nextLong());
        disk = new SimulatedDisk(world, this);
    }

    // ---- the end of the process

    public boolean isAlive() {
        return alive;
    }

    /** Kills the process after it has done so many more forces and writes to the bucket. */
    public void killAfterWrites(int count) {
        writesLeft = count;
    }

    void beforeWrite() throws IOException {
        if (alive && writesLeft-- == 0) {
            world.note("a kill within a write");
            kill();
        }
        if (!alive) {
            throw new IOException("the process is dead");
        }
    }

    /** Moves the directory, so that neither the rest of a task nor the closing of files can leave a mark there. */
    private void kill() throws IOException {
        alive = false;
        Files.move(data, remains());
        Files.createFile(data);
    }

    /** The data directory after the end. */
    public Path remains() {
        return data.resolveSibling(data.getFileName() + ".left");
    }

    /** Kills the process unless it is dead, and frees its files as the operating system would. */
    public void end(boolean losesPower) throws IOException {
        if (alive) {
            kill();
        }
        archives.forEach(Archive::end);
        archives.clear();
        Files.deleteIfExists(remains().resolve("lock"));
        if (losesPower) {
            disk.losePower(remains());
        }
        disk.close();
    }

    /** See {@link SimulatedDisk#damageQueue}. Comes after the end. */
    public boolean damageQueue(String text, int newer) throws IOException {
        return SimulatedDisk.damageQueue(remains(), text, newer);
    }

    /**
     * From now on, a power loss takes writes that weren't forced.
     *
     * @param reservedMs changes after each force of the file of acknowledgements, which doesn't pass the disk
     */
    public void watchForces(LongSupplier reservedMs) throws IOException {
        disk.watch(data);
        long[] seenMs = {-1};
        world.afterTask = () -> {
            if (alive && seenMs[0] != reservedMs.getAsLong()) {
                seenMs[0] = reservedMs.getAsLong();
                disk.rememberAcknowledged(data);
            }
        };
        world.afterTask.run();
    }

    /** Notes a stop in order, which has forced the file of acknowledgements without passing the disk. */
    public void hasStopped() {
        if (alive) {
            disk.rememberAcknowledged(data);
        }
    }

    // ---- for the shard

    @Override
    public Archive archive(Path root, Limits limits) {
        Archive archive = new Archive(root, limits, new OpenArchives(200), disk(), clock()::wallMs);
        archives.add(archive);
        return archive;
    }

    @Override
    public Vertx vertx() {
        return vertx;
    }

    @Override
    public Clock clock() {
        return clock;
    }

    @Override
    public MemoryPool memory() {
        return memory;
    }

    @Override
    public int visitsMax() {
        return visitsMax;
    }

    @Override
    public int fleetStreams() {
        return 3;
    }

    @Override
    public Random random() {
        return random;
    }

    @Override
    public long bootId() {
        return bootId;
    }

    @Override
    public long heapBytes() {
        return 256 << 20;
    }

    @Override
    public int cores() {
        return 2;
    }

    @Override
    public Disk disk() {
        return disk;
    }

    @Override
    public LiveLog liveLog(RedisSettings settings, PrefixOwner owner) {
        return new FakePrefix(
                world.redis, world.redisReports, owner.epoch(), new Replicas(settings.safety(), false, clock));
    }

    @Override
    public ObjectStore store(StoreUrl url) {
        return new SimulatedStore(world, this);
    }

    @Override
    public boolean await(CountDownLatch latch, long msMax) {
        return latch.getCount() == 0;
    }
}
