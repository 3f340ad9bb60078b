package dev.tidemark.cluster;

import dev.tidemark.runtime.Clock;
import dev.tidemark.runtime.EventLoop;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.function.BooleanSupplier;
import java.util.function.IntSupplier;
import java.util.function.Supplier;

/**
 * The time and the network of a simulated server.
 *
 * @param pauseMs gives the time until the next step; anything may happen meanwhile, unless it is 0
 */
record SimulatedMachine(
        Clock clock, EventLoop loop, IntSupplier pauseMs, BooleanSupplier reachesRedis, BooleanSupplier reachesTier) {

    /** A machine without faults. The caller runs the loop, one step at a time. */
    static SimulatedMachine stepwise(Clock clock, EventLoop loop) {
        return new SimulatedMachine(clock, loop, () -> 0, () -> true, () -> true);
    }

    /** Takes a step in a task of its own, so that no future swallows a broken invariant. */
    <T> Future<T> step(Supplier<Future<T>> step) {
        Promise<T> done = Promise.promise();
        Runnable task = () -> step.get().onComplete(done);
        int ms = pauseMs.getAsInt();
        if (ms == 0) {
            loop.post(task);
        } else {
            loop.schedule(ms, task);
        }
        return done.future();
    }

    /** A step that fails while the tier is away. */
    <T> Future<T> atTier(Supplier<Future<T>> step) {
        return step(() -> reachesTier.getAsBoolean() ? step.get() : Future.failedFuture("the tier is away"));
    }

    Future<Void> pause(long ms) {
        Promise<Void> passed = Promise.promise();
        loop.schedule(ms, passed::complete);
        return passed.future();
    }

    Future<Void> within(long ms, Future<Void> step) {
        Promise<Void> done = Promise.promise();
        loop.schedule(ms, () -> done.tryFail("no answer in time"));
        step.onSuccess(done::tryComplete).onFailure(done::tryFail);
        return done.future();
    }
}
