package dev.tidemark.remote;

import dev.tidemark.event.id.StreamName;
import dev.tidemark.remote.link.OutgoingLink;
import dev.tidemark.remote.wire.Frames;
import dev.tidemark.remote.wire.Operation;
import dev.tidemark.remote.wire.Operations;
import dev.tidemark.runtime.Clock;
import dev.tidemark.stream.FollowerClaims;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.util.List;
import java.util.Objects;

/**
 * Finds out if a node runs release 0.7.0 or a later one. A node's report has its version, but needs a client's token.
 * So the probe sends a call that came with 0.7.0, to a shard that no cluster has. An older node doesn't know the call,
 * and any other responds that the shard isn't there.
 */
public final class ReleaseProbe {
    private static final int NO_SHARD = 1_000;

    private ReleaseProbe() {}

    /** Fails if the node can't be reached. The link lives on the caller's context. */
    public static Future<Boolean> isRecent(Vertx vertx, String url, Dialer dialer, Peers peers, Clock clock) {
        Operation release =
                Objects.requireNonNull(new Operations(List.of(ShardReads.class)).named("ShardReads.release"));
        Object[] arguments = {new StreamName("none"), FollowerClaims.NOBODY};
        OutgoingLink link = new OutgoingLink(vertx.getOrCreateContext(), url, peers, new LinkMetrics(), clock);
        link.dial(dialer);
        return link.call(Frames.call(NO_SHARD, release, arguments))
                .map(Frames::isNotHere)
                .andThen(ended -> link.close());
    }
}
