package dev.tidemark.client;

import dev.tidemark.client.TidemarkException.Stored;
import dev.tidemark.client.wire.BytesBody;
import dev.tidemark.client.wire.JsonFields;
import dev.tidemark.client.wire.NetworkRules;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * Lets the appends of different producers share requests while several appends are in flight. A <em>lane</em> is a thread that sends one request at a time,
 * with the appends that are waiting. Only first tries are shared, so the retries of a failing stream don't hold up a lane. Thread-safe.
 */
final class SharedRequests {
    static final int PART_BYTES_MAX = 64 << 10;
    /** Once this many appends are in flight on their streams' own routes, further ones share requests. */
    static final int OWN_ROUTES_MAX = 4;

    private static final int LANES = 4;
    /** Lanes that open for any waiting part. Further lanes open only for a {@link #CROWD} of parts, because a request costs as much as dozens of parts. */
    private static final int EAGER_LANES = 2;

    private static final int CROWD = 64;
    private static final int PARTS_MAX = 256;
    private static final int EVENTS_MAX = 5_000;
    private static final int BYTES_MAX = 512 << 10;
    private static final long REFUSED_NS = TimeUnit.MINUTES.toNanos(5);

    /** An append in a shared request. */
    static final class Part {
        private final byte[] head;
        private final byte[] body;
        private final int events;
        private final Map<String, String> lifetimes;
        private final CompletableFuture<Outcome> outcome = new CompletableFuture<>();

        Part(byte[] head, byte[] body, int events, Map<String, String> lifetimes) {
            this.head = head;
            this.body = body;
            this.events = events;
            this.lifetimes = lifetimes;
        }

        /** Runs {@code step} once the part has an outcome. The step may run on the lane's thread, and must not block. */
        void whenEnded(Runnable step) {
            var unused = outcome.thenRun(step);
        }

        /** True if the part is neither stored nor refused for good. Call this only after the part has an outcome. */
        boolean needsOwnRoute() {
            return outcome.join() instanceof Unsettled;
        }

        Doubt doubt() {
            return outcome.join() instanceof Unsettled unsettled ? unsettled.doubt : Doubt.NONE;
        }

        private int bytes() {
            return head.length + body.length + 1;
        }
    }

    private sealed interface Outcome {}

    private record Acknowledged(Acknowledgement acknowledgement) implements Outcome {}

    private record Refused(TidemarkException why) implements Outcome {}

    private record Unsettled(Doubt doubt) implements Outcome {}

    /** The size of these requests, and of the batches on the streams' own routes. */
    final NetworkRules.BatchSize size;

    private final Http http;
    private final Time time;
    private final RetryPolicy limits;
    private final boolean enabled;
    private final AtomicInteger onOwnRoutes = new AtomicInteger();
    private volatile boolean announced;
    private volatile long refusedUntilNs;

    // written under this lock
    private final Set<Part> waiting = new LinkedHashSet<>();
    private final AtomicInteger running = new AtomicInteger();

    SharedRequests(Http http, Time time, RetryPolicy limits, boolean enabled) {
        this.http = http;
        this.time = time;
        this.limits = limits;
        size = http.rules.newBatchSize();
        this.enabled = enabled;
        refusedUntilNs = time.nowNs();
    }

    /** Makes a request on a stream's own route, and learns from the response if the server accepts shared requests. */
    HttpResponse<byte[]> onOwnRoute(Supplier<HttpResponse<byte[]>> request) {
        onOwnRoutes.incrementAndGet();
        try {
            return recordSupport(request.get());
        } finally {
            onOwnRoutes.decrementAndGet();
        }
    }

    private HttpResponse<byte[]> recordSupport(HttpResponse<byte[]> response) {
        announced = response.headers().allValues("Tidemark-Parts").contains("1");
        return response;
    }

    private boolean areOpen() {
        return enabled && announced && time.nowNs() - refusedUntilNs >= 0;
    }

    /** True if an append that begins now should go in a shared request. */
    boolean wantParts() {
        return (running.get() > 0 || onOwnRoutes.get() >= OWN_ROUTES_MAX) && areOpen();
    }

    Part add(Part part) {
        // Start the thread outside of the lock. It often takes this thread's processor, and all callers would then wait
        // for the lock.
        if (opensLane(part)) {
            try {
                Nodes.SENDERS.execute(this::run);
            } catch (OutOfMemoryError noThread) {
                running.decrementAndGet();
                throw noThread;
            }
        }
        return part;
    }

    private synchronized boolean opensLane(Part part) {
        waiting.add(part);
        boolean opens = running.get() < (waiting.size() < CROWD ? EAGER_LANES : LANES);
        running.addAndGet(opens ? 1 : 0);
        return opens;
    }

    /** Removes a waiting part. Returns true if the part was never sent. */
    private synchronized boolean withdraw(Part part) {
        return waiting.remove(part);
    }

