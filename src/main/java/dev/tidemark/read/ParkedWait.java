package dev.tidemark.read;

import dev.tidemark.archive.ArchiveException;
import dev.tidemark.event.id.Cursor;
import dev.tidemark.event.id.Problem;
import dev.tidemark.runtime.EventLoop;
import dev.tidemark.stream.LiveStream;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/**
 * Runs one call of {@link Reads#await}, on the caller's event loop. It waits for the next event on behalf of
 * <i>parked</i> subscriptions, which keep only a cursor. The call holds a reference to the stream's object, so an idle
 * stream wakes as the same object and notifies this watcher.
 */
final class ParkedWait {
    private final StreamReads reads;
    private final LiveStream stream;
    private final @Nullable Cursor after;
    private final EventLoop loop;
    private final Promise<Quiet> result = Promise.promise();
    /** True while a notification from the stream's keeper waits for the event loop. */
    private final AtomicBoolean hasAdvanced = new AtomicBoolean();

    ParkedWait(StreamReads reads, LiveStream stream, @Nullable Cursor after, EventLoop loop) {
        this.reads = reads;
        this.stream = stream;
        this.after = after;
        this.loop = loop;
    }

    Future<Quiet> run(long waitMs) {
        if (waitMs == 0) {
            return Future.succeededFuture(knowsEnd() ? compare() : Quiet.NO);
        }
        // Register before comparing: then each new event is either seen by the comparison or reported to the watcher.
        Runnable unwatch = stream.watch(this::advanced);
        Runnable cancel = loop.schedule(waitMs, () -> result.tryComplete(compare()));
        if (knowsEnd()) {
            check();
        } else {
            stream.open()
                    .onComplete(
                            opened -> loop.post(opened.succeeded() ? this::check : () -> result.tryComplete(Quiet.NO)));
        }
        return result.future().andThen(ended -> {
            unwatch.run();
            cancel.run();
        });
    }

    private boolean knowsEnd() {
        return stream.isIdleAndWhole() || stream.snapshot().isOpen();
    }

    private void advanced() {
        if (!hasAdvanced.getAndSet(true)) {
            loop.post(this::check);
        }
    }

    private void check() {
        hasAdvanced.set(false);
        if (!result.future().isComplete() && compare().seam() == null) {
            result.complete(Quiet.NO);
        }
    }

    /** Returns the seam if the cursor is still at the stream's end, and otherwise {@link Quiet#NO}. */
    private Quiet compare() {
        try {
            Seam seam = reads.mayPark(stream) ? reads.knownSeam(stream) : null;
            return seam != null && (after == null || after.equals(new Cursor(seam.generation(), seam.tail())))
                    ? new Quiet(seam, stream.isIdle())
                    : Quiet.NO;
        } catch (Problem | ArchiveException deleted) {
            return Quiet.NO;
        }
    }
}
