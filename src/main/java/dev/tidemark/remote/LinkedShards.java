package dev.tidemark.remote;

import dev.tidemark.event.id.Problem;
import dev.tidemark.remote.link.IncomingLink;
import dev.tidemark.remote.link.OutgoingLink;
import dev.tidemark.remote.wire.Frames;
import dev.tidemark.remote.wire.Operation;
import dev.tidemark.remote.wire.Operations;
import dev.tidemark.remote.wire.WireIn;
import dev.tidemark.runtime.CallerContext;
import dev.tidemark.runtime.ClientMemory;
import dev.tidemark.runtime.Clock;
import dev.tidemark.runtime.EventLoop;
import dev.tidemark.runtime.VertxContexts;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** The shards as a node of a cluster reaches them: its own directly, and the others over one link to each node. Any thread. */
public final class LinkedShards implements Shards {
    /** Most long polls for subscriptions that share a connection. The rest of a link is left to appends. */
    public static final int POLLS_MAX = OutgoingLink.CALLS_MAX / 2;

    private static final @Nullable Object[] NO_ARGUMENTS = {};
    /** Time in which a shard that has left may still respond to a call that can't be repeated. */
    private static final long LEFT_MS = 1_000;

    public final LinkMetrics metrics = new LinkMetrics();

    private final Vertx vertx;
    private final Ports ports;
    private final ShardLocations locations;
    private final Operations operations;
    private final CallerContext callers;

    /** For each interface, the proxies of all shards. */
    private final Map<Class<?>, List<Object>> proxies = new HashMap<>();

    private final Map<String, OutgoingLink> links = new ConcurrentHashMap<>();
    private volatile boolean closed;

    /**
     * @param served the shards that are here at each moment
     * @param holdMs {@code cluster.hold}
     */
    public record Ports(
            ShardLocations locations,
            Map<Integer, ServedShard> served,
            Dialer dialer,
            long holdMs,
            ClientMemory memory,
            Clock clock) {}

    /**
     * @param interfaces all that can be called
     * @throws IllegalArgumentException naming a method or a type that can't go over a link
     */
    public LinkedShards(Vertx vertx, List<Class<?>> interfaces, Ports ports) {
        this.vertx = vertx;
        this.ports = ports;
        locations = ports.locations();
        operations = new Operations(interfaces);
        callers = CallerContext.of(vertx);
        for (Class<?> calls : interfaces) {
            proxies.put(
                    calls,
                    IntStream.range(0, locations.shards())
                            .mapToObj(shard -> proxy(shard, calls))
                            .toList());
        }
    }

    @Override
    public boolean hasNodeOutOfTouch() {
        return locations.hasNodeOutOfTouch();
    }

    @Override
    public int count() {
        return locations.shards();
    }

    @Override
    public <T> T at(int shard, Class<T> calls) {
        List<Object> known = proxies.get(calls);
        if (known == null) {
            throw new IllegalArgumentException(calls + " isn't registered; allowed are " + proxies.keySet());
        }
        return calls.cast(known.get(shard));
    }

    private Object proxy(int shard, Class<?> calls) {
        Object identity = new Object();
        InvocationHandler handler = (proxy, method, arguments) -> {
            Operation operation = operations.of(method);
            if (operation != null) {
                return call(new Frames.Call(shard, operation, arguments == null ? NO_ARGUMENTS : arguments));
            }
            return method.isDefault()
                    ? InvocationHandler.invokeDefault(proxy, method, arguments)
                    : method.invoke(identity, arguments);
        };
        return Proxy.newProxyInstance(calls.getClassLoader(), new Class<?>[] {calls}, handler);
    }

    // ---- calls of this node

    private Future<Object> call(Frames.Call call) {
        Context caller = vertx.getOrCreateContext();
        Promise<Object> result = callers.promise();
        attempt(call)
                .onComplete(
                        result::complete,
                        failure -> new ShardCall(
                                        call.shard(),
                                        storedWithoutResponse(call),
                                        () -> attempt(call),
                                        ports.holdMs(),
                                        loopOf(caller),
                                        ports.clock(),
                                        result)
                                .failed(failure));
        return result.future();
    }

    /** The {@code stored} field to report if a call that could be repeated never gets a response. */
    private static Problem.Stored storedWithoutResponse(Frames.Call call) {
        return call.operation().runsOnce() ? Problem.Stored.NO : Problem.Stored.UNKNOWN;
    }

