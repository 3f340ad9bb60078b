package dev.tidemark.spread;

import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.Problem;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.event.settings.Membership;
import dev.tidemark.ingest.ReadyEvents;
import dev.tidemark.ingest.Writes;
import dev.tidemark.remote.ShardReads;
import dev.tidemark.stream.Expiry;
import dev.tidemark.stream.LiveStream;
import dev.tidemark.stream.Streams;
import io.vertx.core.Future;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** Answers the writes to one shard of this node. Any event loop. */
public record LocalWrites(Streams streams, Writes writes) implements WriteCalls {

    @Override
    public Future<List<Position>> store(ReadyEvents events) {
        LiveStream stream = streams.find(events.stream());
        return stream != null && isLiveMember(stream)
                ? Future.failedFuture(Objects.requireNonNull(ShardReads.refusalAsWhole(stream)))
                : writes.store(events);
    }

    @Override
    public Future<List<Position>> storeInMember(StreamId id, ReadyEvents events) {
        LiveStream stream = streams.find(id.name());
        return stream != null && stream.id().equals(id) && isLiveMember(stream)
                ? writes.store(events)
                : Future.failedFuture(Problem.noStream(id.name()));
    }

    @Override
    public Future<List<Position>> storeWithKey(@Nullable StreamId spread, ReadyEvents events) {
        return spread == null ? store(events) : storeInMember(spread, events);
    }

    private static boolean isLiveMember(LiveStream stream) {
        Membership member = stream.membership();
        return member != null && member.isLive();
    }

    @Override
    public Future<Void> create(StreamName name) {
        return writes.create(name);
    }

    @Override
    public Future<Boolean> expire(StreamName name, Expiry expiry) {
        return writes.expire(name, expiry);
    }

    @Override
    public Future<String> delete(StreamName name) {
        return writes.delete(name);
    }
}
