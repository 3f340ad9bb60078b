package dev.tidemark.shard.storage;

import dev.tidemark.catalog.RecordText;
import dev.tidemark.catalog.StreamRecord;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.keeper.IdleStreams;
import dev.tidemark.keeper.KeeperStream;
import dev.tidemark.livelog.LiveLog;
import io.vertx.core.Future;
import java.util.function.Function;

/**
 * Creates and removes the keys of young streams in Redis.
 *
 * @param beforeRest called before a stream leaves the registry
 * @param left decides what an idle stream leaves in Redis
 */
record StreamKeys(LiveLog liveLog, Function<KeeperStream, Future<Void>> beforeRest, Function<KeeperStream, Left> left)
        implements IdleStreams.Keys {
    enum Left {
        NOTHING,
        /** The stream's empty live log and its seam stay, because other programs may read them. */
        KEYS,
        /** The keys stay with their entries. */
        ENTRIES
    }

    @Override
    public Future<Void> wake(StreamRecord stream, Position watermark) {
        return liveLog.wake(stream.id(), RecordText.description(stream), watermark);
    }

    @Override
    public Future<Void> register(StreamRecord stream) {
        return liveLog.register(stream.id(), RecordText.description(stream));
    }

    @Override
    public Future<Void> unregister(KeeperStream stream, Position watermark) {
        StreamId id = stream.id();
        return beforeRest.apply(stream).compose(noted -> switch (left.apply(stream)) {
            case NOTHING -> liveLog.removeIdleKeys(id, watermark);
            case KEYS -> liveLog.trim(stream.stripe(0), watermark.next()).compose(trimmed -> liveLog.leaveRegistry(id));
            case ENTRIES -> liveLog.leaveRegistry(id);
        });
    }
}