    private EventLoop loopOf(Context caller) {
        return new EventLoop() {
            @Override
            public void post(Runnable task) {
                caller.runOnContext(here -> task.run());
            }

            @Override
            public Runnable schedule(long delayMs, Runnable task) {
                long timer = vertx.setTimer(delayMs, due -> post(task));
                return () -> vertx.cancelTimer(timer);
            }
        };
    }

    /**
     * Makes one attempt. A {@link Problem} is the call's final result; any other failure means that the call should be
     * repeated.
     */
    private Future<?> attempt(Frames.Call call) {
        int shard = call.shard();
        if (locations.isHere(shard)) {
            return callLocally(call);
        }
        if (closed) {
            return Future.failedFuture(Problem.unavailable(storedWithoutResponse(call), "this node stops"));
        }
        String url = locations.url(shard);
        if (url == null) {
            String awaited = locations.awaited(shard);
            return Future.failedFuture(awaited.isEmpty() ? "it has no owner" : "it waits for " + awaited);
        }
        try {
            return link(url)
                    .call(Frames.call(shard, call.operation(), call.arguments()))
                    .compose(response -> read(response, call.operation()), failure -> unanswered(call, failure));
        } catch (RuntimeException unsendable) {
            return Future.failedFuture(ServedShard.problem(unsendable));
        }
    }

    private static Future<Object> unanswered(Frames.Call call, Throwable failure) {
        return Future.failedFuture(
                call.operation().runsOnce() && OutgoingLink.mayHaveArrived(failure)
                        ? Problem.unavailable(Problem.Stored.UNKNOWN, String.valueOf(failure.getMessage()))
                        : failure);
    }

    private Future<Object> read(byte[] response, Operation operation) {
        if (Frames.isNotHere(response)) {
            locations.outdated();
            return Future.failedFuture(ServedShard.NOT_HERE);
        }
        WireIn in = new WireIn(response);
        try {
            return Future.succeededFuture(Frames.readResult(in, operation));
        } catch (RuntimeException | OutOfMemoryError failure) {
            return Future.failedFuture(ServedShard.problem(failure));
        } finally {
            metrics.payloads.add(in.payloads());
        }
    }

    private OutgoingLink link(String url) {
        OutgoingLink known = links.get(url);
        if (known != null && !known.isBroken()) {
            return known;
        }
        // Nodes come and go, and each may have a new address.
        links.forEach((other, link) -> {
            if (link.isBroken() || locations.isDead(other)) {
                links.remove(other, link);
                link.close();
            }
        });
        return links.computeIfAbsent(url, to -> {
            Context own = VertxContexts.create(vertx);
            OutgoingLink link = new OutgoingLink(own, to, locations, metrics, ports.clock());
            link.dial(ports.dialer());
            return link;
        });
    }

    /** Cuts the links to other nodes. Calls to these fail from now on. */
    public Future<Void> close() {
        closed = true;
        links.values().forEach(OutgoingLink::close);
        return Future.succeededFuture();
    }

    // ---- calls to the shards of this node

    /**
     * Calls a shard of this node. A shard refuses some calls before it is known to have left, so a failure counts only
     * if the shard is still here.
     */
    private Future<?> callLocally(Frames.Call call) {
        ServedShard shard = ports.served().get(call.shard());
        if (shard == null || !locations.isHere(call.shard())) {
            return Future.failedFuture(ServedShard.NOT_HERE);
        }
        boolean once = call.operation().runsOnce();
        Future<?> called = once
                ? shard.callOnce(call.operation(), call.arguments(), callers, () -> vertx.timer(LEFT_MS))
                : shard.call(call.operation(), call.arguments(), callers);
        return called.recover(failure -> Future.failedFuture(
                failure instanceof ServedShard.NotHere
                                || (!locations.isHere(call.shard()) && (!once || ServedShard.storedNothing(failure)))
                        ? ServedShard.NOT_HERE
                        : ServedShard.problem(failure)));
    }

    /**
     * Serves the calls that another node sends over a connection. Called on the connection's context.
     *
     * @param stop cuts the connection when it completes
     * @return completes when the connection has ended
     */
    public Future<Void> serve(LinkSocket socket, Future<?> stop) {
        return new IncomingLink(
                        vertx.getOrCreateContext(), socket, operations, this::callLocally, metrics, ports.memory())
                .run(stop);
    }
}
