package dev.tidemark.cluster;

import dev.tidemark.backend.Backend;
import dev.tidemark.backend.ShardMap;
import dev.tidemark.event.Event;
import dev.tidemark.event.id.Cursor;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.Problem;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.group.GroupOverview;
import dev.tidemark.ingest.AppendRequest;
import dev.tidemark.ingest.AppendResult;
import dev.tidemark.ingest.DurableWrites;
import dev.tidemark.ingest.Ingest;
import dev.tidemark.ingest.Part;
import dev.tidemark.ingest.ReadyEvents;
import dev.tidemark.ingest.StreamInfo;
import dev.tidemark.read.Quiet;
import dev.tidemark.read.ReadRequest;
import dev.tidemark.read.Reads;
import dev.tidemark.read.Seam;
import dev.tidemark.read.StreamAudit;
import dev.tidemark.read.StreamCopy;
import dev.tidemark.read.SubscribeRequest;
import dev.tidemark.read.Subscriber;
import dev.tidemark.read.Subscription;
import dev.tidemark.read.TailAnswer;
import dev.tidemark.read.Verification;
import dev.tidemark.read.View;
import dev.tidemark.relay.Relays;
import dev.tidemark.remote.LinkedShards;
import dev.tidemark.remote.RemoteReads;
import dev.tidemark.remote.Shards;
import dev.tidemark.retention.FoldRequests;
import dev.tidemark.stream.Collected;
import dev.tidemark.stream.Expiry;
import io.vertx.core.Future;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Presents the streams of all shards on this node as those of one server. Each call goes to the shard of its stream,
 * and each subscription to the relays. Any thread.
 *
 * <p>An HTTP request for one stream is forwarded to the owner's node before it gets here. So the shard is usually on
 * this node. If it has just left, a write fails as unavailable, and most reads call the new owner. Other requests
 * aren't forwarded, such as those of Redis clients and those for many streams, so their methods always call the owner.
 */
public final class NodeStreams extends RemoteReads implements Ingest, FoldRequests {
    private final Map<Integer, Backend> served;
    private final int shards;

    private final Relays relays;

    /** Number of running calls of {@link #await}. */
    private final AtomicInteger waits = new AtomicInteger();

    /** @param served a live view of the shards that this node serves */
    public NodeStreams(Map<Integer, Backend> served, Shards shards, Relays relays) {
        super(shards);
        this.relays = relays;
        this.served = served;
        this.shards = shards.count();
    }

    /** The groups of the shards that are here. */
    public GroupOverview groupOverview() {
        return new GroupOverview(
                this::withGroups,
                name -> call(name, shard -> shard.groupOverview().groups().apply(name)));
    }

    private List<StreamName> withGroups(List<String> prefixes, String after, int limit) {
        return served.values().stream()
                .flatMap(shard -> shard.groupOverview().streams().list(prefixes, after, limit).stream())
                .sorted(Comparator.comparing(StreamName::value))
                .limit(limit)
                .toList();
    }

    private Backend of(StreamName name) {
        int shard = ShardMap.shardOf(name, shards);
        Backend backend = served.get(shard);
        if (backend == null) {
            throw Problem.unavailable(
                    Problem.Stored.NO, "shard " + shard + " has just left this node; nothing was stored");
        }
        return backend;
    }

    /** Reads in the stream's shard if that is on this node, and otherwise at its owner. */
    private <T> T read(StreamName name, Function<Reads, T> here, Supplier<T> atOwner) {
        Backend backend = served.get(ShardMap.shardOf(name, shards));
        return backend == null ? atOwner.get() : here.apply(backend.reads().asStored());
    }

    private <T> Future<T> call(StreamName name, Function<Backend, Future<T>> call) {
        try {
            return call.apply(of(name));
        } catch (Problem refused) {
            return Future.failedFuture(refused);
        }
    }

    @Override
    public List<StreamInfo> streams(List<String> prefixes, String after, int limit) {
        return served.values().stream()
                .flatMap(shard -> shard.ingest().streams(prefixes, after, limit).stream())
                .sorted(Comparator.comparing(stream -> stream.id().name().value()))
                .limit(limit)
                .toList();
    }

