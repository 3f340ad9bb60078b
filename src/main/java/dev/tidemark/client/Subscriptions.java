package dev.tidemark.client;

import dev.tidemark.client.wire.Backoff;
import dev.tidemark.client.wire.BytesBody;
import dev.tidemark.client.wire.JsonFields;
import dev.tidemark.client.wire.ServerSentEvents;
import java.net.http.HttpRequest;
import java.text.Normalizer;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Up to 1,000 subscriptions on one connection. Each behaves as if it were alone, and fails alone. All subscribers are called on one daemon thread, so a slow
 * one holds up the others. After a stream is added or removed, the client reconnects with the current cursors, at most four times a second. Any thread may call
 * the methods.
 */
public final class Subscriptions implements AutoCloseable {
    static final int STREAMS_MAX = 1_000;

    private static final long RECONNECT_MS = 250;
    /** Time that a connection gets to deliver a first message for each of its streams, before a change of the set replaces the connection. */
    private static final long GREETING_NS = 2_000_000_000;

    private final Http http;
    private final CountDownLatch closing = new CountDownLatch(1);
    private final Thread thread = new Thread(this::run, "tidemark-subscriptions");
    private final FollowConnection connection;
    /** The subscriptions whose end isn't reported yet. */
    private final Queue<Member> members = new ConcurrentLinkedQueue<>();

    private final Map<String, Subscription> byName = new ConcurrentHashMap<>();
    private final Set<String> awaitingHello = ConcurrentHashMap.newKeySet();

    // used only by this object's thread
    private final Map<String, Member> listening = new HashMap<>();
    private final Backoff backoff = Subscription.newBackoff();

    private static final class Member {
        final String name;
        final Follow from;
        final Subscription subscription;
        volatile boolean isAsked;
        boolean hasTriedOtherToken;
        volatile long dueNs = System.nanoTime();

        Member(String name, Follow from, Subscription subscription) {
            this.name = name;
            this.from = from;
            this.subscription = subscription;
        }

        boolean isDue() {
            return System.nanoTime() - dueNs >= 0;
        }
    }

    Subscriptions(Http http) {
        this.http = http;
        connection = new FollowConnection(http, this::closed, () -> false);
    }

    void start() {
        thread.setDaemon(true);
        thread.start();
    }

    /** Normalizes a stream's name as the server does. */
    static String nameOf(String stream) {
        return Normalizer.normalize(stream, Normalizer.Form.NFC);
    }

    /**
     * Follows one more stream, and returns at once.
     *
     * @return the stream's subscription. Closing it is the same as {@link #remove}
     * @throws IllegalStateException if the stream is followed already, if 1,000 streams are followed, or after {@link #close}
     */
    public synchronized Subscription add(String stream, Follow from, Subscriber subscriber) {
        var unused = http.request(Map.of(), "streams", stream); // throws at once if the name is invalid
        String name = nameOf(stream);
        byName.values().removeIf(Subscription::closed);
        if (closed()) {
            throw new IllegalStateException("these subscriptions are closed");
        }
        if (byName.size() == STREAMS_MAX) {
            throw new IllegalStateException(
                    "a connection follows at most " + STREAMS_MAX + " streams; call subscribeMany again");
        }
        Subscription subscription = new Subscription(http, name, from, subscriber);
        if (byName.putIfAbsent(name, subscription) != null) {
            throw new IllegalStateException("stream '" + name + "' is followed already; remove it first");
        }
        members.add(new Member(name, from, subscription));
        return subscription;
    }

    /** Ends a stream's subscription, and returns at once. {@link Subscription#done} completes after its subscriber's last call. */
    public void remove(String stream) {
        Subscription removed = byName.get(nameOf(stream));
        if (removed != null) {
            removed.close();
        }
    }

    /** Ends all subscriptions, and waits for the last call of a subscriber. Returns at once if called from a subscriber. */
    @Override
    public void close() {
        refuseMore();
        members.forEach(member -> member.subscription.close());
        connection.cut();
        Subscription.awaitEnd(thread);
    }

    private synchronized void refuseMore() {
        closing.countDown();
    }

    private boolean closed() {
        return closing.getCount() == 0;
    }

    // ---- this object's thread

    private void run() {
        Throwable failure = null;
        try {
            while (!closed()) {
                long beganNs = System.nanoTime();
                endClosed();
                List<Member> due = members.stream()
                        .filter(member -> member.isDue() && !member.subscription.closed())
                        .toList();
                if (!due.isEmpty()) {
                    follow(due);
                }
                long leftMs =
                        due.isEmpty() ? RECONNECT_MS / 5 : RECONNECT_MS - (System.nanoTime() - beganNs) / 1_000_000;
                boolean unused = closing.await(leftMs, TimeUnit.MILLISECONDS);
            }
        } catch (Throwable e) {
            failure = e;
        }
        refuseMore();
        for (Member member : members) {
            end(member, failure);
        }
    }

    private void endClosed() {
        members.stream().filter(member -> member.subscription.closed()).toList().forEach(member -> end(member, null));
    }

