package dev.tidemark.simulation.machine;

import dev.tidemark.archive.Archive;
import dev.tidemark.archive.OpenArchives;
import dev.tidemark.archive.data.Disk;
import dev.tidemark.cluster.Probe;
import dev.tidemark.event.Limits;
import dev.tidemark.keeper.memory.MemoryPool;
import dev.tidemark.livelog.ClusterTable;
import dev.tidemark.livelog.FakeLiveLog;
import dev.tidemark.livelog.FakePrefix;
import dev.tidemark.livelog.FakeTable;
import dev.tidemark.livelog.LiveLog;
import dev.tidemark.livelog.redis.PrefixOwner;
import dev.tidemark.livelog.redis.RedisSettings;
import dev.tidemark.livelog.redis.SimulatedReplicas;
import dev.tidemark.read.ReadLimits;
import dev.tidemark.runtime.CheckedClock;
import dev.tidemark.runtime.ClientMemory;
import dev.tidemark.runtime.Clock;
import dev.tidemark.runtime.VertxLoops;
import dev.tidemark.server.Network;
import dev.tidemark.shard.Machine;
import dev.tidemark.tier.ObjectStore;
import dev.tidemark.tier.StoreUrl;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.function.LongSupplier;

/** The machine of one process. A kill comes between two tasks, while a job is held, or just before a force or a write to the bucket. */
public final class SimulatedMachine implements Machine, Network {
    private final World world;
    private final Path data;
    private final long bootId;

    private final Vertx vertx;
    private final Vertx forHeartbeats;
    private final Clock clock;
    private final MemoryPool memory;
    private final Random random;
    private final SimulatedDisk disk;
    private final List<Archive> archives = new ArrayList<>();
    final Scheduler.Process process = new Scheduler.Process();

    private final boolean isSmall;

    /** Number of faults that cut this process off from the cluster's table, but not from the keys of the shards. */
    public int cutsFromTable;

    /** True until a node listens. The tier doesn't fail for it, as if it had started before the outage. */
    public boolean isJoining;

    /** True while a partition keeps this process from the tier. */
    public boolean isCutFromTier;

    public boolean isDiskFull;

    /** Time by which the clock is ahead of the world's. */
    public long skewMs;

    /** The keys of each shard on the server that this process takes for the primary. */
    private List<FakeLiveLog> primary;

    private final List<Runnable> moves = new ArrayList<>();

    private long writesLeft = Long.MAX_VALUE;

    /** @param data the data directory, at a path that no other process has had */
    public SimulatedMachine(World world, Path data, boolean isSmall, Limits limits) {
        this.isSmall = isSmall;

        this.world = world;
        this.data = data;
        bootId = world.bootId;
        primary = world.prefixes;
        vertx = newVertx();
        forHeartbeats = newVertx();
        clock = new CheckedClock(new Clock() {
            @Override
            public long wallMs() {
                return world.time.wallMs() + skewMs;
            }

            @Override
            public long monotonicNs() {
                return world.time.monotonicNs();
            }
        });
        memory = new MemoryPool(new ClientMemory(
                isSmall ? 256 << 10 : 64 << 20,
                limits.eventBytesMax(),
                () -> VertxLoops.of(vertx.getOrCreateContext()),
                clock));
        random = new Random(world.machineDice.nextLong());
        disk = new SimulatedDisk(world, this);
    }

    private Vertx newVertx() {
        return new SimulatedThreads(world.time, process).newVertx().exceptionHandler(failure -> {
            if (process.isAlive) {
                world.fail(failure);
            }
        });
    }

    /** Stops all threads between two tasks. Their connections stay open. */
    public void pause() {
        world.time.pause(process);
    }

    public void wake() {
        world.time.wake(process);
    }

    /** Leads new connections to a server with these keys of the shards. */
    public void usePrimary(List<FakeLiveLog> prefixes) {
        primary = prefixes;
        moves.forEach(Runnable::run);
    }

    public boolean runs() {
        return process.isAlive && !process.isPaused();
    }

    // ---- the end of the process

    public boolean isAlive() {
        return process.isAlive;
    }

    /** Kills the process after it has done so many more forces and writes to the bucket. */
    public void killAfterWrites(int count) {
        writesLeft = count;
    }

    void beforeWrite() throws IOException {
        if (process.isAlive && writesLeft-- == 0) {
            world.note("a kill within a write");
            kill();
        }
        if (!process.isAlive) {
            throw new IOException("the process is dead");
        }
    }

    /** Moves the directory, so that neither the rest of a task nor the closing of files can leave a mark there. */
    private void kill() throws IOException {
        process.isAlive = false;
        world.links.close(this);
        Files.move(data, remains());
        Files.createFile(data);
    }

    /** The data directory while the process lives. */
    public Path directory() {
        return data;
    }

    /** The data directory after the end. */
    public Path remains() {
        return data.resolveSibling(data.getFileName() + ".left");
    }

    /** Kills the process unless it is dead, and frees its files as the operating system would. */
    public void end(boolean losesPower) throws IOException {
        if (process.isAlive) {
            kill();
        }
        world.time.jobs.end(process);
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
            if (process.isAlive && seenMs[0] != reservedMs.getAsLong()) {
                seenMs[0] = reservedMs.getAsLong();
                disk.rememberAcknowledged(data);
            }
        };
        world.afterTask.run();
    }

    /** Notes a stop in order, which has forced the file of acknowledgements without passing the disk. */
    public void hasStopped() {
        if (process.isAlive) {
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
    public int waitingSourcesMax() {
        return isSmall ? 1 : 8;
    }

    @Override
    public int visitsMax() {
        return isSmall ? 1 : 100;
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
        int shard = owner.epoch() == 0
                ? 0
                : Integer.parseInt(settings.keys().prefix().replaceAll("\\D", ""));
        FakePrefix prefix = new FakePrefix(
                primary.get(shard),
                world.redisReports,
                owner,
                SimulatedReplicas.of(settings, () -> world.redisReports.ranks, clock),
                vertx,
                clock);
        moves.add(() -> prefix.moveTo(primary.get(shard)));
        return prefix;
    }

    @Override
    public ObjectStore store(StoreUrl url) {
        return SimulatedStore.of(world, this, url);
    }

    @Override
    public ReadLimits limits() {
        return isSmall ? new ReadLimits(64, 16 << 10, 16, 8 << 10, 8, 1, 1_000) : ReadLimits.DEFAULT;
    }

    @Override
    public Vertx forHeartbeats() {
        return forHeartbeats;
    }

    @Override
    public ClusterTable table(Vertx on, RedisSettings settings) {
        return new FakeTable(
                () -> primary.get(0), world.time, () -> cutsFromTable > 0, SimulatedReplicas.hasSentinels(settings));
    }

    @Override
    public Probe probe() {
        return url -> Future.succeededFuture(world.links.refuses(url));
    }
}
