package dev.tidemark.collect;

import dev.tidemark.event.Event;
import dev.tidemark.event.chunk.Slice;
import dev.tidemark.event.filter.Selection;
import dev.tidemark.event.id.Cursor;
import dev.tidemark.event.id.Gap;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.read.PositionRange;
import dev.tidemark.read.Quiet;
import dev.tidemark.read.ReadPage;
import dev.tidemark.read.ReadRequest;
import dev.tidemark.read.Reads;
import dev.tidemark.read.Seam;
import dev.tidemark.read.StreamAudit;
import dev.tidemark.read.StreamCopy;
import dev.tidemark.read.SubscribeRequest;
import dev.tidemark.read.Subscriber;
import dev.tidemark.read.Subscription;
import dev.tidemark.read.TailAnswer;
import dev.tidemark.read.Unread;
import dev.tidemark.read.Verification;
import dev.tidemark.read.View;
import dev.tidemark.runtime.EventLoop;
import dev.tidemark.stream.Collected;
import io.vertx.core.Future;
import java.util.List;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * Wraps the reads of clients. A read of a collection first waits until all events that its sources have acknowledged
 * are copied; if that takes too long, the result is marked as incomplete. Ranges between positions don't wait, because
 * their protocols can't report an incomplete result. Any event loop.
 */
public record CollectedReads(Reads reads, EventLoop.Current loops) implements Reads {
    static final long WAIT_MS = 2_000;

    private <T> Future<T> afterCopies(StreamName name, Supplier<Future<T>> read, UnaryOperator<T> incomplete) {
        Future<Collected> barrier = reads.collected(name, WAIT_MS);
        if (barrier != null) {
            return after(barrier, read, incomplete);
        }
        Future<T> first = read.get();
        return first.isComplete()
                ? first
                : first.compose(found -> {
                    Future<Collected> learnt = reads.collected(name, WAIT_MS);
                    return learnt == null ? first : after(learnt, read, incomplete);
                });
    }

    private static <T> Future<T> after(
            Future<Collected> barrier, Supplier<Future<T>> read, UnaryOperator<T> incomplete) {
        return barrier.compose(
                progress -> progress.isWhole() ? read.get() : read.get().map(incomplete));
    }

    @Override
    public Future<TailAnswer> tail(StreamName name, int n, View view, long bytesMax) {
        return tail(name, () -> reads.tail(name, n, view, bytesMax));
    }

    @Override
    public Future<TailAnswer> peek(StreamName name, int n, View view, long bytesMax) {
        return tail(name, () -> reads.peek(name, n, view, bytesMax));
    }

    /** A notice makes a tail incomplete, as any gap does. */
    private Future<TailAnswer> tail(StreamName name, Supplier<Future<TailAnswer>> read) {
        return afterCopies(name, read, tail -> tail.incomplete(0))
                .map(tail -> Slice.hasNotice(tail.events()) ? tail.incomplete(tail.behind()) : tail);
    }

    @Override
    public Future<Scan> scan(StreamName name, ReadRequest request) {
        return range(name, request, () -> reads.scan(name, request));
    }

    @Override
    public Future<Scan> scan(StreamName name, ReadRequest request, Selection selection) {
        return range(name, request, () -> reads.scan(name, request, selection));
    }

    private Future<Scan> range(StreamName name, ReadRequest request, Supplier<Future<Scan>> start) {
        // New copies come after every cursor.
        Future<Scan> started = request.before() != null
                ? start.get()
                : afterCopies(name, start, scan -> new WithoutEnd(scan, request.descending()));
        return started.map(scan -> new NoticeGaps(scan, request.descending()));
    }

    /** Marks a scan's pages as incomplete, like those of a read whose newest part is unreachable. */
    private record WithoutEnd(Scan scan, boolean descending) implements Scan {
        @Override
        public Future<ReadPage> next(int eventsMax, long bytesMax) {
            return scan.next(eventsMax, bytesMax)
                    .map(page -> descending || page.bounded()
                            ? new ReadPage(
                                    page.events(),
                                    page.gaps(),
                                    page.cursor(),
                                    page.end(),
                                    descending && page.bounded(),
                                    false,
                                    page.skipped())
                            : page);
        }

        @Override
        public int members() {
            return scan.members();
        }

        @Override
        public long keptBytes() {
            return scan.keptBytes();
        }
    }

    @Override
    public Subscription subscribe(StreamName name, SubscribeRequest request, Subscriber subscriber) {
        return new CollectedSubscription(this, name, request, subscriber);
    }

    @Override
    public Reads asStored() {
        return reads;
    }

    // ---- as for any stream

    @Override
    public Future<Scan> scan(StreamName name, PositionRange range) {
        return reads.scan(name, range);
    }

    @Override
    public Future<Glance> glance(StreamName name, Position after, boolean wasOpen) {
        return reads.glance(name, after, wasOpen);
    }

    @Override
    public Future<Unread> unread(StreamName name, @Nullable String after, Position through, View view) {
        return reads.unread(name, after, through, view);
    }

    @Override
    public Future<Quiet> await(StreamName name, @Nullable Cursor after, long waitMs, long follower) {
        return reads.await(name, after, waitMs, follower);
    }

    @Override
    public void release(StreamName name, long follower) {
        reads.release(name, follower);
    }

    @Override
    public @Nullable Future<Collected> collected(StreamName name, long waitMs) {
        return reads.collected(name, waitMs);
    }

    @Override
    public Future<List<Gap>> losses(StreamName name, Position after, Position through) {
        return reads.losses(name, after, through);
    }

    @Override
    public Future<Long> length(StreamName name) {
        return reads.length(name);
    }

    @Override
    public Future<Event> event(StreamName name, String id) {
        return reads.event(name, id);
    }

    @Override
    public Future<Seam> seam(StreamName name) {
        return reads.seam(name);
    }

    @Override
    public Future<StreamAudit> audit(StreamName name) {
        return reads.audit(name);
    }

    @Override
    public Future<Verification> verify(StreamName name) {
        return reads.verify(name);
    }

    @Override
    public Future<StreamCopy> copy(StreamName name, Position after) {
        return reads.copy(name, after);
    }
}
