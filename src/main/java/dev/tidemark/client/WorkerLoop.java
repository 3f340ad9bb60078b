package dev.tidemark.client;

import dev.tidemark.client.wire.Backoff;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** One consumer of a {@link Worker}. Its thread takes events and calls the handler. A second thread extends the held events meanwhile. */
final class WorkerLoop {
    private static final long FIRST_PAUSE_MS = 100;
    private static final long LONGEST_PAUSE_MS = 5_000;
    private static final Duration WAIT = Duration.ofSeconds(20);
    /** The wait of a take with {@link Consume#untilDone}, while other consumers still hold events. */
    private static final Duration SHORT_WAIT = Duration.ofMillis(500);
    /** Longest time between two extensions. Far below the usual {@code ack_wait}, which may be lowered while the worker runs. */
    private static final long EXTEND_MS_MAX = 1_000;

    private static final long EXTEND_MS_MIN = 10;

    /** While the loop ends: the time of one wait for a take that is still in flight. {@link #LATE_WAITS_MAX} limits the number of such waits. */
    private static final long LATE_MS = 250;

    private static final int LATE_WAITS_MAX = 4;

    /** Events that the consumer may hold although this worker has never seen them. */
    private enum Unseen {
        NONE,
        OF_AN_EARLIER_RUN,
        OF_A_LOST_RESPONSE
    }

    private record Failure(List<Event> events, Throwable why) {}

    private final Worker worker;
    private final Group retryingGroup;
    private final Group group;
    private final String consumer;
    private final Consume options;
    private final Handler handler;
    private final HandlerCalls calls;
    private final Releases releases;
    private final Thread thread;
    private final CountDownLatch closing = new CountDownLatch(1);
    private final CountDownLatch over = new CountDownLatch(1);
    /** The gaps of a take that returned after the worker was closed. The server reports them to no other consumer. */
    private final List<Gap> lateGaps = new CopyOnWriteArrayList<>();

    // used by the worker's thread only
    private boolean connected;
    private boolean everConnected;
    private Unseen unseen;
    /** The group's settings at the start; empty until then. */
    private Map<String, String> settings = Map.of();
    /** A failure of the handler that the server doesn't know yet. */
    private @Nullable Failure unreported;
    /** The take that was waiting when the worker was closed. */
    private @Nullable Future<?> lateTake;

    private @Nullable Thread extender;

    // written by the worker's thread, read by any
    private volatile TakenEvents takenEvents = new TakenEvents(List.of());
    private volatile CompletableFuture<Group.Taken> waiting = new CompletableFuture<>();

    WorkerLoop(Worker worker, String consumer, Group group, Consume options, Handler handler) {
        this.worker = worker;
        retryingGroup = group;
        this.group = group.tryingOnce();
        this.options = options;
        this.handler = handler;
        this.consumer = consumer;
        unseen = options.consumer == null ? Unseen.NONE : Unseen.OF_AN_EARLIER_RUN;
        calls = new HandlerCalls(handler, options.timeout);
        releases = new Releases(this.group, consumer);
        thread = daemon(this::run, "tidemark-worker " + consumer);
    }

    private static Thread daemon(Runnable work, String name) {
        Thread made = new Thread(work, name);
        made.setDaemon(true);
        return made;
    }

    void start() {
        thread.start();
    }

    // ---- any thread

    /** Ends the loop after the handler's running call. Doesn't wait. */
    void stop() {
        closing.countDown();
        boolean unused = waiting.cancel(false);
    }

    /** True within a call of the handler. */
    boolean isInside() {
        return thread == Thread.currentThread() || calls.isInside();
    }

    boolean hasEndedOrExits() {
        return !thread.isAlive() || HandlerCalls.exits(thread) || calls.exits();
    }

    /** Acknowledges the handled events, because the loop's own thread is stuck in {@code System.exit}. */
    void acknowledgeAtExit() {
        if (thread.isAlive()) {
            var unused = failureOf(() -> acknowledge(group, takenEvents));
        }
    }

