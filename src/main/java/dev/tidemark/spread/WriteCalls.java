package dev.tidemark.spread;

import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.ingest.AppendResult;
import dev.tidemark.ingest.Part;
import dev.tidemark.ingest.ReadyEvents;
import dev.tidemark.remote.RunsOnce;
import dev.tidemark.stream.Expiry;
import io.vertx.core.Future;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The writes that a shard accepts from any node; see {@link Writes}. */
public interface WriteCalls {
    /** Appends to a whole stream. A spread one refuses that with {@link dev.tidemark.remote.ShardReads#refusalAsWhole}. */
    @RunsOnce
    Future<List<Position>> store(ReadyEvents events);

    /** Appends to a member. Fails with "not found" if the shard has no such member of that stream. */
    @RunsOnce
    Future<List<Position>> storeInMember(StreamId stream, ReadyEvents events);

    /**
     * Appends events that have an idempotency key. This is a call of its own, because a node of an older version would drop the key.
     *
     * @param spread null for a whole stream
     */
    @RunsOnce
    Future<List<Position>> storeWithKey(@Nullable StreamId spread, ReadyEvents events);

    /**
     * Appends a part of a request for many streams.
     *
     * @param spread null for a whole stream
     */
    @RunsOnce
    Future<AppendResult> storePart(@Nullable StreamId spread, Part part);

    /** Like {@link #storePart}. An older node lacks this call, and so can't store headers that it would take for a content type. */
    @RunsOnce
    Future<AppendResult> storePartWithHeaders(@Nullable StreamId spread, Part part);

    /** Like {@link #storePart}, for a {@link Part#onlyAppends}. An older node lacks this call, and so can't create a stream for such a part. */
    @RunsOnce
    Future<AppendResult> storePartInExisting(@Nullable StreamId spread, Part part);

    Future<Void> create(StreamName name);

    /** See {@link dev.tidemark.stream.Streams#expire}. */
    Future<Boolean> expire(StreamName name, Expiry expiry);

    /**
     * Deletes a stream. Runs only once, because a second run could delete a stream that was created after the first.
     */
    @RunsOnce
    Future<String> delete(StreamName name);
}
