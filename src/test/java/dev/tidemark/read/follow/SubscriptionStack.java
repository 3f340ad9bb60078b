package dev.tidemark.read.follow;

import dev.tidemark.cluster.NodeStreams;
import dev.tidemark.collect.CollectedReads;
import dev.tidemark.event.filter.Filter;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.read.ConnectionScheduler;
import dev.tidemark.read.ManyStreamPorts;
import dev.tidemark.read.Parking;
import dev.tidemark.read.ParkingSubscription;
import dev.tidemark.read.ReadLimits;
import dev.tidemark.read.Reads;
import dev.tidemark.read.StreamReads;
import dev.tidemark.read.SubscribeRequest;
import dev.tidemark.read.Subscriber;
import dev.tidemark.read.Subscription;
import dev.tidemark.read.World;
import dev.tidemark.relay.Relays;
import dev.tidemark.relay.SimulatedNode;
import dev.tidemark.runtime.ClientMemory;
import dev.tidemark.runtime.TimingWheel;
import dev.tidemark.search.KeyIndexes;
import dev.tidemark.search.NewestBy;
import dev.tidemark.search.Search;
import dev.tidemark.search.SearchMetrics;
import dev.tidemark.search.SieveCache;
import dev.tidemark.stream.StripeTails;
import java.lang.reflect.Proxy;
import java.util.Map;
import java.util.Random;
import java.util.function.BiFunction;

/** An engine of subscriptions under some wrappers, over a {@link World}. A subscription that may park does so in each rest. */
final class SubscriptionStack {
    static final ReadLimits PACE = new ReadLimits(100, 100_000, 10, 10_000, 50, 3, 1_000);

    private static final long RING_BYTES = 64 << 10;

    enum Engine {
        SERVER,
        CLUSTER
    }

    /** The wrappers, from the outside in. All but {@link #NONE} and {@link #PENDING} end with that for collections. */
    enum Wrappers {
        NONE,
        PENDING,
        COLLECTED,
        FILTERED,
        PARKING,
        PARKING_FILTERED,
        SHARED,
        SHARED_FILTERED,
        NEWEST_FILTERED,
        SHARED_NEWEST_FILTERED;

        boolean filters() {
            return name().endsWith("FILTERED");
        }

        /** Most events that come before the subscriber is asked again if it has room. A scan of keys has the pages of a search. */
        int pageEvents() {
            return name().contains("NEWEST") ? 8_192 : 10;
        }

        boolean isShared() {
            return name().startsWith("SHARED");
        }

        boolean parks() {
            return isShared() || name().startsWith("PARKING");
        }
    }

    final World world;
    final StreamReads shard;

    boolean mayPark = true;

    private final Wrappers wrappers;
    private final Relays relays;
    private final Reads reads;
    private final TimingWheel wheel;
    private final Parking parking;
    private final KeyIndexes indexes;
    private final SieveCache sieves = new SieveCache();

    SubscriptionStack(World world, Engine engine, Wrappers wrappers) {
        this.world = world;
        this.wrappers = wrappers;
        shard = new StreamReads(withKeepers(world.ports()), PACE, ClientMemory.unlimited());
        SimulatedNode node =
                new SimulatedNode(world, shard, new Random(1), new Relays.Options(RING_BYTES, 4 << 20, 1, 8, PACE));
        relays = node.relays;
        Reads bare = engine == Engine.SERVER ? shard : new NodeStreams(Map.of(), node, relays);
        reads = wrappers == Wrappers.NONE || wrappers == Wrappers.PENDING
                ? bare
                : new CollectedReads(bare, () -> world);
        wheel = new TimingWheel(world.monotonicNs());
        indexes = new KeyIndexes(ClientMemory.unlimited(), world.ports().workers(), () -> world, world);
        parking = new Parking(
                reads, ManyStreamPorts.of(world, 2, shard::countParked), ClientMemory.unlimited(), world, wheel);
    }

    /** Adds keepers that are in charge while Redis is reachable, and cache nothing. */
    private StreamReads.Ports withKeepers(StreamReads.Ports of) {
        StripeTails keepers = (StripeTails) Proxy.newProxyInstance(
                getClass().getClassLoader(),
                new Class<?>[] {StripeTails.class},
                (proxy, method, with) -> method.getName().equals("isInCharge") ? !world.redisAway : null);
        return new StreamReads.Ports(
                of.streams(),
                of.archives(),
                of.liveLog(),
                of.workers(),
                of.farWorkers(),
                of.searchWorkers(),
                keepers,
                of.tailTimeoutMs(),
                of.loops(),
                of.folds(),
                of.behind(),
                of.clock());
    }

    Subscription subscribe(StreamName name, SubscribeRequest request, Subscriber subscriber) {
        BiFunction<SubscribeRequest, Subscriber, Subscription> ordinary = (asked, to) -> wrappers.filters()
                ? search(name).subscribe(asked, 1 << 30, sieves, to, found -> {}, !asked.equals(request))
                : reads.subscribe(name, asked, to);
        if (wrappers == Wrappers.PENDING) {
            PendingSubscription pending = new PendingSubscription(subscriber);
            world.post(() -> pending.begin(to -> ordinary.apply(request, to)));
            return pending;
        }
        if (wrappers.isShared()) {
            return new ParkingSubscription(
                    name, request, subscriber, ordinary, new ConnectionScheduler(() -> true, world), parking);
        }
        return wrappers.parks()
                ? parking.subscribe(name, request, subscriber, ordinary)
                : ordinary.apply(request, subscriber);
    }

    /** A search whose filter lets all events pass. */
    private Search search(StreamName name) {
        Search.Client client = new Search.Client() {
            @Override
            public void later(Runnable step) {
                world.post(step);
            }

            @Override
            public boolean isConnected() {
                return true;
            }

            @Override
            public void skipped(long bytes) {}
        };
        return new Search(
                reads,
                name,
                Filter.parse("!@.absent"),
                wrappers.name().contains("NEWEST") ? new NewestBy("@.absent", indexes) : null,
                client,
                new SearchMetrics(),
                ClientMemory.unlimited());
    }

    /** Lets everything happen that is under way, and a little time pass. */
    void rest() {
        for (int ms = 0; ms < 30; ms++) {
            world.drain().elapse(1);
            if (mayPark) {
                wheel.advance(world.monotonicNs());
            }
        }
        world.drain();
    }

    /** Lets the longest pause between two tries pass, and the longest poll. */
    void restLong() {
        for (int i = 0; i < 25; i++) {
            world.elapse(1_000);
            rest();
        }
    }

    /** Number of subscriptions, parked ones included. */
    long subscriptions() {
        return shard.subscriptions() + relays.subscriptions() + parking.count();
    }
}