    private boolean isClosed() {
        return closing.getCount() == 0;
    }

    // ---- the worker's thread

    private void run() {
        TidemarkException failure = failureOf(this::work);
        worker.stop();
        over.countDown();
        TidemarkException atTheEnd = failureOf(this::leave);
        worker.ended(failure == null ? atTheEnd : failure);
    }

    private interface Step {
        void run() throws Exception;
    }

    private static @Nullable TidemarkException failureOf(Step step) {
        try {
            step.run();
            return null;
        } catch (Closed usualEnd) {
            return null;
        } catch (TidemarkException e) {
            return e;
        } catch (InterruptedException e) {
            return Http.interrupted(e);
        } catch (Throwable e) {
            Throwable why = e instanceof NotTried ? e.getCause() : e;
            return TidemarkException.of(TidemarkException.SUBSCRIBER_FAILED, "the handler threw " + why, false, why);
        }
    }

    private void work() throws Exception {
        settings = join().settings();
        long extendMs = extendMs(settings.getOrDefault("ack_wait", ""));
        extender = daemon(() -> extendPeriodically(extendMs), "tidemark-extend " + consumer);
        extender.start();
        worker.joined(this);
        boolean foundNone = false;
        while (!isClosed()) {
            // Only a take that doesn't wait carries acknowledgements, so that their response comes at once.
            Duration wait = !foundNone ? Duration.ZERO : options.untilDone ? SHORT_WAIT : WAIT;
            Group.Taken taken = retry(() -> take(wait));
            takenEvents = new TakenEvents(taken.events());
            for (Gap gap : taken.gaps()) {
                handler.gap(gap);
            }
            worker.trouble.afterTake(settings, !taken.events().isEmpty());
            if (taken.finished() && taken.events().isEmpty()) {
                worker.finished();
                return;
            }
            foundNone = taken.events().isEmpty() && !taken.more();
            if (foundNone && options.untilDone && isDone(retry(group::show))) {
                return;
            }
            int most = handler instanceof BatchHandler ? Consume.EVENTS_MAX : 1;
            for (List<Event> events = takenEvents.next(most);
                    !events.isEmpty() && !isClosed();
                    events = takenEvents.next(most)) {
                handle(events);
            }
        }
    }

    private static boolean isDone(GroupInfo group) {
        return group.pending() == 0
                && group.behind().orElse(0) == 0
                && group.behindMs().orElse(0) == 0;
    }

    /** Creates the group if need be. Waits for a stream that doesn't exist. */
    private GroupInfo join() throws Exception {
        Map<String, @Nullable Object> wanted = new HashMap<>(options.settings);
        Duration waitMax = options.waitMax;
        long beganNs = System.nanoTime();
        while (true) {
            try {
                return retry(() -> group.join(wanted));
            } catch (TidemarkException e) {
                if ((options.untilDone && waitMax == null)
                        || e.status() != 404
                        || !e.detail().startsWith("there is no stream")) {
                    throw e;
                }
                if (waitMax != null && System.nanoTime() - beganNs >= waitMax.toNanos()) {
                    throw TidemarkException.stillNoStream(group.stream(), waitMax);
                }
                // All events of the future stream will be newer than this worker, so "latest" must not skip any.
                wanted.replace("after", "latest", "earliest");
                pause(e, 10 * FIRST_PAUSE_MS);
            }
        }
    }

    /** Returns the interval of extensions: a third of {@code ack_wait}, within bounds. */
    private static long extendMs(String ackWait) {
        long ms = ackWait.matches("\\d{1,9}ms")
                ? Long.parseLong(ackWait.replace("ms", ""))
                : ackWait.matches("\\d{1,9}s") ? 1_000 * Long.parseLong(ackWait.replace("s", "")) : Long.MAX_VALUE;
        return Math.max(EXTEND_MS_MIN, Math.min(EXTEND_MS_MAX, ms / 3));
    }

