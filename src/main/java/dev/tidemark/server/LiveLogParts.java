package dev.tidemark.server;

import com.sun.management.OperatingSystemMXBean;
import dev.tidemark.archive.data.DataDirectory;
import dev.tidemark.livelog.LiveLogException;
import dev.tidemark.livelog.LiveLogKeys;
import dev.tidemark.livelog.process.AppendOnlyFile;
import dev.tidemark.livelog.process.ChildRedis;
import dev.tidemark.livelog.redis.PrefixOwner;
import dev.tidemark.livelog.redis.RedisAddress;
import dev.tidemark.livelog.redis.RedisFacts;
import dev.tidemark.livelog.redis.RedisLiveLog;
import dev.tidemark.livelog.redis.RedisSettings;
import dev.tidemark.runtime.Clock;
import dev.tidemark.server.config.Configuration;
import dev.tidemark.server.config.ConfigurationKey;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.lang.management.ManagementFactory;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The live log of a server and its Redis, which is our own or somebody else's.
 *
 * @param liveLog the open live log, with its prefix claimed
 * @param address the place of Redis
 * @param child our own Redis; null if Redis runs elsewhere
 * @param facts facts that Redis told about itself
 */
public record LiveLogParts(
        RedisLiveLog liveLog,
        RedisAddress address,
        @Nullable ChildRedis child,
        RedisFacts facts) {
    private static final Logger LOG = LoggerFactory.getLogger(LiveLogParts.class);
    private static final int ATTEMPTS = 3;
    /** Attempts for our own Redis, which is known to answer. */
    private static final int ATTEMPTS_CHILD = 10;

    private static final long RETRY_MS = 100;
    /** Rough memory that is needed beside the heap and Redis's data: the JVM itself, buffers, and the fork of Redis. */
    private static final long BESIDE_BYTES = 384 << 20;

    /** Starts our own Redis, unless another one is configured, and opens the live log in there. */
    static Future<LiveLogParts> open(Vertx vertx, Configuration configuration, DataDirectory data, Clock clock) {
        String url = configuration.get(ConfigurationKey.REDIS_URL);
        if (!url.equals("none")) {
            return open(vertx, configuration, external(vertx, configuration, data, clock));
        }
        ChildRedis.Settings settings = new ChildRedis.Settings(
                data.path(),
                configuration.get(ConfigurationKey.REDIS_FSYNC),
                configuration.get(ConfigurationKey.REDIS_MAXMEMORY),
                Objects.requireNonNullElse(System.getenv("PATH"), ""),
                30_000,
                10_000);
        String shortage = memoryShortage(machineBytes(), Runtime.getRuntime().maxMemory(), settings.maxmemory());
        if (!shortage.isEmpty()) {
            LOG.warn("{}", shortage);
        }
        return ChildRedis.start(vertx, settings, clock, () -> LOG.warn("the child Redis had died and answers again"))
                .compose(child -> {
                    String found = child.reused() ? ", found running" : "";
                    RedisLiveLog liveLog = liveLog(vertx, configuration, data, clock, child.address());
                    return open(vertx, liveLog, configuration, ATTEMPTS_CHILD)
                            .onSuccess(facts -> LOG.info(
                                    "{} is our own, at {}, pid {}{}",
                                    facts.product(),
                                    child.address(),
                                    child.pid(),
                                    found))
                            .map(facts -> new LiveLogParts(
                                    liveLog, child.address(), child, child.shipped() ? facts.with(old(facts)) : facts))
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
    static RedisLiveLog external(Vertx vertx, Configuration configuration, DataDirectory data, Clock clock) {
        return liveLog(
                vertx, configuration, data, clock, RedisAddress.parse(configuration.get(ConfigurationKey.REDIS_URL)));
    }

    /** Opens a live log from {@link #external}. */
    static Future<LiveLogParts> open(Vertx vertx, Configuration configuration, RedisLiveLog liveLog) {
        RedisAddress address = RedisAddress.parse(configuration.get(ConfigurationKey.REDIS_URL));
        return open(vertx, liveLog, configuration, ATTEMPTS)
                .onSuccess(facts -> LOG.info("{} is at {}", facts.product(), address))
                .map(facts -> new LiveLogParts(liveLog, address, null, facts));
    }

    private static RedisLiveLog liveLog(
            Vertx vertx, Configuration configuration, DataDirectory data, Clock clock, RedisAddress address) {
        // All owners of a shard go by one name, because its streams don't belong to their directories.
        PrefixOwner owner = configuration.start().isShard()
                ? new PrefixOwner("shard", data.place(), configuration.start().epoch())
                : new PrefixOwner(data.id(), data.place());
        return new RedisLiveLog(vertx, settings(configuration, address), owner, clock);
    }

    /** The settings for the use of a Redis. */
    static RedisSettings settings(Configuration configuration, RedisAddress address) {
        return RedisSettings.of(address)
                .withKeys(new LiveLogKeys(configuration.get(ConfigurationKey.REDIS_PREFIX)))
                .withAllowed(
                        configuration.get(ConfigurationKey.REDIS_ALLOW_VOLATILE),
                        configuration.get(ConfigurationKey.REDIS_ALLOW_EVICTION))
                .withReplicas(
                        configuration.replicas(),
                        configuration
                                .get(ConfigurationKey.REDIS_REPLICAS_MISSING)
                                .equals("refuse"))
                .withTimeouts(2_000, Math.toIntExact(configuration.get(ConfigurationKey.REDIS_COMMAND_TIMEOUT)), 5_000);
    }

    private static String old(RedisFacts facts) {
        return "there was no redis-server on the PATH, so Redis " + facts.version() + " of the jar runs; it has known"
                + " holes (CVE-2025-49844, for instance): install redis-server and start again";
    }

    /**
     * Opens the live log, in several attempts. The first connection of a process loads so many classes that it may fail to be made in time
     * on a busy machine.
     */
    private static Future<RedisFacts> open(
            Vertx vertx, RedisLiveLog liveLog, Configuration configuration, int attempts) {
        return liveLog.open(configuration.start().takePrefix()).recover(failure -> {
            boolean again = attempts > 1
                    && failure instanceof LiveLogException unanswered
                    && unanswered.kind() == LiveLogException.Kind.NOT_SENT;
            return again
                    ? vertx.timer(RETRY_MS).compose(later -> open(vertx, liveLog, configuration, attempts - 1))
                    : Future.failedFuture(failure);
        });
    }

    /** The files that our own Redis writes; null if Redis runs elsewhere. */
    @Nullable
    AppendOnlyFile appendOnlyFile() {
        return child == null ? null : child.appendOnlyFile();
    }

    Future<Void> close() {
        Future<Void> closed = liveLog.close();
        ChildRedis ours = child;
        return ours == null ? closed : closed.transform(ended -> ours.stop());
    }
}