    /** Makes one connection, and listens until its end. */
    private void follow(List<Member> due) throws Exception {
        listening.clear();
        awaitingHello.clear();
        for (Member member : due) {
            member.isAsked = true;
            listening.put(member.name, member);
            awaitingHello.add(member.name);
        }
        Follow keenest = due.stream()
                .map(member -> member.from)
                .min(Comparator.comparingInt(from -> from.heartbeatSeconds))
                .orElseThrow();
        List<?> streams = listening.values().stream()
                .map(member -> member.subscription.fields())
                .toList();
        HttpRequest.Builder request = http.request(
                        Map.of("heartbeat", Integer.toString(keenest.heartbeatSeconds)), "subscribe")
                .header("Content-Type", "application/json")
                .POST(BytesBody.json(Map.of("streams", streams)));
        CompletableFuture<Void> over = new CompletableFuture<>();
        cutWhenOutdated(over, System.nanoTime());
        try {
            TidemarkException why = connection.once(request, keenest.silenceMsMax(http.rules), this::receive);
            if (over.complete(null) && why != null) {
                long waitMs = Subscription.pauseMs(why, backoff);
                long untilNs = System.nanoTime() + waitMs * 1_000_000;
                List.copyOf(listening.values()).forEach(member -> pause(member, why, waitMs, untilNs));
            }
        } catch (TidemarkException refused) {
            List.copyOf(listening.values()).forEach(member -> end(member, refused));
        } finally {
            over.complete(null);
        }
    }

    /** Closes the connection once the set has changed. The check runs on the JDK's timer, because this object's thread is waiting for the response. */
    private void cutWhenOutdated(CompletableFuture<Void> over, long openedNs) {
        CompletableFuture.delayedExecutor(RECONNECT_MS, TimeUnit.MILLISECONDS, Runnable::run)
                .execute(() -> {
                    boolean isGreeting = !awaitingHello.isEmpty() && System.nanoTime() - openedNs < GREETING_NS;
                    boolean hasChanged = members.stream()
                            .anyMatch(member -> member.subscription.closed() || (!member.isAsked && member.isDue()));
                    if (hasChanged && !isGreeting && over.complete(null)) {
                        connection.cut();
                    } else if (!over.isDone()) {
                        cutWhenOutdated(over, openedNs);
                    }
                });
    }

    private @Nullable TidemarkException receive(ServerSentEvents.Message message) {
        JsonFields fields = Subscription.fieldsOf(message.data());
        String type = fields.text("type", "");
        TidemarkException error = type.equals("error") ? TidemarkException.ofMessage(fields) : null;
        if (error != null && (!fields.has("stream") || error.status() == 401)) {
            return error;
        }
        backoff.reset();
        Member member = listening.get(fields.text("stream", ""));
        if (member == null) {
            return null;
        }
        awaitingHello.remove(member.name);
        if (error == null) {
            call(member, () -> deliver(member.subscription, type, fields, message.data()));
            if (type.equals("finished")) {
                end(member, null);
            }
        } else if (FollowConnection.isTransient(error) || triesOtherToken(member, error)) {
            long waitMs = member.subscription.pauseMs(error);
            pause(member, error, waitMs, System.nanoTime() + waitMs * 1_000_000);
        } else {
            end(member, error);
        }
        return null;
    }

    private boolean triesOtherToken(Member member, TidemarkException refusal) {
        boolean tries =
                !member.hasTriedOtherToken && connection.mayGainRight(refusal, member.subscription.awaitsStream());
        member.hasTriedOtherToken |= tries;
        return tries;
    }

    private static @Nullable Void deliver(Subscription to, String type, JsonFields fields, byte[] json)
            throws Exception {
        to.take(type, fields, json);
        for (byte[] event : type.equals("events") ? fields.array("events") : List.<byte[]>of()) {
            if (!to.closed()) {
                to.take(ServerSentEvents.UNNAMED, Subscription.fieldsOf(event), event);
            }
        }
        to.flush();
        return null;
    }

    private void pause(Member member, TidemarkException why, long waitMs, long untilNs) {
        listening.remove(member.name);
        member.dueNs = untilNs;
        member.isAsked = false;
        call(member, () -> {
            member.subscription.disconnected(why, waitMs);
            return null;
        });
    }

    /** Calls a subscriber. An exception ends only that subscription. The member stays in the set until the reconnect that its end causes. */
    private void call(Member member, Callable<@Nullable Void> subscriber) {
        try {
            if (!member.subscription.closed()) {
                subscriber.call();
            }
        } catch (Throwable e) {
            report(member, e);
        }
    }

    private void end(Member member, @Nullable Throwable failure) {
        members.remove(member);
        listening.remove(member.name, member);
        report(member, member.subscription.closed() ? null : failure);
    }

    private void report(Member member, @Nullable Throwable failure) {
        try {
            member.subscription.end(failure);
        } catch (RuntimeException e) {
            thread.getUncaughtExceptionHandler().uncaughtException(thread, e);
        }
    }
}
