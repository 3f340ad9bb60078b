package dev.tidemark.read;

import dev.tidemark.archive.ArchiveException;
import dev.tidemark.event.id.Cursor;
import dev.tidemark.event.id.Problem;
import dev.tidemark.runtime.EventLoop;
import dev.tidemark.stream.FollowerClaims;
import dev.tidemark.stream.LiveStream;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/**
 * Runs one call of {@link Reads#await}, on the caller's event loop. A <i>parked</i> subscription has no running read
 * and keeps only its cursor, so that its stream can become idle. This class waits on its behalf, and finds out when the
 * subscription must run again.
 *
 * <p>The result is a {@link Quiet}, and there are two outcomes. A {@code Quiet} with a seam (the stream's status) says
 * that the stream still ends at the cursor, so the subscription may stay parked. It is returned when the wait is over.
 * {@link Quiet#NO} says that the subscription must run, and is returned as early as possible. It is also the result in
 * any doubt, because a needless wake-up is harmless, and a missed one would hold back events.
 *
 * <p>The wait holds a reference to the {@link LiveStream}. That keeps the object in memory while the stream is idle, so
 * the next append wakes this same object, which notifies the watcher that is registered here.
 */
final class ParkedWait {
    private final StreamReads reads;
    private final LiveStream stream;

    /** The subscription's cursor. Null if the caller has none yet, and only asks where the stream ends. */
    private final @Nullable Cursor after;

    private final EventLoop loop;
    /** See {@link LiveStream#erasures}; the value at the start of the wait. */
    private final long erasures;

    private final Promise<Quiet> result = Promise.promise();
    /**
     * True while a call of {@link #check} is queued on the event loop, so that many notifications cause only one check.
     * The keeper's thread sets this flag, and the event loop clears it.
     */
    private final AtomicBoolean hasAdvanced = new AtomicBoolean();

    ParkedWait(StreamReads reads, LiveStream stream, @Nullable Cursor after, EventLoop loop) {
        this.reads = reads;
        this.stream = stream;
        this.after = after;
        this.loop = loop;
        erasures = stream.erasures();
    }

    /** Waits until the subscription must run, but at most {@code waitMs}. With 0, only checks the present state. */
    Future<Quiet> run(long waitMs, long follower) {
        if (waitMs == 0) {
            Future<Void> confirmed = mayEndAtCursor() ? stream.confirmEnd() : null;
            return confirmed == null ? compareIfKnown() : confirmed.compose(asked -> compareIfKnown());
        }
        FollowerClaims.Claim claim = reads.followers.claim(stream, follower, waitMs);
        // Register before comparing: then each new event is either seen by the comparison or reported to the watcher.
        Runnable unwatch = stream.watch(() -> advanced(claim));
        // When the time is up, compare once more. The result is the seam if nothing has happened.
        Runnable cancel = loop.schedule(waitMs, () -> result.tryComplete(compareWithEnd()));
        if (knowsEnd()) {
            check(claim);
        } else {
            // Opening reads the stream's end from archive and Redis. If that fails, let the subscription run, which
            // reports the error to its client.
            stream.open()
                    .onComplete(opened ->
                            loop.post(opened.succeeded() ? () -> check(claim) : () -> result.tryComplete(Quiet.NO)));
        }
        return result.future().andThen(ended -> {
            unwatch.run();
            cancel.run();
            reads.followers.responded(claim);
        });
    }

    /** An unknown end isn't searched, because that would take an opening. */
    private Future<Quiet> compareIfKnown() {
        if (!knowsEnd()) {
            return Future.succeededFuture(Quiet.NO);
        }
        // The seam of a stream that was in use counts the events in its folder, which its row doesn't know.
        Future<?> loaded = stream.isIdle() ? Future.succeededFuture() : reads.loadArchive(stream);
        return loaded.map(ready -> compareWithEnd());
    }

    private boolean mayEndAtCursor() {
        return after == null || after.position().equals(reads.watermark(stream));
    }

    /**
     * True if the stream's newest event is known without I/O. An open stream has it in its snapshot. A closed stream is
     * "whole" if opening it would find nothing beyond its archive, so the archive's end is the stream's end.
     */
    private boolean knowsEnd() {
        return stream.isIdleAndWhole()
                || stream.wholeThrough() != null
                || stream.snapshot().isOpen();
    }

    /** Called by the stream's keeper, on the keeper's thread, when the stream has new events or another change. */
    private void advanced(FollowerClaims.Claim claim) {
        if (!hasAdvanced.getAndSet(true)) {
            loop.post(() -> check(claim));
        }
    }

    /** Ends the wait early if the subscription must run, or events were erased. Otherwise the wait goes on. */
    private void check(FollowerClaims.Claim claim) {
        // Clear the flag before comparing, so that a change during the comparison queues another check.
        hasAdvanced.set(false);
        if (result.future().isComplete()) {
            return;
        }
        long round = claim.round();
        Quiet now = compareWithEnd();
        if (now.seam() != null) {
            claim.reach(round);
        }
        // Heartbeats must show an erasure, so the caller gets the new seam at once.
        if (now.seam() == null || stream.erasures() != erasures) {
            result.complete(now);
        }
    }

    /**
     * Compares the cursor with the stream's end. Returns a {@code Quiet} with the seam if the two are equal, or if
     * there is no cursor. Returns {@link Quiet#NO} if they differ, or if subscriptions to this stream may not park now.
     */
    private Quiet compareWithEnd() {
        try {
            // Parking is allowed only if this shard would see the stream's next event. The seam is computed from
            // memory, and its tail is the newest event.
            Seam seam = reads.mayPark(stream) ? reads.knownSeam(stream) : null;
            return seam != null && (after == null || after.equals(new Cursor(seam.generation(), seam.tail())))
                    ? new Quiet(seam, stream.isIdle() || stream.wholeThrough() != null)
                    : Quiet.NO;
        } catch (Problem | ArchiveException deleted) {
            // The stream was deleted meanwhile, and its archive is gone. The subscription will report that.
            return Quiet.NO;
        }
    }
}
