package dev.tidemark.resp;

import dev.tidemark.event.Erasure;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.Problem;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.read.Reads;
import dev.tidemark.read.Seam;
import dev.tidemark.read.StreamNames;
import dev.tidemark.resp.command.Keyspace;
import dev.tidemark.stream.LiveStream;
import dev.tidemark.stream.StreamSnapshot;
import dev.tidemark.stream.Streams;
import io.vertx.core.Future;
import java.util.List;
import java.util.NavigableSet;
import org.jspecify.annotations.Nullable;

/** The {@link Keyspace} of a single server. Uses the streams' snapshots, without reading events. */
public final class ServerKeyspace implements Keyspace, StreamNames {
    private final Streams streams;
    private final Reads reads;

    public ServerKeyspace(Streams streams, Reads reads) {
        this.reads = reads;
        this.streams = streams;
    }

    private @Nullable LiveStream find(StreamName name) {
        LiveStream stream = streams.find(name);
        return stream == null || stream.isDeleted() ? null : stream;
    }

    @Override
    public StreamNames names() {
        return this;
    }

    @Override
    public long cursorBase() {
        return 0;
    }

    @Override
    public Future<Boolean> has(StreamName name) {
        return streams.lookUp(name).map(stream -> stream != null && !stream.isDeleted());
    }

    @Override
    public Future<List<String>> list(List<String> prefixes, String after, int limit) {
        return Future.succeededFuture(streams.names(prefixes, after, limit));
    }

    @Override
    public Future<Long> count(List<String> prefixes) {
        return Future.succeededFuture(streams.count(prefixes));
    }

    @Override
    public Future<Long> expiresInMs(StreamName name) {
        return streams.expiresInMs(name);
    }

    @Override
    public Future<Position> end(StreamName name) {
        LiveStream stream = find(name);
        if (stream == null) {
            return Future.failedFuture(Problem.noStream(name));
        }
        StreamSnapshot snapshot = stream.snapshot();
        if (snapshot.isOpen()) {
            return Future.succeededFuture(snapshot.end());
        }
        return stream.open().compose(opened -> end(name), failure -> {
            Position last = stream.standsInThrough();
            return last == null || stream.isDeleted() ? Future.failedFuture(failure) : Future.succeededFuture(last);
        });
    }

    @Override
    public Future<Long> added(StreamName name) {
        LiveStream stream = find(name);
        StreamSnapshot snapshot = stream == null ? StreamSnapshot.COLD : stream.snapshot();
        return snapshot.isOpen()
                ? Future.succeededFuture(snapshot.lastOrdinal())
                : reads.seam(name).map(Seam::appended);
    }

    @Override
    public Future<NavigableSet<Position>> blanks(StreamName name) {
        LiveStream stream = find(name);
        return Future.succeededFuture(
                (stream == null ? Erasure.NONE : stream.erasure()).singles().navigableKeySet());
    }

    @Override
    public Future<Position> replacedThrough(StreamName name) {
        LiveStream stream = find(name);
        return Future.succeededFuture(stream == null ? Position.ZERO : streams.replacedThrough(stream));
    }

    @Override
    public boolean mayHaveMore(StreamName name, Position after) {
        LiveStream stream = find(name);
        if (stream == null) {
            return false;
        }
        StreamSnapshot snapshot = stream.snapshot();
        return !snapshot.isOpen() || snapshot.end().isAfter(after);
    }

    @Override
    public Runnable follow(StreamName name, Runnable advanced, Runnable ended) {
        LiveStream stream = find(name);
        if (stream == null) {
            ended.run();
            return () -> {};
        }
        Runnable unfollow = stream.follow(() -> (isOver(stream) ? ended : advanced).run());
        if (isOver(stream)) {
            ended.run();
        }
        return unfollow;
    }

    private static boolean isOver(LiveStream stream) {
        return stream.isDeleted() || stream.isRenewed();
    }
}
