package dev.tidemark.shard;

import dev.tidemark.event.Event;
import dev.tidemark.event.StoredRequest;
import dev.tidemark.keeper.ArchivedState;
import dev.tidemark.stream.LiveStream;
import io.vertx.core.Future;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Lets keepers ask the fold, which is made after them. */
record AskFold(Shard shard) implements ArchivedState {
    @Override
    public Future<Archived> recover(LiveStream stream, int stripe) {
        return shard.fold.recover(stream, stripe);
    }

    @Override
    public Future<List<StoredRequest>> requests(LiveStream stream, int stripe) {
        return shard.fold.requests(stream, stripe);
    }

    @Override
    public Future<@Nullable Event> newest(LiveStream stream) {
        return shard.fold.newest(stream);
    }
}