    private Group.Taken take(Duration wait) {
        if (unseen != Unseen.NONE) {
            // Release the unseen events first. Otherwise an ordered group would deliver later events to their holder
            // before them.
            acknowledge(group, takenEvents);
            releases.allHeld(unseen == Unseen.OF_AN_EARLIER_RUN);
        }
        unseen = Unseen.OF_A_LOST_RESPONSE;
        try {
            Group.Taken taken = wait.isZero()
                    ? group.take(consumer, options.maxFor(handler), wait, takenEvents.handled())
                    : await(wait);
            unseen = Unseen.NONE;
            return taken;
        } catch (TidemarkException e) {
            if (e.status() != 401 || wait.isZero()) {
                throw e;
            }
            // Even a renewed token may expire during the wait. Only a refusal at once is final.
            return take(Duration.ZERO);
        }
    }

    /** Takes on another thread, so that {@link #stop} can end the wait. The server withdraws a take whose connection closes. */
    private Group.Taken await(Duration wait) {
        CompletableFuture<Group.Taken> response = new CompletableFuture<>();
        waiting = response;
        if (isClosed()) {
            throw new Closed();
        }
        Runnable stopListening = group.credentials().whenDropped(() -> response.completeExceptionally(new Renewed()));
        Future<?> request = Nodes.inBackground(() -> {
            try {
                Group.Taken taken = group.take(consumer, options.maxFor(handler), wait);
                if (!response.complete(taken)) {
                    lateGaps.addAll(taken.gaps());
                    releases.untried(taken.events().stream().map(Event::id).toList());
                }
            } catch (Throwable e) {
                response.completeExceptionally(e);
            }
        });
        try {
            return response.get();
        } catch (ExecutionException e) {
            if (e.getCause() instanceof Renewed renewed) {
                boolean unused = request.cancel(true);
                throw renewed;
            }
            throw e.getCause() instanceof TidemarkException failure ? failure : new IllegalStateException(e.getCause());
        } catch (CancellationException e) {
            lateTake = request;
            throw new Closed();
        } catch (InterruptedException e) {
            boolean unused = request.cancel(true);
            throw Http.interrupted(e);
        } finally {
            stopListening.run();
        }
    }

    private void handle(List<Event> events) throws Exception {
        try {
            calls.handle(events);
        } catch (NotTried e) {
            throw e;
        } catch (Error fatal) {
            unreported = new Failure(events, fatal);
            throw fatal;
        } catch (Exception why) {
            unreported = new Failure(events, why);
            if (!(why instanceof Postponement)) {
                calls.failed(events, why);
            }
            refuse(events, why);
            return;
        }
        takenEvents.succeeded(events);
    }

    /**
     * Reports failed events to the server. In an ordered group, a release makes all held events due. So the earlier events are acknowledged first, and the
     * later ones are dropped.
     */
    private void refuse(List<Event> events, Exception why) throws Exception {
        List<Event> dead = retry(() -> {
            acknowledge(group, takenEvents);
            return releases.failed(events, why, settings, false);
        });
        unreported = null;
        takenEvents.drop(events.stream().map(Event::id).toList());
        for (Event event : dead) {
            handler.onDeadLetter(event, why);
        }
        var unused = retry(() -> {
            extend(takenEvents);
            return takenEvents;
        });
    }

    /** Makes a call until it succeeds, or fails for good. */
    private <T> T retry(Supplier<T> call) throws Exception {
        Backoff backoff = new Backoff(FIRST_PAUSE_MS, LONGEST_PAUSE_MS, new SplittableRandom());
        int refusals = 0;
        while (true) {
            if (!connected && isClosed()) {
                throw new Closed();
            }
            try {
                T result = call.get();
                if (!connected) {
                    connected = true;
                    everConnected = true;
                    handler.connected();
                }
                return result;
            } catch (Renewed again) {
                refusals = 0;
            } catch (TidemarkException e) {
                if (isTransient(e)) {
                    pause(e, Math.min(e.retryAfterMs(), LONGEST_PAUSE_MS) + backoff.nextMs());
                } else if (e.status() == 401 && group.credentials().waitsOut(e, ++refusals)) {
                    pause(e, Credentials.EXPIRED_PAUSE_MS);
                } else {
                    throw e;
                }
            }
        }
    }

