package dev.tidemark.client;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.BiConsumer;
import java.util.function.BiFunction;
import java.util.function.Function;

/** The future of a {@link Producer#send}, or a stage that depends on one. Records if the program has seen its failure. */
final class SendFuture<T> extends CompletableFuture<T> {
    private final UnseenFailures.Watch watch;
    private final SendBuffer buffer;

    SendFuture(UnseenFailures.Watch watch, SendBuffer buffer) {
        this.watch = watch;
        this.buffer = buffer;
    }

    @Override
    public <U> CompletableFuture<U> newIncompleteFuture() {
        return new SendFuture<>(watch, buffer);
    }

    @Override
    public T get() throws InterruptedException, ExecutionException {
        buffer.notifyUntil(this, Long.MAX_VALUE);
        try {
            return super.get();
        } catch (ExecutionException e) {
            watch.seen();
            throw e;
        }
    }

    @Override
    public T get(long timeout, TimeUnit unit) throws InterruptedException, ExecutionException, TimeoutException {
        long beganNs = System.nanoTime();
        buffer.notifyUntil(this, unit.toNanos(timeout));
        try {
            return super.get(unit.toNanos(timeout) - (System.nanoTime() - beganNs), TimeUnit.NANOSECONDS);
        } catch (ExecutionException e) {
            watch.seen();
            throw e;
        }
    }

    @Override
    public T join() {
        buffer.notifyUntil(this, Long.MAX_VALUE);
        try {
            return super.join();
        } catch (CompletionException e) {
            watch.seen();
            throw e;
        }
    }

    @Override
    public T getNow(T absent) {
        return isDone() ? join() : absent;
    }

    @Override
    public CompletableFuture<T> whenComplete(BiConsumer<? super T, ? super Throwable> step) {
        watch.seen();
        return super.whenComplete(step);
    }

    @Override
    public CompletableFuture<T> whenCompleteAsync(BiConsumer<? super T, ? super Throwable> step) {
        watch.seen();
        return super.whenCompleteAsync(step);
    }

    @Override
    public CompletableFuture<T> whenCompleteAsync(BiConsumer<? super T, ? super Throwable> step, Executor executor) {
        watch.seen();
        return super.whenCompleteAsync(step, executor);
    }

    @Override
    public <U> CompletableFuture<U> handle(BiFunction<? super T, Throwable, ? extends U> step) {
        watch.seen();
        return super.handle(step);
    }

    @Override
    public <U> CompletableFuture<U> handleAsync(BiFunction<? super T, Throwable, ? extends U> step) {
        watch.seen();
        return super.handleAsync(step);
    }

    @Override
    public <U> CompletableFuture<U> handleAsync(BiFunction<? super T, Throwable, ? extends U> step, Executor executor) {
        watch.seen();
        return super.handleAsync(step, executor);
    }

    @Override
    public CompletableFuture<T> exceptionally(Function<Throwable, ? extends T> step) {
        watch.seen();
        return super.exceptionally(step);
    }

    @Override
    public CompletableFuture<T> exceptionallyAsync(Function<Throwable, ? extends T> step) {
        watch.seen();
        return super.exceptionallyAsync(step);
    }

    @Override
    public CompletableFuture<T> exceptionallyAsync(Function<Throwable, ? extends T> step, Executor executor) {
        watch.seen();
        return super.exceptionallyAsync(step, executor);
    }
}
