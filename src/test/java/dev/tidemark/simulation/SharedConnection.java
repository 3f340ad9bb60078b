package dev.tidemark.simulation;

import dev.tidemark.event.id.StreamName;
import dev.tidemark.read.ConnectionScheduler;
import dev.tidemark.read.Parking;
import dev.tidemark.read.Reads;
import dev.tidemark.read.SharedSubscription;
import dev.tidemark.read.SubscribeRequest;
import dev.tidemark.read.Subscriber;
import dev.tidemark.read.Subscription;
import dev.tidemark.runtime.EventLoop;
import dev.tidemark.runtime.VertxLoops;
import io.vertx.core.Vertx;

/** A connection that many subscriptions share, without its socket. Made on an event loop of its process. */
final class SharedConnection {
    final Parking parking;
    final EventLoop loop = VertxLoops.of(Vertx.currentContext());
    /** Number of batches that the buffer still takes. */
    long room = Long.MAX_VALUE;

    final ConnectionScheduler turns = new ConnectionScheduler(() -> room > 0, loop);
    private final Reads reads;

    SharedConnection(Owner process) {
        reads = process.backend().reads();
        parking = new Parking(reads, process.backend().manyReads().idleMs(), process.machine.memory().clients, loop);
    }

    Subscription subscribe(StreamName name, SubscribeRequest request, Subscriber subscriber) {
        return new SharedSubscription(
                name, request, subscriber, (asked, to) -> reads.subscribe(name, asked, to), turns, parking);
    }
}
