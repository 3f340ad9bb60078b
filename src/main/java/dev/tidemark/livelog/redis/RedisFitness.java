package dev.tidemark.livelog.redis;

import dev.tidemark.livelog.LiveLogException;
import dev.tidemark.runtime.VertxContexts;
import io.vertx.core.Future;
import io.vertx.redis.client.Command;
import io.vertx.redis.client.Request;
import io.vertx.redis.client.Response;
import org.jspecify.annotations.Nullable;

/** Refuses a Redis that could lose acknowledged events in a way that the settings don't accept. Writes nothing. */
final class RedisFitness {
    private static final long CHECK_MS = 5_000;

    private RedisFitness() {}

    /**
     * Returns the facts of a Redis that is fit. Otherwise fails with the reason, as a refusal.
     *
     * @param isOfCluster true for a node of a cluster, whose next owner has no data directory to compare Redis with
     */
    static Future<RedisFacts> check(RedisLink link, RedisSettings settings, boolean isOfCluster) {
        return checkPersistence(link, settings)
                .compose(facts -> refuseFor(
                                isOfCluster && facts.runId().equals(RedisFacts.UNKNOWN)
                                        ? "Redis doesn't allow INFO, so a cluster can't notice its restart or failover; allow that (+info)"
                                        : null)
                        .compose(
                                fit -> settings.safety().waitsForAll() ? checkReplicas(link) : Future.succeededFuture())
                        .map(facts));
    }

    /**
     * Checks a running server's new connection for appends, and then every few seconds until it ends. A restart, a
     * failover or {@code CONFIG SET} may bring other settings. The failure is retryable, so appends continue once these
     * are corrected.
     */
    static Future<?> watch(RedisLink link, RedisSettings settings) {
        return checkPersistence(link, settings)
                .onSuccess(fit -> checkLater(link, settings))
                .recover(failure -> Future.failedFuture(
                        isRefusal(failure)
                                ? new LiveLogException(
                                        LiveLogException.Kind.NOT_NOW, String.valueOf(failure.getMessage()))
                                : failure));
    }

    private static void checkLater(RedisLink link, RedisSettings settings) {
        VertxContexts.setTimer(
                link.context(),
                CHECK_MS,
                timer -> checkPersistence(link, settings).onComplete(checked -> {
                    if (checked.failed() && isRefusal(checked.cause())) {
                        link.lost(String.valueOf(checked.cause().getMessage()));
                    } else if (link.isOpen()) {
                        checkLater(link, settings);
                    }
                }));
    }

    private static boolean isRefusal(Throwable failure) {
        return failure instanceof LiveLogException unfit && unfit.kind() == LiveLogException.Kind.REFUSED;
    }

    private static Future<RedisFacts> checkPersistence(RedisLink link, RedisSettings settings) {
        return RedisFacts.ask(link)
                .compose(facts -> refuseFor(facts.refusal(settings))
                        .compose(fit -> DefaultUser.check(facts, settings.safety(), link))
                        .map(facts));
    }

    /** {@code redis.replicas: auto} must count the replicas, and wait for them if there are any. */
    private static Future<Void> checkReplicas(RedisLink link) {
        return link.sendIfAllowed(Request.cmd(Command.ROLE)).compose(role -> {
            if (role == null) {
                return refuseFor("Redis doesn't allow ROLE, so redis.replicas: auto can't count its replicas;"
                        + " allow that (+role), or set redis.replicas to their number");
            }
            return hasReplicas(role) ? checkWait(link) : Future.succeededFuture();
        });
    }

    private static boolean hasReplicas(Response role) {
        return role.size() == 3 && role.get(2).size() > 0;
    }

    private static Future<Void> checkWait(RedisLink link) {
        return link.sendIfAllowed(Request.cmd(Command.WAIT).arg(0).arg(1))
                .compose(count -> refuseFor(
                        count == null
                                ? "Redis has replicas, but doesn't allow WAIT; allow that (+wait), or set redis.replicas"
                                        + " to 0 to take the loss of a failover"
                                : null));
    }

    private static Future<Void> refuseFor(@Nullable String reason) {
        return reason == null
                ? Future.succeededFuture()
                : Future.failedFuture(new LiveLogException(LiveLogException.Kind.REFUSED, reason));
    }
}
