package dev.tidemark.relay;

import dev.tidemark.event.id.Problem;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.read.StreamReads;
import dev.tidemark.read.SubscribeRequest;
import dev.tidemark.read.Subscriber;
import dev.tidemark.read.Subscription;
import dev.tidemark.read.World;
import dev.tidemark.remote.LocalReads;
import dev.tidemark.remote.ShardReads;
import dev.tidemark.remote.Shards;
import dev.tidemark.remote.wire.Operation;
import dev.tidemark.remote.wire.Operations;
import dev.tidemark.runtime.ClientMemory;
import dev.tidemark.runtime.EventLoop;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.lang.reflect.Proxy;
import java.util.List;
import java.util.Random;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;

/**
 * The relays of a node with two event loops, over the real reads of a {@link World}.
 *
 * <p>Fault model: a call and its answer take their time; a call may fail before or after it has run, and may run twice; the owner may be
 * away.
 */
public final class SimulatedNode implements Shards, Relays.Owners {
    private static final Operations OPERATIONS = new Operations(List.of(ShardReads.class));

    public final Relays relays;

    /** One call in so many meets a fault; 0 for none. */
    int faultsEvery;

    /** Pages that have been read arrive only once this is complete. */
    Future<Void> pagesArrive = Future.succeededFuture();

    /** The second event loop is busy until this is complete. */
    Future<Void> secondLoopRuns = Future.succeededFuture();

    boolean away;

    /** True while each call fails with an error that no retry mends. */
    boolean broken;

    int starts;
    int pages;
    /** Most calls that didn't wait and were under way at once. */
    int readsMax;

    private final World world;
    private final Random random;
    private final ShardReads local;
    private final List<EventLoop> loops = List.of(new Loop(), new Loop());
    private int loop;
    private int reads;

    private final class Loop implements EventLoop {
        @Override
        public void post(Runnable task) {
            Future<Void> free = this == loops.get(1) ? secondLoopRuns : Future.succeededFuture();
            free.onComplete(now -> world.post(task));
        }

        @Override
        public Runnable schedule(long delayMs, Runnable task) {
            return world.schedule(delayMs, task);
        }
    }

    SimulatedNode(World world, Random random, Relays.Options options) {
        this(world, world.reads(), random, options);
    }

    public SimulatedNode(World world, StreamReads reads, Random random, Relays.Options options) {
        this.world = world;
        this.random = random;
        local = new LocalReads(world, reads, () -> world);
        Upstream upstream = new ShardUpstream(this, () -> world);
        relays = new Relays(
                upstream, this, options, new AtomicLong(), ClientMemory.unlimited(), () -> loops.get(loop), world);
    }

    Subscription subscribe(int onLoop, SubscribeRequest request, Subscriber subscriber) {
        loop = onLoop;
        return relays.subscribe(world.id.name(), request, subscriber);
    }

    @Override
    public int count() {
        return 1;
    }

    @Override
    public <T> T at(int shard, Class<T> calls) {
        return calls.cast(Proxy.newProxyInstance(
                calls.getClassLoader(), new Class<?>[] {calls}, (proxy, method, with) -> {
                    Operation operation = OPERATIONS.of(method);
                    Supplier<Future<Object>> run =
                            () -> operation.invoke(local, with).map(result -> result);
                    if (!method.getName().equals("page")) {
                        starts += method.getName().equals("start") ? 1 : 0;
                        return call(run);
                    }
                    long waitMs = (Long) with[4];
                    int counted = waitMs == 0 ? 1 : 0;
                    pages++;
                    reads += counted;
                    readsMax = Math.max(readsMax, reads);
                    return call(run).eventually(() -> pagesArrive).andThen(ended -> reads -= counted);
                }));
    }

    private <T> Future<T> call(Supplier<Future<T>> call) {
        Promise<T> answer = Promise.promise();
        later(() -> {
            Future<T> result = broken ? Future.failedFuture("broken") : isFault() ? unavailable() : call.get();
            result.transform(first -> isFault() && !away ? call.get() : result)
                    .onComplete(last -> later(() -> answer.handle(isFault() ? unavailable() : last)));
        });
        return answer.future();
    }

    private boolean isFault() {
        return away || (faultsEvery > 0 && random.nextInt(faultsEvery) == 0);
    }

    private static <T> Future<T> unavailable() {
        return Future.failedFuture(new Problem(Problem.Kind.UNAVAILABLE, "the call broke off"));
    }

    private void later(Runnable task) {
        world.post(random.nextInt(3) == 0 ? () -> later(task) : task);
    }

    @Override
    public boolean isServed(StreamName name) {
        return !away;
    }
}
