package dev.tidemark.erase;

import dev.tidemark.runtime.EventLoop;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.Iterator;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.stream.IntStream;

/** Runs an asynchronous task for each item of a list, a few at a time. One event loop. */
final class BoundedParallel {
    private static final int AT_ONCE = 32;

    private BoundedParallel() {}

    /** Never fails. Ends early when the shard stops. */
    static <T> Future<?> run(
            ErasePorts ports, List<T> all, Function<T, Future<?>> work, BiConsumer<T, Throwable> failed) {
        Iterator<T> left = all.iterator();
        return Future.join(IntStream.range(0, Math.min(AT_ONCE, all.size()))
                .mapToObj(lane -> {
                    Promise<Void> done = Promise.promise();
                    next(
                            ports,
                            left,
                            one -> Future.succeededFuture(one)
                                    .compose(work::apply)
                                    .onFailure(failure -> failed.accept(one, failure)),
                            done);
                    return done.future();
                })
                .toList());
    }

    private static <T> void next(ErasePorts ports, Iterator<T> left, Function<T, Future<?>> work, Promise<Void> done) {
        if (!left.hasNext() || ports.stopping().getAsBoolean()) {
            done.complete();
            return;
        }
        EventLoop loop = ports.loops().loop();
        work.apply(left.next()).onComplete(ended -> loop.post(() -> next(ports, left, work, done)));
    }
}