    @Override
    public Future<AppendResult> append(AppendRequest request) {
        return call(request.name(), shard -> shard.ingest().append(request));
    }

    @Override
    public DurableWrites durable(StreamName name) {
        return of(name).ingest().durable(name);
    }

    @Override
    public Future<List<Position>> store(ReadyEvents events) {
        return call(events.stream(), shard -> shard.ingest().store(events));
    }

    @Override
    public Future<AppendResult> storePart(Part part) {
        return call(part.stream(), shard -> shard.ingest().storePart(part));
    }

    @Override
    public Future<Void> create(StreamName name) {
        return call(name, shard -> shard.ingest().create(name));
    }

    @Override
    public StreamInfo stream(StreamName name) {
        return of(name).ingest().stream(name);
    }

    @Override
    public Future<Put> put(StreamName name, Map<String, @Nullable Object> settings) {
        return call(name, shard -> shard.ingest().put(name, settings));
    }

    @Override
    public Future<Boolean> expire(StreamName name, Expiry expiry) {
        return call(name, shard -> shard.ingest().expire(name, expiry));
    }

    @Override
    public List<String> collectionsOf(StreamName name) {
        Backend backend = served.get(ShardMap.shardOf(name, shards));
        return backend == null ? List.of() : backend.ingest().collectionsOf(name);
    }

    @Override
    public Future<String> delete(StreamName name) {
        return call(name, shard -> shard.ingest().delete(name));
    }

    @Override
    public Future<Void> release(StreamName name, String entry) {
        return call(name, shard -> shard.ingest().release(name, entry));
    }

    @Override
    public Future<Void> importGap(StreamName name, @Nullable Position from, @Nullable Position to) {
        return call(name, shard -> shard.ingest().importGap(name, from, to));
    }

    @Override
    public Future<TailAnswer> tail(StreamName name, int n, View view, long bytesMax) {
        return read(name, here -> here.tail(name, n, view, bytesMax), () -> super.tail(name, n, view, bytesMax));
    }

    @Override
    public Future<Scan> scan(StreamName name, ReadRequest request) {
        return read(name, here -> here.scan(name, request), () -> super.scan(name, request));
    }

    @Override
    public Future<Quiet> await(StreamName name, @Nullable Cursor after, long waitMs, long follower) {
        waits.incrementAndGet();
        return super.await(name, after, waitMs, follower).andThen(ended -> waits.decrementAndGet());
    }

    /**
     * False while this node should accept no further subscriptions to many streams. Each running {@link #await} and
     * each relay may keep a call open on a connection between nodes, and appends need room there too.
     */
    public boolean hasRoomToFollow() {
        return waits.get() + relays.count() < LinkedShards.POLLS_MAX;
    }

    @Override
    public @Nullable Future<Collected> collected(StreamName name, long waitMs) {
        return shards > 1
                ? null
                : read(name, here -> here.collected(name, waitMs), () -> super.collected(name, waitMs));
    }

    @Override
    public Future<Event> event(StreamName name, String id) {
        return read(name, here -> here.event(name, id), () -> super.event(name, id));
    }

    @Override
    public Future<Seam> seam(StreamName name) {
        return read(name, here -> here.seam(name), () -> super.seam(name));
    }

    @Override
    public Future<StreamAudit> audit(StreamName name) {
        return read(name, here -> here.audit(name), () -> super.audit(name));
    }

    @Override
    public Future<Verification> verify(StreamName name) {
        return call(name, shard -> shard.reads().verify(name));
    }

    @Override
    public Future<StreamCopy> copy(StreamName name, Position after) {
        return call(name, shard -> shard.reads().copy(name, after));
    }

    @Override
    public Subscription subscribe(StreamName name, SubscribeRequest request, Subscriber subscriber) {
        return relays.subscribe(name, request, subscriber);
    }

    @Override
    public Future<Position> foldNow(StreamName name) {
        return call(name, shard -> shard.folds().foldNow(name));
    }
}
