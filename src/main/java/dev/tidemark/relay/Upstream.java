package dev.tidemark.relay;

import dev.tidemark.event.id.Cursor;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.read.SubscribeRequest;
import dev.tidemark.read.View;
import dev.tidemark.remote.ShardReads;
import io.vertx.core.Future;
import org.jspecify.annotations.Nullable;

/** The source of the events that a node's subscribers get. Any event loop; futures complete on the caller's context. */
public interface Upstream {
    /** Finds where a subscription begins. Fails with a {@link dev.tidemark.event.id.Problem} that ends the subscription. */
    Future<ShardReads.Start> start(StreamName name, SubscribeRequest request);

    /**
     * Begins to read a stream. The feed belongs to the caller's event loop.
     *
     * @param start any start of this stream; only its stream and parts count
     * @param after null for the earliest event
     * @param follower the id under which the feed holds a claim until its end; see {@link dev.tidemark.stream.FollowerClaims}
     */
    Feed open(ShardReads.Start start, @Nullable Cursor after, View view, long follower);
}