    /** Waits for a part's outcome, for half of the try's time. If the part is neither stored nor refused by then, the stream's own route gets the rest. */
    Acknowledgement await(Part part, Duration within, Function<Duration, Acknowledgement> ownRoute) {
        long beganNs = time.nowNs();
        long halfNs = within.toNanos() / 2;
        Outcome outcome;
        try {
            outcome = part.outcome.get(halfNs, TimeUnit.NANOSECONDS);
        } catch (ExecutionException | TimeoutException e) {
            outcome = new Unsettled(withdraw(part) ? Doubt.NONE : Doubt.OPEN);
        } catch (InterruptedException e) {
            throw Http.interrupted(e).with(withdraw(part) ? Stored.NO : Stored.UNKNOWN, "");
        }
        if (outcome instanceof Acknowledged stored) {
            return stored.acknowledgement;
        }
        if (outcome instanceof Refused refused) {
            throw refused.why;
        }
        try {
            return ownRoute.apply(within.minusNanos(Math.min(halfNs, time.nowNs() - beganNs)));
        } catch (TidemarkException e) {
            Doubt earlier = ((Unsettled) outcome).doubt;
            throw earlier == Doubt.NONE ? e : e.in(earlier.then(e), "");
        }
    }

    // ---- a lane's thread

    private void run() {
        for (List<Part> parts = take(); !parts.isEmpty(); parts = take()) {
            List<Outcome> outcomes = areOpen() ? send(parts) : unsettled(parts, Doubt.NONE);
            for (int i = 0; i < parts.size(); i++) {
                parts.get(i).outcome.complete(outcomes.get(i));
            }
        }
    }

    /** Removes and returns the parts of the next request. If there are none, the lane ends. */
    private synchronized List<Part> take() {
        List<Part> parts = new ArrayList<>();
        int bytes = 0;
        int events = 0;
        int bytesMax = Math.min(BYTES_MAX, size.bytesMax());
        for (Iterator<Part> all = waiting.iterator(); all.hasNext() && parts.size() < PARTS_MAX; ) {
            Part part = all.next();
            if (parts.isEmpty() || part.lifetimes.equals(parts.get(0).lifetimes)) {
                bytes += part.bytes();
                events += part.events;
                if (!parts.isEmpty() && (bytes > bytesMax || events > EVENTS_MAX)) {
                    break;
                }
                parts.add(part);
                all.remove();
            }
        }
        running.addAndGet(parts.isEmpty() ? -1 : 0);
        return parts;
    }

    private List<Outcome> send(List<Part> parts) {
        int bytes = parts.stream().mapToInt(Part::bytes).sum();
        long beganNs = time.nowNs();
        try {
            byte[] response = recordSupport(http.callWithoutRenewal(request(parts, bytes), limits.firstTry(bytes)))
                    .body();
            size.carried(bytes, time.nowNs() - beganNs);
            List<Outcome> outcomes = JsonFields.of(response).objects("streams").stream()
                    .map(this::outcome)
                    .toList();
            if (outcomes.size() != parts.size()) {
                throw new JsonFields.Malformed("not one outcome for each part");
            }
            return outcomes;
        } catch (TidemarkException e) {
            announced = false;
            noteFailure(e, bytes);
            if (!e.retryable() && e.status() != 401) {
                refusedUntilNs = time.nowNs() + REFUSED_NS;
            }
            return unsettled(parts, Doubt.of(e));
        } catch (RuntimeException | Error e) {
            // No caller may be left waiting. If the cause lasts, each caller gets the failure on its own route.
            refusedUntilNs = time.nowNs() + REFUSED_NS;
            return unsettled(parts, Doubt.OPEN);
        }
    }

    /** Makes later requests smaller if this one was too slow, or too large for a proxy. */
    void noteFailure(TidemarkException failure, int bytes) {
        if (failure.isTimeout() || failure.status() == 408) {
            size.timedOut(bytes);
        } else if (failure.status() == 413 && !failure.isTidemarks()) {
            size.refused(bytes);
        }
    }

    private HttpRequest.Builder request(List<Part> parts, int bytes) {
        ByteBuffer body = ByteBuffer.allocate(bytes);
        boolean ids = false;
        for (Part part : parts) {
            body.put(part.head).put(part.body).put((byte) '\n');
            ids |= part.events > 1;
        }
        Map<String, String> lifetimes = parts.get(0).lifetimes;
        return http.request(ids ? Http.with(lifetimes, "ids", "true") : lifetimes, "events")
                .header("Content-Type", "application/vnd.tidemark.parts")
                .POST(new BytesBody(body.array()));
    }

    private Outcome outcome(JsonFields fields) {
        byte[] problem = fields.raw("problem");
        if (problem == null) {
            return new Acknowledged(Acknowledgement.of(fields));
        }
        TidemarkException why =
                TidemarkException.ofResponse((int) JsonFields.of(problem).number("status", 0), 0, problem);
        boolean mayRenew = why.status() == 401 || (why.status() == 403 && http.credentials.isRenewable());
        return why.retryable() || mayRenew ? new Unsettled(Doubt.of(why)) : new Refused(why);
    }

    private static List<Outcome> unsettled(List<Part> parts, Doubt doubt) {
        return Collections.nCopies(parts.size(), new Unsettled(doubt));
    }
}
