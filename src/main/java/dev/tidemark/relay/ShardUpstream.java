package dev.tidemark.relay;

import dev.tidemark.event.id.Cursor;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.read.SubscribeRequest;
import dev.tidemark.read.View;
import dev.tidemark.remote.ShardReads;
import dev.tidemark.remote.Shards;
import dev.tidemark.runtime.EventLoop;
import io.vertx.core.Future;
import org.jspecify.annotations.Nullable;

/** The upstream of ordinary streams, each of which lies in one shard. */
public final class ShardUpstream implements Upstream {
    private final Shards shards;
    private final EventLoop.Current loops;

    public ShardUpstream(Shards shards, EventLoop.Current loops) {
        this.shards = shards;
        this.loops = loops;
    }

    private ShardReads home(StreamName name) {
        return shards.at(Shards.home(name, shards.count()), ShardReads.class);
    }

    @Override
    public Future<ShardReads.Start> start(StreamName name, SubscribeRequest request) {
        return home(name).start(name, request);
    }

    @Override
    public Feed open(ShardReads.Start start, @Nullable Cursor after, View view, long follower) {
        return new ShardFeed(home(start.stream().name()), start, after, view, follower, loops.loop());
    }
}
