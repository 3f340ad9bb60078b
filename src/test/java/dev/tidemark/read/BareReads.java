package dev.tidemark.read;

import dev.tidemark.event.id.Cursor;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.stream.Collected;
import io.vertx.core.Future;
import org.jspecify.annotations.Nullable;

/** The parts of {@link Reads} that most fakes don't need. */
public interface BareReads extends Reads {
    @Override
    default Future<TailAnswer> peek(StreamName name, int n, View view, long bytesMax) {
        return tail(name, n, view, bytesMax);
    }

    @Override
    default void release(StreamName name, long follower) {}

    @Override
    default Future<Unread> unread(StreamName name, @Nullable String after, Position through, View view) {
        return Unread.read(this, name, after, through, view);
    }

    @Override
    default @Nullable Future<Collected> collected(StreamName name, long waitMs) {
        return null;
    }

    @Override
    default Future<Quiet> await(StreamName name, @Nullable Cursor after, long waitMs, long follower) {
        return Future.succeededFuture(Quiet.NO);
    }
}
