package dev.tidemark.read;

import dev.tidemark.event.chunk.Slice;
import dev.tidemark.event.id.Cursor;
import dev.tidemark.event.id.Gap;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.Problem;
import dev.tidemark.event.id.StreamId;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The base of the subscriptions that lie between an <i>inner</i> subscription and its subscriber. It forwards the calls
 * in both directions. The inner subscription may begin late, and may be replaced by one that resumes at its cursor.
 *
 * <p>The subscriber notices neither. This class holds the pause and the cursor meanwhile, and drops the {@code hello}
 * and {@code caughtUp} that each inner subscription repeats. Runs on the subscriber's loop.
 */
public abstract class SubscriptionWrapper implements Subscription, Subscriber {
    /** The follower's state, as it was last reported to the subscriber. */
    private enum Progress {
        BEFORE_HELLO,
        CATCHING_UP,
        LIVE,
        /** Live for the subscriber, while a replacement of the inner subscription has yet to catch up. */
        RESUMING,
        CLOSED
    }

    private final Subscriber subscriber;

    private Progress progress = Progress.BEFORE_HELLO;
    private boolean isPaused;
    /** The stream that the last hello named to the subscriber; null before the first hello. */
    private @Nullable StreamId stream;

    private @Nullable Subscription inner;
    /** The inner subscription from its hello on. Without one, the next two fields have the position. */
    private @Nullable Subscription positioned;

    private Cursor keptCursor = NOWHERE;
    private Seam keptSeam = Seam.UNKNOWN;

    protected SubscriptionWrapper(Subscriber subscriber) {
        this.subscriber = subscriber;
    }

    // ---- for subclasses

    /** Starts the inner subscription, with this object as its subscriber. Does nothing once this one is closed. */
    protected final void attach(Function<Subscriber, Subscription> subscribe) {
        if (!isClosed()) {
            inner = subscribe.apply(this);
            if (isPaused) {
                inner.pause();
            }
        }
    }

    /** Closes the inner subscription, and keeps its position. */
    protected final void detach() {
        if (positioned != null) {
            keep(positioned.cursor(), positioned.seam());
        }
        closeInner();
        if (progress == Progress.LIVE) {
            progress = Progress.RESUMING;
        }
    }

    private void closeInner() {
        Subscription last = inner;
        inner = null;
        positioned = null;
        if (last != null) {
            last.close();
        }
    }

    /** Sets the position that is reported until the hello of the next inner subscription. */
    protected final void keep(Cursor cursor, Seam seam) {
        keptCursor = cursor;
        keptSeam = seam;
    }

    /** The request with which a replacement goes on at the subscriber's cursor. */
    protected final SubscribeRequest atCursor(SubscribeRequest first) {
        return first.resumedAfter(cursor().toString());
    }

    /** The stream that the subscriber follows; null before the first hello. */
    protected final @Nullable StreamId stream() {
        return stream;
    }

    /** True if the subscriber has caught up, and so has the inner subscription. */
    protected final boolean isLive() {
        return progress == Progress.LIVE;
    }

    /** True if the subscriber has caught up, but the inner subscription has yet to report that. */
    protected final boolean isResuming() {
        return progress == Progress.RESUMING;
    }

    protected final boolean isPaused() {
        return isPaused;
    }

    protected final boolean isClosed() {
        return progress == Progress.CLOSED;
    }

    /** Frees the resources of a subclass. Called once, when either side ends the subscription. */
    protected void release() {}

    // ---- calls from the inner subscription

    @Override
    public void hello(StreamId named, Cursor cursor, Seam seam) {
        positioned = inner;
        if (!named.equals(stream) && !isClosed()) {
            stream = named;
            progress = Progress.CATCHING_UP;
            subscriber.hello(named, cursor, seam);
        }
    }

    @Override
    public void events(List<Slice> events) {
        subscriber.events(events);
    }

    @Override
    public void caughtUp(Cursor cursor) {
        Progress before = progress;
        progress = isClosed() ? before : Progress.LIVE;
        if (before == Progress.CATCHING_UP) {
            subscriber.caughtUp(cursor);
        }
    }

    /** A subclass may call this itself only while {@link #isResuming}, because only then is a {@link #caughtUp} due. */
    @Override
    public void fellBehind(Cursor cursor) {
        if (isLive() || isResuming()) {
            progress = Progress.CATCHING_UP;
            subscriber.fellBehind(cursor);
        }
    }

    @Override
    public final void sealed(Position through) {
        subscriber.sealed(through);
    }

    @Override
    public void gap(Gap gap, Position earliest) {
        subscriber.gap(gap, earliest);
    }

    @Override
    public void closed(Problem problem, Cursor cursor) {
        if (!isClosed()) {
            subscriber.closed(problem, closeAt(cursor));
        }
    }

    /** Closes, and returns the cursor to resume from. An inner subscription knows none before its hello. */
    private Cursor closeAt(Cursor ofInner) {
        keptCursor = positioned == null ? keptCursor : ofInner;
        positioned = null;
        close();
        return keptCursor;
    }

    @Override
    public boolean writable() {
        return subscriber.writable();
    }

    @Override
    public @Nullable ReadPermit requestRead() {
        return subscriber.requestRead();
    }

    // ---- calls from the subscriber

    @Override
    public void drained() {
        if (inner != null) {
            inner.drained();
        }
    }

    @Override
    public void pause() {
        isPaused = true;
        if (inner != null) {
            inner.pause();
        }
    }

    @Override
    public void resume() {
        isPaused = false;
        if (inner != null) {
            inner.resume();
        }
    }

    @Override
    public final Cursor cursor() {
        return positioned == null ? keptCursor : positioned.cursor();
    }

    @Override
    public final Seam seam() {
        return positioned == null ? keptSeam : positioned.seam();
    }

    @Override
    public boolean liveLogReachable() {
        return positioned == null ? stream != null : positioned.liveLogReachable();
    }

    @Override
    public final void close() {
        if (!isClosed()) {
            keptCursor = cursor();
            progress = Progress.CLOSED;
            closeInner();
            release();
        }
    }
}
