package dev.tidemark.relay;

import dev.tidemark.event.id.Cursor;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.Problem;
import dev.tidemark.read.ReadPage;
import dev.tidemark.read.ReadProblems;
import dev.tidemark.read.Subscriber;
import dev.tidemark.runtime.ClientMemory;
import dev.tidemark.runtime.Lease;
import dev.tidemark.runtime.MemoryUse;
import io.vertx.core.AsyncResult;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import org.jspecify.annotations.Nullable;

/**
 * Reads for one subscriber that the ring can't serve: a page at a time, when memory has room and the shard's gate has a
 * free slot. Belongs to the subscriber's loop.
 */
final class CatchUpRead {
    /**
     * Number of consecutive failed reads after which the subscription ends. Failures while the owner or its live log is
     * unreachable don't count.
     */
    private static final int ATTEMPTS_MAX = 30;

    private final Relays relays;
    private final Branch branch;
    private final Feed feed;
    private final CallLimiter.Gate gate;
    /** Called when there may be a page, a problem, or a reason to read again. */
    private final Runnable wake;

    private final Lease readAhead;

    private boolean reading;
    private boolean closed;
    private boolean isLate;
    private @Nullable ReadPage page;
    private @Nullable Problem problem;
    private int attempts;
    private long retryMs = Relay.RETRY_MS_MIN;
    private boolean isBackingOff;

    /** The relay's state when the last read began. */
    private Relay.@Nullable RelayState seen;
    /** True if the last read reached the stream's end. The next read then waits until the relay's state changes. */
    private boolean atEnd;

    CatchUpRead(Relays relays, Branch branch, Feed feed, Runnable wake) {
        this.relays = relays;
        this.branch = branch;
        this.feed = feed;
        this.wake = wake;
        readAhead = relays.memory.lease(MemoryUse.READ_AHEAD);
        gate = relays.reads.of(branch.relay.key.stream().name());
    }

    /** True while a page is under way or waits to be taken. */
    boolean isBusy() {
        return reading || page != null;
    }

    @Nullable
    Problem problem() {
        return problem;
    }

    /** See {@link Subscriber.ReadPermit#end}. */
    boolean isLate() {
        return isLate;
    }

    /** True if the relay had got its first response when the last read began. */
    boolean beganAfterRelay() {
        return seen != null && seen.call() > 0;
    }

    Position earliest() {
        return feed.seam().earliest();
    }

    /** Takes the page that has come; null if there is none. */
    @Nullable
    ReadPage take() {
        ReadPage taken = page;
        page = null;
        return taken;
    }

    /** Requests the page after a cursor, unless a read is in progress or would be useless now. */
    @SuppressWarnings("ReferenceEquality") // each page of the relay makes new news
    void request(Cursor at, Subscriber subscriber) {
        if (!isBusy() && !isBackingOff && !(atEnd && seen == branch.relay.news())) {
            Subscriber.ReadPermit permit = subscriber.requestRead();
            if (permit == null) {
                return;
            }
            reading = true;
            long bytes = relays.memory.pageBytes(relays.limits.batchBytes(), feed.members());
            relays.memory
                    .with(new ClientMemory.Demand(MemoryUse.READS, bytes, readAhead.bytes(), true), room -> {
                        Promise<ReadPage> next = Promise.promise();
                        gate.enter(branch.loop, () -> read().onComplete(next));
                        return next.future();
                    })
                    .onComplete(next -> {
                        isLate = !permit.end();
                        ended(next, at);
                    });
        }
    }

    private Future<ReadPage> read() {
        seen = branch.relay.news();
        return closed
                ? Future.failedFuture("the subscriber has gone")
                : Relays.attempt(() -> feed.next(relays.limits.batchEvents(), relays.limits.batchBytes(), 0));
    }

    private void ended(AsyncResult<ReadPage> next, Cursor at) {
        gate.leave();
        reading = false;
        if (closed) {
            close();
        } else {
            readAhead.hold(feed.keptBytes());
            arrived(next, at);
            wake.run();
        }
    }

    private void arrived(AsyncResult<ReadPage> next, Cursor at) {
        atEnd = next.succeeded() && next.result().bounded();
        if (next.failed()) {
            failed(ReadProblems.ofSubscription(next.cause()));
            return;
        }
        attempts = 0;
        page = next.result();
        if (atEnd || !page.cursor().equals(at)) {
            retryMs = Relay.RETRY_MS_MIN;
        } else {
            backOff();
        }
    }

    private void failed(Problem why) {
        attempts += branch.relay.isReachable() ? 1 : 0;
        if (why.kind().retryable() && attempts < ATTEMPTS_MAX) {
            backOff();
        } else {
            problem = why;
        }
    }

    private void backOff() {
        isBackingOff = true;
        branch.loop.schedule(retryMs, () -> {
            isBackingOff = false;
            wake.run();
        });
        retryMs = Math.min(2 * retryMs, relays.limits.retryMs());
    }

    /** Ends the reads. A read in progress finishes first, because it holds a slot of the gate. */
    void close() {
        closed = true;
        page = null;
        if (!reading) {
            feed.close();
            readAhead.release();
        }
    }
}
