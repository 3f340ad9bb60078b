package dev.tidemark.livelog;

import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.livelog.redis.RedisFacts;
import dev.tidemark.livelog.redis.Replicas;
import dev.tidemark.runtime.DurationHistogram;
import io.vertx.core.Future;
import java.util.Collection;
import java.util.Map;

/** Everything that one owner of a shard keeps in Redis, under one prefix. Any thread may call; futures complete on the caller's context. */
public interface LiveLog extends LiveLogReader, LiveLogTrimmer, LiveLogAdmin, StripeAppender.Connector {
    // ---- the prefix

    /**
     * Connects in advance for an {@link #open} that follows soon, and that clients will wait for. Changes nothing in Redis. Must be called on an event loop.
     */
    Future<?> connectAhead();

    /**
     * Checks that this Redis is fit for use, and claims the prefix. Must be called once, before anything else.
     *
     * @param takePrefix true to make the prefix ours even if another data directory has it
     * @return facts about Redis; fails with {@link LiveLogException.Kind#REFUSED} if the prefix isn't ours or Redis isn't fit
     */
    Future<RedisFacts> open(boolean takePrefix);

    /** Waits until the replicas have our claim, if enough are connected. Fails if this primary may have been replaced. */
    Future<Void> confirmClaim();

    /** The claim that the prefix had before {@link #open}; 0 if there was none. */
    long claimBefore();

    /**
     * The last owner that may have served before {@link #open}. Starts that have failed don't count.
     *
     * @param epoch 0 if there was none
     * @param hasStopped true if it has closed its live log, and so never serves again
     */
    record Predecessor(long epoch, boolean hasStopped) {}

    Predecessor predecessor();

    /** Makes this owner the {@link Predecessor} of the next one. Must be called before this owner serves. */
    Future<Void> replacePredecessor();

    /** True while a shard's connections wait for the tier, because Redis has changed. */
    boolean waitsForTier();

    /** True if no connection of a predecessor is left, as far as this is known. Then nothing that a predecessor sent can still arrive. */
    boolean isAlone();

    /** True if this process has lost the prefix permanently. */
    boolean isFenced();

    /** True if this process has lost the prefix permanently because Redis came back with the claim of an earlier owner. */
    boolean isUndone();

    /** True once all calls fail permanently, because the server stops. */
    boolean isClosed();

    /** Closes the connections for commands; keepers must close their own. */
    Future<Void> close();

    /** Removes the remaining keys of a prefix that has no streams and is no longer needed. The caller must stop right afterwards. */
    Future<Void> forget();

    // ---- Redis itself

    /** Queries Redis for its current facts. The call also shows whether Redis responds. */
    Future<RedisFacts> facts();

    /** The facts about Redis's memory now; the others are unknown. */
    Future<RedisFacts> memory();

    /** The time of Redis's clock, Unix milliseconds. */
    Future<Long> timeMs();

    /** The replicas that must have an event before it is acknowledged. */
    Replicas replicas();

    /** Times of all commands, from the call to Redis's response. */
    DurationHistogram commandTimes();

    /** Chooses the batches that connections pack, if they are made from now on. */
    void pack(Packing packing);

    // ---- keys and records of streams

    /** Creates a stream that has an archive already. Its keys look as if all events up to the watermark had been trimmed. */
    Future<Void> createAt(StreamId stream, int stripes, String description, Position watermark);

    /** Recreates the keys of a one-stripe stream after {@link #removeIdleKeys}, as if all events up to the watermark had been trimmed. */
    Future<Void> wake(StreamId stream, String description, Position watermark);

    /** Removes the keys of a stream of one stripe, and its copy in the registry. Its events up to the watermark must be archived. */
    Future<Void> removeIdleKeys(StreamId stream, Position watermark);

    /** Takes a stream out of the registry, and leaves its keys and its seam. */
    Future<Void> leaveRegistry(StreamId stream);

    /** Replaces the description of a stream in the registry. */
    Future<Void> register(StreamId stream, String description);

    /** The descriptions of all streams, by name. */
    Future<Map<String, String>> registered();

    /** Keeps the tombstone of a stream for the next owners of the prefix. */
    Future<Void> storeTombstone(StreamId stream, String tombstone);

    /** The tombstones that {@link #storeTombstone} has stored. */
    Future<Collection<String>> tombstones();

    Future<Void> dropTombstone(StreamId stream);

    // ---- for the next start of a single server

    /** Stores a named mark of the server's progress, even if Redis is full. */
    Future<Void> markProgress(String name, String text);

    /** The texts of {@link #markProgress}, by name. */
    Future<Map<String, String>> progress();

    // ---- for the next owner of a cluster's shard

    /** Stores the reservation of ids, a text that the next owner of the prefix needs. */
    Future<Void> reserve(String text);

    /** As {@link #reserve}, but only replaces a text. Does nothing if Redis has none. */
    Future<Void> renewReservation(String text);

    /**
     * Writes the reservation even if replicas are missing, and then counts the replicas that have it.
     *
     * @param mayCreate true for {@link #reserve}, false for {@link #renewReservation}
     * @return true if all replicas have the text
     */
    Future<Boolean> reserveAndCount(String text, boolean mayCreate);

    /** The text of {@link #reserve}; empty if there is none. */
    Future<String> reserved();

    /** The table of the streams' ends. Only for a cluster's shard. */
    StoredEnds ends();
}
