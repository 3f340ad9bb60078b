package dev.tidemark.collect;

import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.Problem;
import dev.tidemark.keeper.KeeperStream;
import dev.tidemark.runtime.EventLoop;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Supplier;

/**
 * The sources whose copies are being appended, or whose append has an unknown outcome. An erasure waits for these, so
 * that no payload arrives after the end that it has recorded. On the collector's loop.
 */
final class CopiesUnderWay {
    private static final long POLL_MS = 10;
    private static final long WAIT_MS_MAX = 5_000;

    private final KeeperStream collection;
    private final EventLoop loop;

    private Set<KeeperStream> sources = Set.of();

    /** The end that these appends expect. Once the collection has another, each is stored or never will be. */
    private Position expectedEnd = Position.ZERO;

    CopiesUnderWay(KeeperStream collection, EventLoop loop) {
        this.collection = collection;
        this.loop = loop;
    }

    /** Runs an append that expects an end. */
    Future<Void> append(List<KeeperStream> copied, Position end, Supplier<Future<Void>> append) {
        Set<KeeperStream> earlier = end.equals(expectedEnd) ? sources : Set.of();
        sources = new HashSet<>(earlier);
        sources.addAll(copied);
        expectedEnd = end;
        return Future.succeededFuture().compose(begun -> append.get()).andThen(ended -> {
            if (ended.succeeded()) {
                sources = Set.of();
            } else if (ended.cause() instanceof Problem refusal
                    && Problem.Stored.NO.text().equals(refusal.fields().get("stored"))) {
                sources = earlier;
            }
        });
    }

    Future<Void> await(KeeperStream source) {
        Promise<Void> over = Promise.promise();
        check(source, WAIT_MS_MAX, over);
        return over.future();
    }

    private void check(KeeperStream source, long leftMs, Promise<Void> over) {
        if (!sources.contains(source)
                || collection.isDeleted()
                || collection.newest().isAfter(expectedEnd)) {
            over.complete();
        } else if (leftMs <= 0) {
            over.fail(Problem.unavailable(
                    Problem.Stored.NO, "a collection is still storing copies of these events; try again"));
        } else {
            loop.schedule(POLL_MS, () -> check(source, leftMs - POLL_MS, over));
        }
    }
}
