package dev.tidemark.remote;

import dev.tidemark.event.Event;
import dev.tidemark.event.id.Cursor;
import dev.tidemark.event.id.Gap;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.read.PositionRange;
import dev.tidemark.read.Quiet;
import dev.tidemark.read.ReadRequest;
import dev.tidemark.read.Reads;
import dev.tidemark.read.Seam;
import dev.tidemark.read.StreamAudit;
import dev.tidemark.read.TailAnswer;
import dev.tidemark.read.Unread;
import dev.tidemark.read.View;
import dev.tidemark.stream.Collected;
import io.vertx.core.Future;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Reads ordinary streams wherever their shards are, also while these move. A subclass adds checks, copies and subscriptions. Any event loop. */
public abstract class RemoteReads implements Reads {
    /** Most bytes of JSON of a tail, so that it fits into a frame with its payloads. A longer one isn't complete. */
    private static final long TAIL_BYTES_MAX = 64 << 20;

    private final Shards shards;

    protected RemoteReads(Shards shards) {
        this.shards = shards;
    }

    private ShardReads of(StreamName name) {
        return shards.at(Shards.home(name, shards.count()), ShardReads.class);
    }

    @Override
    public Future<TailAnswer> tail(StreamName name, int n, View view, long bytesMax) {
        return of(name).tail(name, n, view, Math.min(bytesMax, TAIL_BYTES_MAX));
    }

    @Override
    public Future<TailAnswer> peek(StreamName name, int n, View view, long bytesMax) {
        return of(name).peek(name, n, view, Math.min(bytesMax, TAIL_BYTES_MAX));
    }

    @Override
    public Future<Scan> scan(StreamName name, ReadRequest request) {
        return of(name).extent(name, request).map(extent -> RemoteScan.of(of(name), extent, request));
    }

    @Override
    public Future<Scan> scan(StreamName name, PositionRange range) {
        ReadRequest whole = ReadRequest.oldest(0, View.SEALED);
        return of(name).extent(name, whole).map(extent -> RemoteScan.of(of(name), extent, range));
    }

    @Override
    public Future<List<Gap>> losses(StreamName name, Position after, Position through) {
        return of(name).losses(name, after, through);
    }

    @Override
    public Future<Long> length(StreamName name) {
        return of(name).length(name);
    }

    @Override
    public Future<Unread> unread(StreamName name, @Nullable String after, Position through, View view) {
        return of(name).unread(name, after, through, view);
    }

    @Override
    public Future<Quiet> await(StreamName name, @Nullable Cursor after, long waitMs, long follower) {
        return of(name).await(name, after, waitMs, follower);
    }

    @Override
    public void release(StreamName name, long follower) {
        var unused = of(name).release(name, follower);
    }

    /** The progress of a collection that isn't spread. Null with several shards, where each collection is spread. */
    @Override
    public @Nullable Future<Collected> collected(StreamName name, long waitMs) {
        return shards.count() > 1
                ? null
                : of(name).collected(name, waitMs)
                        .otherwise(failure -> Collected.unknown(String.valueOf(failure.getMessage())));
    }

    @Override
    public Future<Event> event(StreamName name, String id) {
        return of(name).event(name, id);
    }

    @Override
    public Future<Seam> seam(StreamName name) {
        return of(name).seam(name);
    }

    @Override
    public Future<StreamAudit> audit(StreamName name) {
        return of(name).audit(name);
    }
}
