package dev.tidemark.relay;

import dev.tidemark.event.id.StreamName;
import dev.tidemark.read.SubscribeRequest;
import dev.tidemark.runtime.EventLoop;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Finds the starts of subscriptions, a few at a time. Equal requests that wait on one event loop share a call. No
 * request joins a call that has begun, because that call's response may be older than the request.
 */
final class Starts {
    private record Key(EventLoop loop, StreamName name, SubscribeRequest request) {}

    private final Upstream upstream;
    private final CallLimiter limiter;
    /** An entry is changed only on its own loop. */
    private final Map<Key, List<RelayedSupply>> waiting = new ConcurrentHashMap<>();

    Starts(Upstream upstream, CallLimiter limiter) {
        this.upstream = upstream;
        this.limiter = limiter;
    }

    void find(EventLoop loop, StreamName name, SubscribeRequest request, RelayedSupply subscription) {
        Key key = new Key(loop, name, request);
        List<RelayedSupply> alike = waiting.computeIfAbsent(key, first -> new ArrayList<>());
        alike.add(subscription);
        if (alike.size() == 1) {
            limiter.of(name).enter(loop, () -> call(key, alike));
        }
    }

    private void call(Key key, List<RelayedSupply> alike) {
        waiting.remove(key);
        alike.removeIf(RelayedSupply::isClosed);
        if (alike.isEmpty()) {
            limiter.of(key.name).leave();
            return;
        }
        Relays.attempt(() -> upstream.start(key.name, key.request)).onComplete(found -> {
            limiter.of(key.name).leave();
            alike.forEach(subscription -> key.loop.post(() -> subscription.started(found)));
        });
    }
}
