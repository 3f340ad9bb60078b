package dev.tidemark.livelog.redis;

import dev.tidemark.livelog.LiveLogKeys;
import io.vertx.core.net.NetClientOptions;
import io.vertx.redis.client.ProtocolVersion;
import io.vertx.redis.client.RedisOptions;
import java.util.concurrent.TimeUnit;

/**
 * Settings for the use of Redis.
 *
 * @param address Redis's address
 * @param keys names of the keys, with {@code redis.prefix}; in a cluster they are all in one slot
 * @param safety what Redis must do for the safety of events
 * @param connectMs longest time for a connection, log-in and checks included
 * @param commandMs longest silence of Redis while an append awaits its response (1 ms more for each 8 KiB of it); then its connection is closed
 * @param readMs the same for reads, trims and admin commands
 * @param commandsMax greatest number of commands in flight on one connection; more are refused at once
 * @param bytesMax greatest number of bytes of these commands; a single command may be larger
 */
public record RedisSettings(
        RedisAddress address,
        LiveLogKeys keys,
        Safety safety,
        int connectMs,
        int commandMs,
        int readMs,
        int commandsMax,
        long bytesMax) {
    /** Bytes a millisecond that are expected of the slowest Redis. A large command may therefore take longer. */
    static final long BYTES_PER_MS = 8 << 10;
    /** Number of connections for reads, trims and admin commands. */
    static final int READ_CONNECTIONS = 3;

    private static final int SPARE = 64;
    private static final long SILENCE_MS_MORE = 2_000;
    private static final long SILENCE_MS_MAX = 600_000;

    /**
     * The demands on a Redis, for the safety of events.
     *
     * @param allowVolatile {@code redis.allow_volatile}: accept a Redis without append-only file
     * @param allowEviction {@code redis.allow_eviction}: accept a Redis that evicts
     * @param fsync {@code redis.fsync}: the weakest {@code appendfsync} that is accepted
     * @param replicas {@code redis.replicas}: number of replicas that must have an event before it is acknowledged
     * @param waitsForAll true if an event must also reach all other replicas, as long as none lags
     * @param refusesWithout {@code redis.replicas_missing}: true to refuse events while there are fewer
     */
    record Safety(
            boolean allowVolatile,
            boolean allowEviction,
            String fsync,
            int replicas,
            boolean waitsForAll,
            boolean refusesWithout) {}

    public RedisSettings {
        keys = address.isCluster() ? keys.inOneSlot() : keys;
    }

    /** The default settings. */
    public static RedisSettings of(RedisAddress address) {
        LiveLogKeys keys = new LiveLogKeys("tidemark");
        Safety safety = new Safety(false, false, "always", 0, false, false);
        return new RedisSettings(address, keys, safety, 3_000, 2_000, 5_000, 4_096, 64L << 20);
    }

    RedisSettings withAddress(RedisAddress to) {
        return new RedisSettings(to, keys, safety, connectMs, commandMs, readMs, commandsMax, bytesMax);
    }

    public RedisSettings withKeys(LiveLogKeys to) {
        return new RedisSettings(address, to, safety, connectMs, commandMs, readMs, commandsMax, bytesMax);
    }

    public RedisSettings withAllowed(boolean volatileOnes, boolean evictingOnes) {
        return with(new Safety(
                volatileOnes, evictingOnes, safety.fsync, safety.replicas, safety.waitsForAll, safety.refusesWithout));
    }

    public RedisSettings withFsync(String weakest) {
        return with(new Safety(
                safety.allowVolatile,
                safety.allowEviction,
                weakest,
                safety.replicas,
                safety.waitsForAll,
                safety.refusesWithout));
    }

    public RedisSettings withReplicas(int wanted, boolean waitsForAll, boolean refuses) {
        return with(new Safety(safety.allowVolatile, safety.allowEviction, safety.fsync, wanted, waitsForAll, refuses));
    }

    private RedisSettings with(Safety to) {
        return new RedisSettings(address, keys, to, connectMs, commandMs, readMs, commandsMax, bytesMax);
    }

    public RedisSettings withTimeouts(int connect, int command, int read) {
        return new RedisSettings(address, keys, safety, connect, command, read, commandsMax, bytesMax);
    }

    public RedisSettings withInFlight(int commands, long bytes) {
        return new RedisSettings(address, keys, safety, connectMs, commandMs, readMs, commands, bytes);
    }

    /** Longest time without anything coming in on a connection, if commands time out after {@code timeoutMs}. */
    long silenceMsMax(long timeoutMs) {
        return Math.min(SILENCE_MS_MAX, timeoutMs + bytesMax / BYTES_PER_MS + SILENCE_MS_MORE);
    }

    /**
     * Options for a client of one connection. Nothing waits in its pool. The client closes the connection by itself only when nothing comes
     * in. Only that frees a socket which Redis doesn't read any more: any other close waits until everything is written.
     */
    RedisOptions clientOptions(long timeoutMs) {
        NetClientOptions net = new NetClientOptions()
                .setConnectTimeout(connectMs)
                .setReadIdleTimeout((int) silenceMsMax(timeoutMs))
                .setIdleTimeoutUnit(TimeUnit.MILLISECONDS)
                .setTcpKeepAlive(!address.isUnix());
        if (address.isTls()) {
            address.tls().apply(net);
        }
        RedisOptions options = new RedisOptions()
                .setConnectionString(address.connectionString())
                .setNetClientOptions(net)
                .setPreferredProtocolVersion(ProtocolVersion.RESP2)
                .setMaxPoolSize(1)
                .setMaxPoolWaiting(1)
                .setPoolCleanerInterval(-1)
                .setPoolRecycleTimeout(-1)
                .setMaxWaitingHandlers(commandsMax + SPARE);
        if (address.user() != null) {
            options.setUser(address.user());
        }
        if (address.password() != null) {
            options.setPassword(address.password());
        }
        return options;
    }
}
