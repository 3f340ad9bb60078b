package dev.tidemark.server.config;

import dev.tidemark.adopt.sources.AdoptedSources;
import dev.tidemark.archive.shared.QueueOptions;
import dev.tidemark.cluster.LocalShards;
import dev.tidemark.cluster.Node;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.event.settings.Setting;
import dev.tidemark.event.settings.Units;
import dev.tidemark.keeper.KeeperLimits;
import dev.tidemark.livelog.LiveLogKeys;
import dev.tidemark.livelog.Packing;
import dev.tidemark.livelog.redis.RedisAddress;
import dev.tidemark.livelog.redis.RedisSettings;
import dev.tidemark.remote.Shards;
import dev.tidemark.shard.ShardOptions;
import dev.tidemark.shard.state.ConfirmedRedis;
import dev.tidemark.shard.state.LiveLogParts;
import dev.tidemark.tier.StoreUrl;
import dev.tidemark.tier.sync.TierSync;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** Derives the options of shards from the configuration of their process. */
public final class ShardSettings {
    private static final long SHARED_FILE_BYTES = 16 << 20;

    private static final long AUTO_YOUNG_BYTES = 64 << 10;

    /** No other program reads the server's own Redis, and Tidemark's readers have the archive. */
    private static final long ARCHIVED_BYTES_MAX = 64 << 20;

    private final Configuration configuration;
    private final ConfirmedRedis confirmed;

    public ShardSettings(Configuration configuration) {
        this(configuration, new ConfirmedRedis(false));
    }

    public ShardSettings(Configuration configuration, ConfirmedRedis confirmed) {
        this.configuration = configuration;
        this.confirmed = confirmed;
    }

    /** The only shard of a single server. */
    public ShardOptions ofServer() {
        String url = configuration.textOrNull(ConfigurationKey.TIER_URL);
        LiveLogParts.Options redis =
                redis(get(ConfigurationKey.REDIS_PREFIX), configuration.start().takePrefix());
        return options(
                get(ConfigurationKey.DATA),
                streams(get(ConfigurationKey.STREAMS_AUTO_CREATE)),
                redis,
                url == null
                        ? null
                        : tier(url, get(ConfigurationKey.TIER_REQUIRED), get(ConfigurationKey.TIER_UPLOADS_PER_MINUTE)),
                adoption(redis.address()),
                get(ConfigurationKey.KEEPERS),
                1,
                stream -> true);
    }

    /**
     * A shard on this node of a cluster. Each has its own Redis prefix, folder in the tier and data directory. The latter holds nothing that
     * can't be lost, and is new for each owner.
     */
    public ShardOptions ofNode(int shard, long epoch) {
        String name = LocalShards.folder(shard);
        int shards = get(ConfigurationKey.CLUSTER_SHARDS);
        return hosted(
                get(ConfigurationKey.DATA).resolve(name).resolve(Long.toString(epoch)),
                get(ConfigurationKey.STREAMS_AUTO_CREATE),
                Integer.toString(shard),
                StoreUrl.below(get(ConfigurationKey.TIER_URL), name),
                stream -> Shards.home(stream, shards) == shard);
    }

    /**
     * A shard that only warms a node up. It has no part in the cluster.
     *
     * @param name known to this data directory alone
     */
    public ShardOptions ofWarmUp(String name, long epoch) {
        return hosted(
                warmUpDirectory().resolve(Long.toString(epoch)),
                true,
                "rehearsal." + name,
                warmUpDirectory().resolve("tier").toUri().toString(),
                stream -> true);
    }

    /** The directory for all that {@link #ofWarmUp} writes. */
    public Path warmUpDirectory() {
        return get(ConfigurationKey.DATA).toAbsolutePath().resolve("rehearsal");
    }

    private ShardOptions hosted(
            Path data, boolean autoCreate, String inPrefix, String tierUrl, Predicate<StreamName> isOurs) {
        int shards = get(ConfigurationKey.CLUSTER_SHARDS);
        // At least 1, or a shard would never be copied.
        int uploadsPerMinute = Math.max(
                1,
                Math.min(
                        get(ConfigurationKey.CLUSTER_UPLOADS_PER_MINUTE) / shards,
                        get(ConfigurationKey.TIER_UPLOADS_PER_MINUTE)));
        return options(
                data,
                streams(autoCreate),
                redis("{" + get(ConfigurationKey.REDIS_PREFIX) + "." + inPrefix + "}", true),
                tier(tierUrl, true, uploadsPerMinute),
                adoption(null),
                1,
                shards,
                isOurs);
    }

