package dev.tidemark.server;

import dev.tidemark.cluster.ClusterIdentity;
import dev.tidemark.cluster.DefaultLimits;
import dev.tidemark.cluster.OlderNodes;
import dev.tidemark.livelog.ClusterTable;
import dev.tidemark.livelog.LiveLogException;
import dev.tidemark.livelog.redis.RedisAddress;
import dev.tidemark.livelog.redis.RedisSettings;
import dev.tidemark.runtime.StartSteps;
import dev.tidemark.server.config.Configuration;
import dev.tidemark.server.config.ConfigurationKey;
import dev.tidemark.shard.Machine;
import dev.tidemark.tier.FormatMark;
import dev.tidemark.tier.StoreUrl;
import dev.tidemark.tier.sync.TierStart;
import io.vertx.core.Future;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.function.Supplier;

/** Lets a node into its cluster only if its settings agree with Redis and with the tier, and no node is too old. Then marks the tier. */
final class NodeAdmission {
    private static final long IDENTITY_CHECK_MS = 3_000;
    private static final int ATTEMPTS = 3;
    private static final long RETRY_MS = 250;

    private final Machine machine;
    private final Configuration configuration;
    private final StartSteps steps;

    NodeAdmission(Machine machine, Configuration configuration, StartSteps steps) {
        this.machine = machine;
        this.configuration = configuration;
        this.steps = steps;
    }

    /** Checks this node's settings against tier and Redis. A failure names the setting that doesn't fit. */
    Future<?> admit(ClusterTable table, RedisSettings redis, OlderNodes older) {
        String terms = "cluster " + configuration.get(ConfigurationKey.CLUSTER_NAME) + " with "
                + configuration.get(ConfigurationKey.CLUSTER_SHARDS)
                + " shards, checksum of the secret "
                + (configuration.get(ConfigurationKey.CLUSTER_SECRET).hashCode() & 0xffff);
        return identify(
                        table,
                        redis.address(),
                        () -> agree(table, terms, redis.keys().owner()).compose(agreed -> older.awaitNone()))
                .onSuccess(id -> keepIdentity(table, id, terms));
    }

    /**
     * Periodically writes the cluster's id and settings again, in case Redis has lost them. Otherwise the next node to
     * start would set them, whatever its settings are.
     */
    private void keepIdentity(ClusterTable table, String id, String terms) {
        steps.later(
                IDENTITY_CHECK_MS,
                () -> Future.join(table.identify(id), table.agree(terms))
                        .onComplete(tried -> keepIdentity(table, id, terms)));
    }

    private static Future<?> agree(ClusterTable table, String terms, String key) {
        return table.agree(terms).map(agreed -> {
            if (!agreed.equals(terms)) {
                throw new IllegalStateException("cluster.name, cluster.shards and cluster.secret: this node is set to '"
                        + terms + "', but the Redis prefix belongs to '" + agreed
                        + "'; use the settings of the other nodes, or another redis.prefix and tier.url."
                        + " To change the secret, stop all nodes and delete the key " + key);
            }
            return agreed;
        });
    }

    /**
     * Checks Redis, and reads the cluster's id from there, with retries. The first call connects, which may time out on a busy machine
     * while a new process still loads its classes.
     */
    private Future<String> knownId(ClusterTable table, int attempts) {
        return table.checkRedis()
                .compose(fit -> table.id())
                .recover(failure -> attempts > 1
                                && failure instanceof LiveLogException ofRedis
                                && ofRedis.kind().retryable()
                        ? machine.vertx().timer(RETRY_MS).compose(later -> knownId(table, attempts - 1))
                        : Future.failedFuture(failure));
    }

    /**
     * Checks this node against the tier, and then against Redis ({@code agreed}). A node that is refused writes its
     * identity to neither.
     */
    private Future<String> identify(ClusterTable table, RedisAddress address, Supplier<Future<?>> agreed) {
        StoreUrl tier = StoreUrl.parse(configuration.get(ConfigurationKey.TIER_URL));
        DefaultLimits limits = DefaultLimits.of(
                configuration.get(ConfigurationKey.CLUSTER_DEFAULTS_REVISION), configuration.streamDefaults());
        return knownId(table, ATTEMPTS)
                .map(known -> new ClusterIdentity.Claim(
                        known,
                        configuration.get(ConfigurationKey.CLUSTER_NAME),
                        configuration.get(ConfigurationKey.CLUSTER_SHARDS),
                        address + " (prefix " + configuration.get(ConfigurationKey.REDIS_PREFIX) + ")"))
                .compose(ours -> inTier(() -> new ClusterIdentity(
                        machine.store(TierStart.tryStore(
                                tier,
                                machine.store(tier),
                                UUID.randomUUID().toString(),
                                configuration.get(ConfigurationKey.DATA))),
                        ours,
                        configuration.start().takePrefix())))
                .compose(admitted -> {
                    admitted.admit(limits);
                    return agreed.get().map(admitted);
                })
                .compose(admitted -> inTier(() -> admitted.store(configuration.get(ConfigurationKey.DATA), limits)))
                .compose(table::identify)
                .compose(id -> inTier(() -> {
                    FormatMark.markCluster(
                            machine.store(tier),
                            configuration.get(ConfigurationKey.CLUSTER_SHARDS),
                            configuration.get(ConfigurationKey.DATA).resolve("format.part"));
                    return id;
                }));
    }

    private <T> Future<T> inTier(Callable<T> step) {
        return TierStart.onWorker(machine.vertx(), step)
                .recover(failure ->
                        Future.failedFuture(new StartException("tier.url: " + failure.getMessage(), failure)));
    }
}
