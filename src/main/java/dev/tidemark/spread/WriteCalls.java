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

    /**
     * Appends events, which may have an idempotency key. A spread stream refuses an append to the whole with {@link
     * dev.tidemark.remote.ShardReads#refusalAsWhole}. Fails with "not found" if the shard has no member of {@code spread}.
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

    /** Like {@link #storePart}, for events with keys. The call has its own name, so that a node that would ignore the keys refuses it. */
    @RunsOnce
    Future<AppendResult> storeKeyedPart(@Nullable StreamId spread, Part part);

    // A node of 0.7.0 also sends these four, which do the same as the first two.

    @RunsOnce
    Future<List<Position>> store(ReadyEvents events);

    @RunsOnce
    Future<List<Position>> storeInMember(StreamId stream, ReadyEvents events);

    @RunsOnce
    Future<AppendResult> storePartWithHeaders(@Nullable StreamId spread, Part part);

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
