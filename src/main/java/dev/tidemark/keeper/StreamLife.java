package dev.tidemark.keeper;

import dev.tidemark.event.Finish;
import dev.tidemark.event.id.Problem;
import dev.tidemark.runtime.CallerContext;
import io.vertx.core.Future;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The state of one stream's end: its finish, which is the last event, and what delays its deletion once it has expired.
 * Read by any thread.
 */
public final class StreamLife {
    final AppendGate gate = new AppendGate();

    /**
     * Time before which periodic jobs don't retry the expiry, because a collection must copy events first. {@link
     * Lifetimes} writes.
     */
    volatile long expiryHeldMs;

    /** True while the expiry waits for live followers. {@link Lifetimes} writes. */
    volatile boolean awaitsFollowers;

    private final KeeperStream stream;

    /**
     * The stream's finish; null if it has none. First set from the archive, and then written by the stripe's keeper.
     */
    private volatile @Nullable Finish finish;

    StreamLife(KeeperStream stream) {
        this.stream = stream;
    }

    @Nullable
    Finish finish() {
        return finish;
    }

    /** Sets the finish, or null if it is lost. Call it before publishing the snapshot that has the finishing event. */
    public void setFinish(@Nullable Finish last) {
        finish = last;
    }

    /** True if the stream may have a finish or a lifetime. The record shows that before either is stored. */
    public boolean mayEnd() {
        return stream.record().mayEnd();
    }

    /**
     * Runs an append, and keeps the stream from expiring meanwhile. All appends need this, because a stream may get a
     * lifetime at any moment.
     */
    <T> Future<T> guarded(CallerContext callers, Supplier<Future<T>> append) {
        stream.idleState().touch();
        return gate.runAppend(callers, append);
    }

    /** The reason why the stream can't be finished; null if it can. */
    public @Nullable Problem refusalOfFinish() {
        return stream.memberProgress == null && stream.settings().arrivesInOrder()
                ? null
                : Problem.badParameter(
                                "finish",
                                "stream '" + stream.name()
                                        + "' has several stripes or members, or an acceptance window, where"
                                        + " no event is the last one; it can't be finished")
                        .with("stored", Problem.Stored.NO.text());
    }
}
