package dev.tidemark.livelog.redis;

import dev.tidemark.livelog.LiveLogKeys;
import io.vertx.core.Future;

/** The real {@link PrefixOwner} of a shard, over a Redis that answers at once. */
public final class SimulatedClaim implements PrefixOwner.Commands {
    private static final LiveLogKeys KEYS = new LiveLogKeys("shard");

    /** The part of Redis that a claim uses. */
    public interface Redis {
        /** The value of the owner's key; empty if there is none. */
        String owner();

        void writeOwner(String value);

        void endConnections();
    }

    private final PrefixOwner owner;
    private final Redis redis;

    public SimulatedClaim(PrefixOwner owner, Redis redis) {
        this.owner = owner;
        this.redis = redis;
    }

    /** True if the first connection may be used. */
    public boolean take() {
        return owner.claimUntilOurs(this).succeeded();
    }

    /** Succeeds if a later connection may be used. */
    public Future<Void> check() {
        return owner.judge(redis.owner(), this, 0);
    }

    public void close() {
        owner.close();
    }

    public boolean isFenced() {
        return owner.isFenced();
    }

    public boolean isUndone() {
        return owner.isUndone();
    }

    public long othersClaim() {
        return owner.othersClaim();
    }

    @Override
    public LiveLogKeys keys() {
        return KEYS;
    }

    @Override
    public Future<String> get() {
        return Future.succeededFuture(redis.owner());
    }

    @Override
    public Future<String> replace(String found, String value) {
        if (found.equals(redis.owner())) {
            redis.writeOwner(value);
        }
        return get();
    }

    @Override
    public Future<Boolean> endOthers() {
        redis.endConnections();
        return Future.succeededFuture(true);
    }

    @Override
    public Future<?> forgetStreams() {
        return Future.failedFuture("all owners of a shard have the same streams");
    }

    @Override
    public Future<?> pause(long ms) {
        return Future.failedFuture("a chosen owner watches no beat");
    }
}