    private ShardOptions options(
            Path data,
            ShardOptions.Streams streams,
            LiveLogParts.Options redis,
            TierSync.@Nullable Options tier,
            AdoptedSources.Options adoption,
            int keepers,
            int shards,
            Predicate<StreamName> isOurs) {
        return new ShardOptions(
                data,
                configuration.limits(),
                streams,
                redis,
                Packing.of(get(ConfigurationKey.REDIS_PACK), redis.address() == null),
                redis.address() == null && !configuration.hasOwnWindow() ? ARCHIVED_BYTES_MAX : Long.MAX_VALUE,
                young(isOurs),
                sizeOrZero(get(ConfigurationKey.TEST_FILE_BYTES)),
                tier,
                adoption,
                keepers,
                KeeperLimits.of(
                                get(ConfigurationKey.MEMORY_MAX),
                                get(ConfigurationKey.ACCEPTANCE_MAX_BYTES),
                                get(ConfigurationKey.MEMORY_IDLE_AFTER))
                        .with(
                                get(ConfigurationKey.MEMORY_APPEND_WAIT),
                                get(ConfigurationKey.streamDefault(Setting.TAIL_CAPACITY))
                                        .equals(ConfigurationKey.BY_READERS)),
                get(ConfigurationKey.FOLD_MAX_LAG),
                get(ConfigurationKey.TAIL_TIMEOUT),
                get(ConfigurationKey.ERASE_WITHIN),
                shards,
                get(ConfigurationKey.METRICS_STREAMS));
    }

    private static long sizeOrZero(long bytes) {
        return bytes == Units.NONE ? 0 : bytes;
    }

    private QueueOptions young(Predicate<StreamName> isOurs) {
        long chosen = get(ConfigurationKey.ARCHIVE_YOUNG_BYTES);
        boolean isAuto = chosen == ConfigurationKey.YOUNG_AUTO;
        return new QueueOptions(
                isAuto ? AUTO_YOUNG_BYTES : sizeOrZero(chosen),
                isAuto,
                get(ConfigurationKey.ERASE_WITHIN),
                SHARED_FILE_BYTES,
                isOurs);
    }

    private ShardOptions.Streams streams(boolean autoCreate) {
        return new ShardOptions.Streams(
                configuration.streamDefaults(),
                get(ConfigurationKey.STREAMS_RULES),
                autoCreate,
                get(ConfigurationKey.LIMITS_STREAMS),
                get(ConfigurationKey.LIMITS_STREAMS_PER_MINUTE),
                get(ConfigurationKey.RETENTION_MAX_PAUSE));
    }

    private LiveLogParts.Options redis(String prefix, boolean takePrefix) {
        String url = configuration.textOrNull(ConfigurationKey.REDIS_URL);
        return new LiveLogParts.Options(
                url == null ? null : RedisAddress.parse(url),
                address -> redis(address, prefix),
                takePrefix,
                new LiveLogParts.OwnershipSettings(
                        configuration.nodeUrl().toString(),
                        Node.leaseMs(get(ConfigurationKey.CLUSTER_DEAD_AFTER)),
                        get(ConfigurationKey.CLUSTER_UNSAFE_TAKEOVER),
                        confirmed),
                get(ConfigurationKey.REDIS_MEMORY_HIGH),
                get(ConfigurationKey.REDIS_FSYNC),
                get(ConfigurationKey.REDIS_MAXMEMORY));
    }

    /** The settings for the use of a Redis under a prefix. */
    public RedisSettings redis(RedisAddress address, String prefix) {
        return RedisSettings.of(address)
                .withKeys(new LiveLogKeys(prefix))
                .withAllowed(get(ConfigurationKey.REDIS_ALLOW_VOLATILE), get(ConfigurationKey.REDIS_ALLOW_EVICTION))
                .withFsync(get(ConfigurationKey.REDIS_FSYNC))
                .withReplicas(
                        configuration.replicas(),
                        configuration.textOrNull(ConfigurationKey.REDIS_URL) != null
                                && get(ConfigurationKey.REDIS_REPLICAS) < 0,
                        get(ConfigurationKey.REDIS_REPLICAS_MISSING).equals("refuse"))
                .withTimeouts(2_000, Math.toIntExact(get(ConfigurationKey.REDIS_COMMAND_TIMEOUT)), 5_000);
    }

    private TierSync.Options tier(String url, boolean required, int uploadsPerMinute) {
        return new TierSync.Options(
                StoreUrl.parse(url),
                required,
                get(ConfigurationKey.TIER_MAX_LAG),
                uploadsPerMinute,
                get(ConfigurationKey.TIER_LOCAL_MAX_AGE));
    }

    /** @param own the Redis of the live log, which is the only source if none is configured, unless it is a cluster; may be null */
    private AdoptedSources.Options adoption(@Nullable RedisAddress own) {
        Map<String, RedisAddress> sources = new LinkedHashMap<>();
        for (String source : get(ConfigurationKey.ADOPT_SOURCES)) {
            String[] parts = source.split("=", 2);
            sources.put(parts[0], RedisAddress.parse(parts[1]));
        }
        if (sources.isEmpty() && own != null && !own.isCluster()) {
            sources.put(AdoptedSources.DEFAULT, own);
        }
        return new AdoptedSources.Options(
                sources,
                get(ConfigurationKey.ADOPT_RULES),
                get(ConfigurationKey.REDIS_PREFIX) + ":",
                configuration.limits().eventBytesMax());
    }

    private <T> T get(ConfigurationKey<T> key) {
        return configuration.get(key);
    }
}
