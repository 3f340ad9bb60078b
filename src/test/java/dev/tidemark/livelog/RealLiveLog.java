package dev.tidemark.livelog;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import dev.tidemark.livelog.redis.PrefixOwner;
import dev.tidemark.livelog.redis.RedisAddress;
import dev.tidemark.livelog.redis.RedisLiveLog;
import dev.tidemark.livelog.redis.RedisSettings;
import dev.tidemark.runtime.Clock;
import dev.tidemark.support.Waiting;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.internal.VertxInternal;
import java.util.function.Supplier;

/** A live log on a Redis of a test, with an event loop for an appender. */
public final class RealLiveLog implements AutoCloseable {
    static final PrefixOwner OWNER = new PrefixOwner("test0001", "/data/of/the/test", 0);

    private final Vertx vertx = Vertx.vertx();
    private final Context loop = ((VertxInternal) vertx).createEventLoopContext();
    private final RedisLiveLog log;

    public RealLiveLog(RedisSettings settings) {
        this(settings, OWNER);
    }

    public RealLiveLog(RedisSettings settings, PrefixOwner owner) {
        this(settings, owner, Clock.system());
    }

    RealLiveLog(RedisSettings settings, PrefixOwner owner, Clock clock) {
        log = new RedisLiveLog(vertx, settings, owner, clock);
    }

    /** Settings for a test that isn't about timeouts. On a busy machine, a JVM's first connection outlasts the default ones. */
    public static RedisSettings patient(RedisAddress address) {
        int ms = Waiting.DEADLINE_MS;
        return RedisSettings.of(address).withTimeouts(ms, ms, ms);
    }

    public RedisLiveLog log() {
        return log;
    }

    public Vertx vertx() {
        return vertx;
    }

    @CanIgnoreReturnValue
    public <T> Future<T> onLoop(Supplier<Future<T>> call) {
        Promise<T> promise = Promise.promise();
        loop.runOnContext(none -> {
            try {
                call.get().onComplete(promise);
            } catch (RuntimeException e) {
                promise.fail(e);
            }
        });
        return promise.future();
    }

    public StripeAppender appender() {
        return appender(() -> {});
    }

    public StripeAppender appender(Runnable onClosed) {
        return LiveLogContract.await(onLoop(() -> log.connect(onClosed)));
    }

    @Override
    public void close() {
        LiveLogContract.await(log.close().compose(none -> vertx.close()));
    }
}
