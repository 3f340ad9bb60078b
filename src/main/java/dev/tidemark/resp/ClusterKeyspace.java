package dev.tidemark.resp;

import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.Problem;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.read.Reads;
import dev.tidemark.read.Seam;
import dev.tidemark.read.StreamNames;
import dev.tidemark.read.SubscribeRequest;
import dev.tidemark.read.View;
import dev.tidemark.read.Waker;
import dev.tidemark.resp.command.Keyspace;
import io.vertx.core.Future;
import java.security.SecureRandom;
import java.util.NavigableSet;
import java.util.function.Function;

/** The {@link Keyspace} of a cluster. Every look-up is a call to a shard, so a stream may be on any node, or spread over several. */
public record ClusterKeyspace(
        Reads reads,
        StreamNames names,
        Function<StreamName, Future<NavigableSet<Position>>> blanksOf,
        Function<StreamName, Future<Position>> replacedThroughOf)
        implements Keyspace {
    private static final SubscribeRequest FROM_NOW =
            SubscribeRequest.startingAfter("latest", View.SEALED, SubscribeRequest.Slow.SKIP);

    /** Upper bound of a base, because some clients keep a cursor in a double. */
    private static final long CURSOR_BASE_MAX = 1L << 52;

    /** Chooses a random base, so that no node mistakes another node's cursor for its own. */
    @Override
    public long cursorBase() {
        return new SecureRandom().nextLong(CURSOR_BASE_MAX);
    }

    @Override
    public Future<Position> end(StreamName name) {
        return reads.tail(name, 0, View.SEALED, 1)
                .compose(tail -> tail.complete()
                        ? Future.succeededFuture(tail.cursor().position())
                        : Future.failedFuture(
                                new Problem(Problem.Kind.UNAVAILABLE, "the end of '" + name + "' isn't known now")));
    }

    @Override
    public Future<Long> added(StreamName name) {
        return reads.seam(name).map(Seam::appended);
    }

    @Override
    public Future<NavigableSet<Position>> blanks(StreamName name) {
        return blanksOf.apply(name);
    }

    @Override
    public Future<Position> replacedThrough(StreamName name) {
        return replacedThroughOf.apply(name);
    }

    @Override
    public boolean mayHaveMore(StreamName name, Position after) {
        return true;
    }

    @Override
    public Runnable follow(StreamName name, Runnable advanced, Runnable ended) {
        try {
            return reads.subscribe(name, FROM_NOW, new Waker(advanced, ended))::close;
        } catch (Problem refused) {
            ended.run();
            return () -> {};
        }
    }
}
