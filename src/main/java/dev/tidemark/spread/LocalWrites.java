package dev.tidemark.spread;

import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.Problem;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.event.settings.Membership;
import dev.tidemark.ingest.AppendResult;
import dev.tidemark.ingest.Part;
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

/** Serves the writes to one shard of this node. Any event loop. */
public record LocalWrites(Streams streams, Writes writes) implements WriteCalls {

    @Override
    public Future<List<Position>> store(ReadyEvents events) {
        return storeWithKey(null, events);
    }

    @Override
    public Future<List<Position>> storeInMember(StreamId id, ReadyEvents events) {
        return storeWithKey(id, events);
    }

    @Override
    public Future<List<Position>> storeWithKey(@Nullable StreamId spread, ReadyEvents events) {
        Problem refusal = refusal(spread, events.stream());
        return refusal == null ? writes.store(events) : Future.failedFuture(refusal);
    }

    @Override
    public Future<AppendResult> storePart(@Nullable StreamId spread, Part part) {
        Problem refusal = refusal(spread, part.stream());
        return refusal == null ? writes.storePart(part) : Future.failedFuture(refusal);
    }

    @Override
    public Future<AppendResult> storeKeyedPart(@Nullable StreamId spread, Part part) {
        return storePart(spread, part);
    }

    @Override
    public Future<AppendResult> storePartWithHeaders(@Nullable StreamId spread, Part part) {
        return storePart(spread, part);
    }

    @Override
    public Future<AppendResult> storePartInExisting(@Nullable StreamId spread, Part part) {
        return storePart(spread, part);
    }

    /**
     * The refusal of a write whose caller is wrong about the stream. Null if the stream is as expected: whole, or a
     * member of {@code spread}.
     */
    private @Nullable Problem refusal(@Nullable StreamId spread, StreamName name) {
        LiveStream stream = streams.find(name);
        if (stream == null || !isLiveMember(stream)) {
            return spread == null ? null : Problem.noStream(name);
        }
        if (spread == null) {
            return Objects.requireNonNull(ShardReads.refusalAsWhole(stream));
        }
        return stream.id().equals(spread) ? null : Problem.noStream(name);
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
