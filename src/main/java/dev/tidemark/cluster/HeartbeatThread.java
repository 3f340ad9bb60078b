package dev.tidemark.cluster;

import dev.tidemark.runtime.CallerContext;
import dev.tidemark.runtime.EventLoop;
import dev.tidemark.runtime.VertxContexts;
import dev.tidemark.runtime.VertxLoops;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import java.util.function.Supplier;

/**
 * An event loop that runs only a node's heartbeats. On a loop shared with shards and clients, a busy node's heartbeats
 * would be so late that others would consider it dead. The loop has a Vert.x instance of its own, because an instance
 * assigns work to all its loops in rotation.
 *
 * @param vertx the instance of the heartbeats
 * @param main the instance of everything else
 */
public record HeartbeatThread(Vertx vertx, Vertx main, EventLoop loop, Probe probe) {
    public static Future<HeartbeatThread> start(Vertx own, Vertx main, Supplier<Probe> probe) {
        Promise<HeartbeatThread> started = CallerContext.of(main).promise();
        VertxContexts.create(own)
                .runOnContext(there ->
                        started.complete(new HeartbeatThread(own, main, new VertxLoops(own).loop(), probe.get())));
        return started.future();
    }

    /**
     * Wraps a host so that the heartbeat thread can call it. The work runs on an event loop of the main instance, and
     * the results come back on the heartbeat thread.
     */
    public ShardHost calling(ShardHost host) {
        Context there = VertxContexts.create(main);
        return new ShardHost() {
            private Future<Void> call(Supplier<Future<Void>> task) {
                Promise<Void> done = Promise.promise();
                there.runOnContext(here -> Future.<Void>succeededFuture()
                        .compose(now -> task.get())
                        .onComplete(result -> loop.post(() -> done.handle(result))));
                return done.future();
            }

            @Override
            public Future<Void> flush(int shard) {
                return call(() -> host.flush(shard));
            }

            @Override
            public Future<Void> prepare(int shard, long epoch) {
                return call(() -> host.prepare(shard, epoch));
            }

            @Override
            public Future<Void> start(int shard, long epoch, boolean doubted) {
                return call(() -> host.start(shard, epoch, doubted));
            }

            @Override
            public Future<Void> stop(int shard, boolean inOrder) {
                return call(() -> host.stop(shard, inOrder));
            }

            @Override
            public Future<Void> stopLast(int shard, long spentMs) {
                return call(() -> host.stopLast(shard, spentMs));
            }

            @Override
            public Status status() {
                return host.status();
            }
        };
    }
}
