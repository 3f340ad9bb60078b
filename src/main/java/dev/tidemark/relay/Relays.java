package dev.tidemark.relay;

import dev.tidemark.event.id.StreamName;
import dev.tidemark.read.ReadLimits;
import dev.tidemark.read.SubscribeRequest;
import dev.tidemark.read.Subscriber;
import dev.tidemark.read.Subscription;
import dev.tidemark.read.View;
import dev.tidemark.remote.ShardReads;
import dev.tidemark.runtime.ClientMemory;
import dev.tidemark.runtime.Clock;
import dev.tidemark.runtime.EventLoop;
import io.vertx.core.Future;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;

/**
 * The subscriptions of a node, to streams of any node. Has one {@link Relay} for each stream and view with subscribers.
 * Any event loop.
 *
 * <p>The rings share one memory limit in equal parts. A relay notices within {@link Relay#POLL_MS} that its part has
 * shrunk.
 */
public final class Relays {
    static final String LATEST = "latest";

    /** A node's local knowledge of a stream's owner. Any thread. */
    public interface Owners {
        /** True if some node serves the stream now. */
        boolean isServed(StreamName name);
    }

    /**
     * @param bytesMax bound for the rings of all relays
     * @param ringBytesMax bound for one ring
     * @param shards number of the cluster's shards
     * @param callsMax most starts under way at a shard, and most reads of subscribers that their ring can't serve
     */
    public record Options(long bytesMax, long ringBytesMax, int shards, int callsMax, ReadLimits limits) {
        /** Divisor of {@code memory.max}: the rings may take one such part. */
        private static final int MEMORY_PART = 8;

        public static Options of(long memoryMax, int shards, ReadLimits limits) {
            return new Options(memoryMax / MEMORY_PART, 4 << 20, shards, 8, limits);
        }
    }

    final Upstream upstream;
    final Owners owners;
    final ReadLimits limits;
    final CallLimiter reads;
    final ClientMemory memory;
    final AtomicLong bytes;
    final AtomicLong subscriptions = new AtomicLong();
    final AtomicLong catchingUp = new AtomicLong();

    private final Options options;
    private final Starts starts;
    private final EventLoop.Current loops;
    private final Clock clock;
    /** Changed under this object's lock. */
    private final Map<Relay.Key, Relay> relays = new ConcurrentHashMap<>();

    /** @param bytes counts the heap that the rings take */
    public Relays(
            Upstream upstream,
            Owners owners,
            Options options,
            AtomicLong bytes,
            ClientMemory memory,
            EventLoop.Current loops,
            Clock clock) {
        this.memory = memory;
        this.upstream = upstream;
        this.owners = owners;
        this.options = options;
        this.bytes = bytes;
        this.loops = loops;
        this.clock = clock;
        limits = options.limits;
        reads = new CallLimiter(options.shards, options.callsMax);
        starts = new Starts(upstream, new CallLimiter(options.shards, options.callsMax));
    }

    /** See {@link Reads#subscribe}. */
    public Subscription subscribe(StreamName name, SubscribeRequest request, Subscriber subscriber) {
        EventLoop loop = loops.loop();
        RelayedSupply supply = new RelayedSupply(this, name, request, subscriber, loop);
        subscriptions.incrementAndGet();
        starts.find(loop, name, request, supply);
        return supply.subscription;
    }

    /** @param latest true if {@code start} is the stream's end, where a new relay can begin */
    synchronized Branch join(ShardReads.Start start, View view, boolean latest, EventLoop loop, RelayedSupply member) {
        Relay.Key key = new Relay.Key(start.stream(), view);
        Relay relay = relays.get(key);
        if (relay == null) {
            relay = new Relay(this, key, start.parts(), loop);
            if (latest) {
                relay.beginAt(start);
            } else {
                loop.post(relay::findEnd);
            }
            relays.put(key, relay);
        }
        Branch branch = relay.branches.stream()
                .filter(one -> one.loop.equals(loop))
                .findAny()
                .orElse(null);
        if (branch == null) {
            branch = new Branch(relay, loop, clock, limits);
            relay.branches.add(branch);
            // Until its first round, the branch counts as one that has offered nothing.
            branch.request();
        }
        branch.rounds.join(member);
        return branch;
    }

    synchronized void leave(Branch branch) {
        if (!branch.rounds.leave()) {
            return;
        }
        Relay relay = branch.relay;
        relay.branches.remove(branch);
        if (relay.branches.isEmpty()) {
            forget(relay);
            relay.close();
        } else {
            relay.branchMoved();
        }
    }

    /** Removes a relay, so that the stream's next subscriber gets a new one. */
    synchronized void forget(Relay relay) {
        relays.remove(relay.key, relay);
    }

    /** The bytes that each ring may keep now. */
    long ringBytesMax() {
        return Math.min(options.ringBytesMax, options.bytesMax / Math.max(1, relays.size()));
    }

    /** Runs a call of the upstream. An exception fails the result. */
    static <T> Future<T> attempt(Supplier<Future<T>> call) {
        try {
            return call.get();
        } catch (RuntimeException e) {
            return Future.failedFuture(e);
        }
    }

    /** Number of relays. */
    public int count() {
        return relays.size();
    }

    /** Bytes that all rings take. */
    public long bytes() {
        return bytes.get();
    }

    /** Adds parked subscriptions to {@link #subscriptions()}. Any thread. */
    public void countParked(int more) {
        subscriptions.addAndGet(more);
    }

    /** Number of subscriptions under way. */
    public long subscriptions() {
        return subscriptions.get();
    }

    /** Number of subscriptions that are catching up, from their start or because they fell behind. */
    public long subscriptionsBehind() {
        return catchingUp.get();
    }
}
