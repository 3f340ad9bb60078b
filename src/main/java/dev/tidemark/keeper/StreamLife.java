package dev.tidemark.keeper;

import dev.tidemark.event.Finish;
import dev.tidemark.event.StoredFormat;
import dev.tidemark.event.id.Problem;
import dev.tidemark.runtime.CallerContext;
import io.vertx.core.Future;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** The finish of one stream, and what holds up its expiry. Read by any thread. */
public final class StreamLife {
    final AppendGate gate = new AppendGate();

    /** Time before which the rounds don't try the expiry again, because it waits for a collection. {@link Lifetimes} writes. */
    volatile long expiryHeldMs;

    private final KeeperStream stream;

    /** The stripe's keeper writes, once the stream is shown with the finish that its archive has. */
    private volatile @Nullable Finish finish;

    StreamLife(KeeperStream stream) {
        this.stream = stream;
    }

    @Nullable
    Finish finish() {
        return finish;
    }

    /** Notes the stream's last event. Comes before the snapshot that has the event. Null if that is lost. */
    public void finished(@Nullable Finish last) {
        finish = last;
    }

    /** True if the record allows for a finish or a lifetime. It does from before the first of them on. */
    public boolean mayEnd() {
        return stream.record().storedFormat() >= StoredFormat.LIFETIMES;
    }

    /** Runs an append, so that the stream doesn't expire meanwhile. A stream without a lifetime may get one at any moment. */
    <T> Future<T> guarded(CallerContext callers, Supplier<Future<T>> append) {
        stream.idling().touch();
        return gate.pass(callers, append);
    }

    /** The reason why the stream can't be finished; null if it can. */
    public @Nullable Problem refusalOfFinish() {
        return stream.siblings == null && stream.settings().arrivesInOrder()
                ? null
                : Problem.badParameter(
                                "finish",
                                "stream '" + stream.name()
                                        + "' has several stripes or members, or an acceptance window, where"
                                        + " no event is the last one; it can't be finished")
                        .with("stored", Problem.Stored.NO.text());
    }
}