    /**
     * True if a retry may help. An unreadable response usually means a wrong address. But if Tidemark has responded here before, the response was cut off or
     * came from a proxy.
     */
    private boolean isTransient(TidemarkException e) {
        return FollowConnection.isTransient(e) || (everConnected && e.type().equals(TidemarkException.NOT_UNDERSTOOD));
    }

    private void pause(TidemarkException why, long ms) throws Exception {
        connected = false;
        handler.disconnected(why, Duration.ofMillis(ms));
        if (closing.await(ms, TimeUnit.MILLISECONDS)) {
            throw new Closed();
        }
    }

    /** Acknowledges the handled events, with retries until the client's deadline, and releases the others. */
    private void leave() throws Exception {
        try {
            acknowledge(retryingGroup, takenEvents);
            if (extender != null && unseen != Unseen.OF_AN_EARLIER_RUN) {
                extender.join(LATE_MS * LATE_WAITS_MAX);
                releaseRest();
            }
        } finally {
            if (lateTake != null) {
                boolean unused = lateTake.cancel(true);
            }
        }
        for (Gap gap : lateGaps) {
            handler.gap(gap);
        }
    }

    private void releaseRest() throws InterruptedException {
        boolean forget = options.consumer == null;
        try {
            if (unreported != null) {
                var unused = releases.failed(unreported.events, unreported.why, settings, true);
            }
            // Leaving ends a waiting take. But one that is still on its way would join the group again.
            for (int waits = 0;
                    lateTake != null && !lateTake.isDone() && waits < LATE_WAITS_MAX && releases.leave(forget);
                    waits++) {
                awaitBriefly(lateTake);
            }
            if (!releases.leave(forget)) {
                releases.untried(takenEvents.open());
            }
        } catch (TidemarkException e) {
            // The server makes the events due after ack_wait anyway.
        }
    }

    private static void awaitBriefly(Future<?> request) throws InterruptedException {
        try {
            var unused = request.get(LATE_MS, TimeUnit.MILLISECONDS);
        } catch (ExecutionException | TimeoutException e) {
            // The caller checks again.
        }
    }

    // ---- the second thread

    /** While the handler works through a take, periodically acknowledges the handled events and extends the others. */
    private void extendPeriodically(long everyMs) {
        try {
            while (!over.await(everyMs, TimeUnit.MILLISECONDS)) {
                TakenEvents now = takenEvents;
                try {
                    if (!now.next(1).isEmpty()) {
                        extend(now);
                        acknowledge(group, now);
                    }
                } catch (TidemarkException e) {
                    // The next round tries again. If the failure lasts, the worker's own thread gets it too.
                }
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    // ---- both threads

    private static void acknowledge(Group in, TakenEvents events) {
        List<String> ids = events.handled();
        if (!ids.isEmpty()) {
            var unused = in.ack(ids);
            events.acknowledged(ids);
        }
    }

    private void extend(TakenEvents events) {
        List<String> ids = events.open();
        if (!ids.isEmpty()) {
            events.drop(group.extend(consumer, ids).ignored());
        }
    }

    /** Thrown to end a waiting take, so that the next one shows another token. */
    private static final class Renewed extends RuntimeException {
        private static final long serialVersionUID = 1L;

        Renewed() {
            super(null, null, false, false);
        }
    }

    /** Thrown to end the loop, because the worker was closed. */
    private static final class Closed extends RuntimeException {
        private static final long serialVersionUID = 1L;

        Closed() {
            super(null, null, false, false);
        }
    }
}
