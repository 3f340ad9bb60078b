package dev.tidemark.shard.storage;

import dev.tidemark.catalog.RecordText;
import dev.tidemark.catalog.StreamRecord;
import dev.tidemark.event.id.Position;
import dev.tidemark.keeper.IdleStreams;
import dev.tidemark.keeper.KeeperStream;
import dev.tidemark.livelog.LiveLog;
import io.vertx.core.Future;
import java.util.function.Function;

/**
 * Makes and removes the keys of young streams in Redis.
 *
 * @param beforeRest comes before a stream loses its keys
 */
record StreamKeys(LiveLog liveLog, Function<KeeperStream, Future<Void>> beforeRest) implements IdleStreams.Keys {
    @Override
    public Future<Void> wake(StreamRecord stream, Position watermark) {
        return liveLog.wake(stream.id(), RecordText.description(stream), watermark);
    }

    @Override
    public Future<Void> register(StreamRecord stream) {
        return liveLog.register(stream.id(), RecordText.description(stream));
    }

    @Override
    public Future<Void> rest(KeeperStream stream, Position watermark) {
        return beforeRest.apply(stream).compose(noted -> liveLog.rest(stream.id(), watermark));
    }
}
