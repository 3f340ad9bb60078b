package dev.tidemark.simulation;

import dev.tidemark.event.id.StreamName;
import dev.tidemark.read.ConnectionScheduler;
import dev.tidemark.read.Parking;
import dev.tidemark.read.ParkingSubscription;
import dev.tidemark.read.Reads;
import dev.tidemark.read.SubscribeRequest;
import dev.tidemark.read.Subscriber;
import dev.tidemark.read.Subscription;
import dev.tidemark.runtime.Clock;
import dev.tidemark.runtime.EventLoop;
import dev.tidemark.runtime.TimingWheel;
import dev.tidemark.runtime.VertxLoops;
import dev.tidemark.search.Search;
import dev.tidemark.search.SieveCache;
import io.vertx.core.Vertx;
import java.util.function.BooleanSupplier;

/** A connection that many subscriptions share, without its socket. Made on an event loop of its process. */
final class SharedConnection {
    final Parking parking;
    final EventLoop loop = VertxLoops.of(Vertx.currentContext());
    /** Number of batches that the buffer still takes. */
    long room = Long.MAX_VALUE;

    final ConnectionScheduler turns = new ConnectionScheduler(() -> room > 0, loop);
    private final Reads reads;
    private final Clock clock;
    private final TimingWheel wheel;
    /** Ends the ticks. */
    Runnable close;

    Runnable onWake = () -> {};

    SharedConnection(Owner process) {
        reads = process.backend().reads();
        clock = process.machine.clock();
        wheel = new TimingWheel(clock.monotonicNs());
        parking = new Parking(reads, process.backend().manyReads(), process.machine.memory().clients, loop, wheel);
        tick();
    }

    private void tick() {
        wheel.advance(clock.monotonicNs());
        close = loop.schedule(TimingWheel.TICK_MS, this::tick);
    }

    /** Subscribes like a page, which has the connection to itself. */
    Subscription subscribeAlone(StreamName name, SubscribeRequest request, Subscriber subscriber) {
        return parking.subscribe(name, request, subscriber, (asked, to) -> {
            if (!asked.equals(request)) {
                onWake.run();
            }
            return reads.subscribe(name, asked, to);
        });
    }

    /** Subscribes through a search, on this shared connection. */
    Subscription subscribe(Search search, SubscribeRequest request, Subscriber subscriber, BooleanSupplier isCaughtUp) {
        return new ParkingSubscription(
                search.name(),
                request,
                subscriber,
                (asked, to) ->
                        search.subscribe(asked, 1 << 20, new SieveCache(), to, found -> {}, isCaughtUp.getAsBoolean()),
                turns,
                parking);
    }

    Subscription subscribe(StreamName name, SubscribeRequest request, Subscriber subscriber) {
        return new ParkingSubscription(
                name, request, subscriber, (asked, to) -> reads.subscribe(name, asked, to), turns, parking);
    }
}
