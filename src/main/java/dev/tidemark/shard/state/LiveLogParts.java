package dev.tidemark.shard.state;

import com.sun.management.OperatingSystemMXBean;
import dev.tidemark.archive.data.DataDirectory;
import dev.tidemark.livelog.LiveLog;
import dev.tidemark.livelog.LiveLogException;
import dev.tidemark.livelog.process.AppendOnlyFile;
import dev.tidemark.livelog.process.ChildRedis;
import dev.tidemark.livelog.redis.PrefixOwner;
import dev.tidemark.livelog.redis.RedisAddress;
import dev.tidemark.livelog.redis.RedisFacts;
import dev.tidemark.livelog.redis.RedisSettings;
import dev.tidemark.shard.Machine;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.lang.management.ManagementFactory;
import java.util.Objects;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A server's live log and its Redis, which is either the server's own child process or external.
 *
 * @param liveLog the open live log, with its prefix claimed
 * @param child the server's own Redis; null if Redis is external
 * @param facts the facts that Redis has reported about itself
 */
public record LiveLogParts(LiveLog liveLog, @Nullable ChildRedis child, RedisFacts facts) {
    private static final Logger LOG = LoggerFactory.getLogger(LiveLogParts.class);
    private static final int ATTEMPTS = 3;
    /** Attempts to connect to the server's own Redis, which is known to be running. */
    private static final int ATTEMPTS_CHILD = 10;

    private static final long RETRY_MS = 100;
    /** Rough memory that is needed beside the heap and Redis's data: the JVM itself, buffers, and the fork of Redis. */
    private static final long BESIDE_BYTES = 384 << 20;

    /**
     * The settings of a shard's Redis.
     *
     * @param address null to start the server's own Redis
     * @param settings returns the client's settings for an address
     * @param takePrefix true to take the prefix over from another owner
     * @param memoryHighPercent use of its memory from which Redis counts as nearly full
     * @param fsync configures the server's own Redis, as {@code maxmemory} does
     */
    public record Options(
            @Nullable RedisAddress address,
            Function<RedisAddress, RedisSettings> settings,
            boolean takePrefix,
            OwnershipSettings ownership,
            int memoryHighPercent,
            String fsync,
            long maxmemory) {}

    /**
     * The settings by which a node owns a shard. A single server ignores them.
     *
     * @param url {@code cluster.url}
     * @param leaseMs time after a heartbeat in which no other node takes the shard
     * @param isUnsafe {@code cluster.unsafe_takeover}
     */
    public record OwnershipSettings(String url, long leaseMs, boolean isUnsafe, ConfirmedRedis confirmed) {}

    /**
     * Starts the server's own Redis, unless an external one is configured, and opens the live log.
     *
     * @param predecessor see {@link PrefixOwner#succeed}
     */
    static Future<LiveLogParts> open(Machine machine, Options options, DataDirectory data, String predecessor) {
        Vertx vertx = machine.vertx();
        PrefixOwner owner = new PrefixOwner(data.id(), data.location(), 0);
        owner.succeed(predecessor);
        if (options.address() != null) {
            return open(vertx, options, external(machine, options, owner));
        }
        ChildRedis.Settings settings = new ChildRedis.Settings(
                data.path(),
                options.fsync(),
                options.maxmemory(),
                Objects.requireNonNullElse(System.getenv("PATH"), ""),
                30_000,
                10_000);
        String shortage = memoryShortage(machineBytes(), machine.heapBytes(), settings.maxmemory());
        if (!shortage.isEmpty()) {
            LOG.warn("{}", shortage);
        }
        return ChildRedis.start(
                        vertx, settings, machine.clock(), () -> LOG.warn("the child Redis had died and answers again"))
                .compose(child -> {
                    String found = child.reused() ? ", found running" : "";
                    LiveLog liveLog = machine.liveLog(options.settings().apply(child.address()), owner);
                    return open(vertx, liveLog, options, ATTEMPTS_CHILD)
                            .onSuccess(facts -> LOG.info(
                                    "{} is our own, at {}, pid {}{}",
                                    facts.product(),
                                    child.address(),
                                    child.pid(),
                                    found))
                            .map(facts ->
                                    new LiveLogParts(liveLog, child, child.shipped() ? withWarningOfAge(facts) : facts))
                            .recover(failure -> child.stop().transform(ended -> Future.failedFuture(failure)));
                });
    }

    /** The memory of the machine, or the limit of the container. */
    private static long machineBytes() {
        return ManagementFactory.getOperatingSystemMXBean() instanceof OperatingSystemMXBean system
                ? system.getTotalMemorySize()
                : Long.MAX_VALUE;
    }

    /** A warning if the server and its own Redis can outgrow the memory that they have; else empty. */
    static String memoryShortage(long machineBytes, long heapBytes, long redisBytes) {
        long neededBytes = heapBytes + redisBytes + BESIDE_BYTES;
        return neededBytes <= machineBytes
                ? ""
                : "this machine or container has " + (machineBytes >> 20) + " MiB of memory, but the heap ("
                        + (heapBytes >> 20)
                        + " MiB), redis.maxmemory (" + (redisBytes >> 20) + " MiB) and the rest can take "
                        + (neededBytes >> 20)
                        + " MiB: the kernel may kill the server or Redis; lower redis.maxmemory, or give it more memory";
    }

    /** The live log at {@code redis.url}, not open yet. */
    static LiveLog external(Machine machine, Options options, PrefixOwner owner) {
        return machine.liveLog(options.settings().apply(Objects.requireNonNull(options.address())), owner);
    }

    /** Opens a live log from {@link #external}. */
    static Future<LiveLogParts> open(Vertx vertx, Options options, LiveLog liveLog) {
        RedisAddress address = Objects.requireNonNull(options.address());
        return open(vertx, liveLog, options, ATTEMPTS)
                .onSuccess(facts -> LOG.info("{} is at {}", facts.product(), address))
                .map(facts -> new LiveLogParts(liveLog, null, facts));
    }

    /** The warning that the bundled Redis runs. */
    public static String warningOfAge(RedisFacts facts) {
        return "there was no redis-server on the PATH, so Redis " + facts.version()
                + " of the jar runs; it gets no more"
                + " fixes, and has published holes (CVE-2025-49844, for instance) that clients can't reach:"
                + " for production, install redis-server and start again";
    }

    private static RedisFacts withWarningOfAge(RedisFacts facts) {
        String warning = warningOfAge(facts);
        LOG.warn("{}", warning);
        return facts.with(warning);
    }

    /**
     * Opens the live log, in several attempts. The first connection of a process loads so many classes that it may fail to be made in time
     * on a busy machine.
     */
    private static Future<RedisFacts> open(Vertx vertx, LiveLog liveLog, Options options, int attempts) {
        return liveLog.open(options.takePrefix()).recover(failure -> {
            boolean again = attempts > 1
                    && failure instanceof LiveLogException unanswered
                    && unanswered.kind() == LiveLogException.Kind.NOT_SENT;
            return again
                    ? vertx.timer(RETRY_MS).compose(later -> open(vertx, liveLog, options, attempts - 1))
                    : Future.failedFuture(failure);
        });
    }

    /** The files that the server's own Redis writes; null if Redis is external. */
    public @Nullable AppendOnlyFile appendOnlyFile() {
        return child == null ? null : child.appendOnlyFile();
    }

    public Future<Void> close() {
        Future<Void> closed = liveLog.close();
        ChildRedis ours = child;
        return ours == null ? closed : closed.transform(ended -> ours.stop());
    }
}
