package dev.tidemark.ingest;

import dev.tidemark.event.id.Problem;
import dev.tidemark.runtime.CallerContext;
import dev.tidemark.runtime.Clock;
import dev.tidemark.runtime.EventLoop;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.stream.IntStream;

/**
 * Runs the parts of one request in parallel. Parts that begin in one iteration of the event loop share a write to
 * Redis, and so an fsync. Owned by the request's event loop.
 */
final class PartRunner {
    static final int UNDER_WAY_MAX = 256;
    /** Parts of all requests above which a request is held to {@link #UNDER_WAY_MIN}. A connection to Redis refuses twice as many commands. */
    static final int CROWDED = 2_048;
    /** Parts that a request may always have under way, so that it never waits for another request. */
    static final int UNDER_WAY_MIN = 8;
    /** Time without a stored part after which no further part begins. */
    static final long BEGIN_MS_MAX = 10_000;
    /** Interval of progress checks. Counting checks, not time, keeps a process pause from looking like a stall. */
    private static final long CHECK_MS = 100;

    private final List<Part> parts;
    private final Function<Part, Future<AppendResult>> store;
    private final BooleanSupplier abandoned;
    private final CallerContext callers;
    private final Clock clock;
    /** Parts under way of all requests, on any event loop. */
    private final AtomicInteger partsOfAllRequests;

    private final PartOutcome[] outcomes;
    private final Promise<List<PartOutcome>> all = Promise.promise();

    private long untilNs;
    private int begun;
    private int ended;
    private int checksWithoutProgress;
    private Runnable cancelCheck = () -> {};
    /** True within {@link #beginMore}. A part may end at once, and a thousand of these would overflow the stack. */
    private boolean beginning;

    PartRunner(
            List<Part> parts,
            Function<Part, Future<AppendResult>> store,
            BooleanSupplier abandoned,
            CallerContext callers,
            Clock clock,
            AtomicInteger partsOfAllRequests) {
        this.partsOfAllRequests = partsOfAllRequests;
        this.parts = parts;
        this.store = store;
        this.abandoned = abandoned;
        this.callers = callers;
        this.clock = clock;
        untilNs = clock.monotonicNs() + BEGIN_MS_MAX * 1_000_000;
        outcomes = new PartOutcome[parts.size()];
    }

    /** Runs all parts, and completes with their outcomes. Never fails. */
    Future<List<PartOutcome>> run() {
        beginMore();
        return all.future();
    }

    /**
     * The outcomes after {@link #run}, without waiting for parts that are stalled, so that an unreachable shard doesn't
     * hold up the others. Such parts are reported as failed, and may yet be stored. Only a producer can retry that
     * safely.
     */
    Future<List<PartOutcome>> untilStalled(EventLoop loop, long stillMs) {
        if (ended == parts.size() || parts.stream().anyMatch(part -> part.once() == null)) {
            return all.future();
        }
        Promise<List<PartOutcome>> early = Promise.promise();
        scheduleCheck(loop, stillMs, early);
        all.future().onSuccess(whole -> {
            cancelCheck.run();
            early.tryComplete(whole);
        });
        return early.future();
    }

    private void scheduleCheck(EventLoop loop, long stillMs, Promise<List<PartOutcome>> early) {
        cancelCheck = loop.schedule(CHECK_MS, () -> {
            if (++checksWithoutProgress < stillMs / CHECK_MS) {
                scheduleCheck(loop, stillMs, early);
                return;
            }
            Problem slow = Problem.unavailable(
                    Problem.Stored.UNKNOWN,
                    "the append is too slow for a shared request; send it again to /v1/streams/{stream}/events");
            early.tryComplete(IntStream.range(0, parts.size())
                    .mapToObj(
                            i -> outcomes[i] != null ? outcomes[i] : PartOutcome.Failed.of(parts.get(i).stream(), slow))
                    .toList());
        });
    }

    private void beginMore() {
        if (beginning) {
            return;
        }
        beginning = true;
        boolean tooLate = begun < parts.size() && (abandoned.getAsBoolean() || clock.monotonicNs() - untilNs >= 0);
        while (begun < parts.size() && (tooLate || hasRoom())) {
            partsOfAllRequests.incrementAndGet();
            int index = begun++;
            Part part = parts.get(index);
            // A large part is queued, and may then end on another event loop.
            callers.here(tooLate ? Future.failedFuture(notBegun(part)) : begin(part))
                    .onComplete(
                            result -> end(index, new PartOutcome.Stored(result)),
                            failure -> end(index, PartOutcome.Failed.of(part.stream(), failure)));
        }
        beginning = false;
        if (ended == parts.size()) {
            all.complete(Arrays.asList(outcomes));
        }
    }

    private boolean hasRoom() {
        return begun - ended < (partsOfAllRequests.get() < CROWDED ? UNDER_WAY_MAX : UNDER_WAY_MIN);
    }

    private Future<AppendResult> begin(Part part) {
        try {
            return store.apply(part);
        } catch (RuntimeException e) {
            return Future.failedFuture(e);
        }
    }

    /** The failure of a part that wasn't begun. With a producer, an earlier try may have stored the part. */
    private static Problem notBegun(Part part) {
        return Problem.unavailable(
                part.once() == null ? Problem.Stored.NO : Problem.Stored.UNKNOWN,
                "the append wasn't begun, because those to other streams of the request took too long; send it again");
    }

    private void end(int index, PartOutcome outcome) {
        outcomes[index] = outcome;
        ended++;
        if (outcome instanceof PartOutcome.Stored) {
            untilNs = clock.monotonicNs() + BEGIN_MS_MAX * 1_000_000;
        }
        checksWithoutProgress = 0;
        partsOfAllRequests.decrementAndGet();
        beginMore();
    }
}
