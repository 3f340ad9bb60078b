package dev.tidemark.spread;

import dev.tidemark.event.id.Cursor;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.read.SubscribeRequest;
import dev.tidemark.read.View;
import dev.tidemark.relay.Feed;
import dev.tidemark.relay.Upstream;
import dev.tidemark.remote.ShardReads;
import dev.tidemark.spread.merge.SpreadFeed;
import dev.tidemark.spread.merge.SpreadStart;
import io.vertx.core.Future;
import org.jspecify.annotations.Nullable;

/** Supplies a node's relays with the events of spread streams. Other streams go to the wrapped upstream. */
public final class SpreadUpstream implements Upstream {
    private final SpreadMap map;
    private final Upstream whole;

    public SpreadUpstream(SpreadMap map, Upstream whole) {
        this.map = map;
        this.whole = whole;
    }

    @Override
    public Future<ShardReads.Start> start(StreamName name, SubscribeRequest request) {
        return map.either(name, () -> whole.start(name, request), stream -> new SpreadStart(stream, request).find());
    }

    @Override
    public Feed open(ShardReads.Start start, @Nullable Cursor after, View view, long follower) {
        Spread spread = Spread.parseOrNull(start.stream().name(), start.spread());
        return spread == null
                ? whole.open(start, after, view, follower)
                : new SpreadFeed(map.stream(spread), after, view, start.seam(), follower);
    }
}
