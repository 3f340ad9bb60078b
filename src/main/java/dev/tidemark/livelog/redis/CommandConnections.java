package dev.tidemark.livelog.redis;

import dev.tidemark.livelog.LiveLogException;
import dev.tidemark.livelog.LiveLogException.Kind;
import dev.tidemark.runtime.Clock;
import dev.tidemark.runtime.VertxContexts;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;

/** The few connections that reads, trims and admin commands share. Any thread. */
final class CommandConnections {

    /** Time after a failed attempt to connect, in which calls fail with the same error. */
    private static final long RETRY_AFTER_MS = 100;

    private final Vertx vertx;
    private final RedisSettings settings;
    private final Clock clock;
    private final Supplier<Future<RedisRanges>> connect;
    private final List<Slot> slots;
    private volatile boolean closed;

    /** @param connect makes a connection on the caller's event loop */
    CommandConnections(Vertx vertx, RedisSettings settings, Clock clock, Supplier<Future<RedisRanges>> connect) {
        this.vertx = vertx;
        this.settings = settings;
        this.clock = clock;
        this.connect = connect;
        slots = Stream.generate(Slot::new).limit(RedisSettings.READ_CONNECTIONS).toList();
    }

    boolean isClosed() {
        return closed;
    }

    Future<Void> close() {
        closed = true;
        return Future.join(slots.stream().map(Slot::close).toList()).mapEmpty();
    }

    /**
     * Calls {@code command} with one of the connections, on that connection's event loop; the result comes on the caller's context. A call never waits for a
     * pool, but goes to the connection with the fewest calls. If that connection has too many, the call is refused at once. A closed connection is replaced.
     */
    <T> Future<T> use(Function<RedisRanges, Future<T>> command) {
        Slot slot = slots.stream()
                .min(Comparator.comparingInt(one -> one.calls.get()))
                .orElseThrow();
        Context caller = vertx.getOrCreateContext();
        if (slot.calls.incrementAndGet() > settings.commandsMax()) {
            slot.calls.decrementAndGet();
            return VertxContexts.failed(caller, new LiveLogException(Kind.NOT_SENT, "too many reads of Redis at once"));
        }
        Promise<T> promise = VertxContexts.promise(caller);
        slot.context.runOnContext(none -> slot.link().compose(command).onComplete(done -> {
            slot.calls.decrementAndGet();
            boolean typed = done.succeeded() || done.cause() instanceof RuntimeException;
            promise.complete(done.result(), typed ? done.cause() : RedisErrors.of(done.cause()));
        }));
        return promise.future();
    }

    /** One connection on an event loop of its own, or the attempt to make one. */
    private final class Slot {
        private final Context context = VertxContexts.create(vertx);
        /** Number of calls in flight; any thread. */
        private final AtomicInteger calls = new AtomicInteger();

        // Written and read on the context only.
        private Future<RedisRanges> link =
                Future.failedFuture(new LiveLogException(Kind.NOT_SENT, "there was no connection yet"));
        private long failedAtNs = clock.monotonicNs() - TimeUnit.MILLISECONDS.toNanos(RETRY_AFTER_MS);

        Future<RedisRanges> link() {
            if (closed) {
                return VertxContexts.failed(context, new LiveLogException(Kind.NOT_SENT, "the live log is closed"));
            }
            boolean broken = link.succeeded() && !link.result().link.isOpen();
            boolean retry =
                    link.failed() && clock.monotonicNs() - failedAtNs >= TimeUnit.MILLISECONDS.toNanos(RETRY_AFTER_MS);
            if (broken || retry) {
                link = connect.get().onFailure(failure -> failedAtNs = clock.monotonicNs());
            }
            return link;
        }

        Future<Void> close() {
            Promise<Void> done = Promise.promise();
            context.runOnContext(none -> {
                link.onSuccess(redis -> redis.link.close());
                done.complete();
            });
            return done.future();
        }
    }
}
