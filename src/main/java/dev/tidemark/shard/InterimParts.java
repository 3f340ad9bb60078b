package dev.tidemark.shard;

import dev.tidemark.event.id.Position;
import dev.tidemark.runtime.CallerContext;
import dev.tidemark.runtime.Workers;
import dev.tidemark.shard.interim.Interim;
import dev.tidemark.stream.FoldStatus;
import dev.tidemark.stream.Folds;
import dev.tidemark.stream.LiveStream;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;

/** The things that an interim owner has in the place of the fold and the tier. Any thread. */
public final class InterimParts implements Folds, Workers {

    /** Longest time for which a read waits for the next owner. */
    private static final long HOLD_MS = 5_000;

    final Interim interim;
    private final Vertx vertx;
    private final CallerContext callers;

    /** The reads that wait. */
    private final Set<Promise<Void>> held = ConcurrentHashMap.newKeySet();

    /** The last failure of the tier; empty if there is none. */
    private volatile String trouble = "";

    InterimParts(Vertx vertx, Interim interim) {
        this.vertx = vertx;
        this.interim = interim;
        callers = CallerContext.of(vertx);
    }

    /** @param why the failure of the last attempt to get the archives; empty if the tier answers */
    public void tierFails(String why) {
        trouble = why;
        if (!why.isEmpty()) {
            release();
        }
    }

    public boolean isTierFailing() {
        return !trouble.isEmpty();
    }

    /** For health. */
    String warning() {
        return "the archives are being fetched after a take-over"
                + (trouble.isEmpty() ? "" : ", which fails: " + trouble)
                + "; until then older events can't be read, nothing is trimmed, and Redis fills up";
    }

    /** Lets a read of the archive fail as late as the next owner can answer it. The node then asks there. */
    @Override
    public <T> Future<T> call(Callable<T> failing) {
        Promise<Void> over = callers.promise();
        held.add(over);
        long timer = vertx.setTimer(trouble.isEmpty() ? HOLD_MS : 1, passed -> over.tryComplete());
        return over.future().compose(released -> {
            held.remove(over);
            vertx.cancelTimer(timer);
            return vertx.executeBlocking(failing, false);
        });
    }

    @Override
    public boolean onlyWaits() {
        return true;
    }

    void release() {
        held.forEach(Promise::tryComplete);
    }

    // ---- retention waits for its folds as long as this owner lasts

    @Override
    public Future<Position> fold(LiveStream stream) {
        return Promise.<Position>promise().future();
    }

    @Override
    public Future<Position> foldAll(LiveStream stream) {
        return fold(stream);
    }

    @Override
    public Future<Position> prune(LiveStream stream, Position olderThan, long bytesMax) {
        return Future.succeededFuture(Position.MAX);
    }

    @Override
    public FoldStatus status(LiveStream stream) {
        return FoldStatus.NONE;
    }
}
