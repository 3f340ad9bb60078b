package dev.tidemark.remote;

import dev.tidemark.event.Event;
import dev.tidemark.event.id.Problem;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.read.ReadPage;
import dev.tidemark.read.ReadRequest;
import dev.tidemark.read.StreamAudit;
import dev.tidemark.read.StreamReads;
import dev.tidemark.read.StreamState;
import dev.tidemark.read.SubscribeRequest;
import dev.tidemark.runtime.EventLoop;
import dev.tidemark.stream.LiveStream;
import dev.tidemark.stream.Streams;
import io.vertx.core.Future;
import java.util.function.Function;
import java.util.function.Supplier;

/** The reads of a shard that is on this node. Any event loop. */
public final class LocalReads implements ShardReads {
    private final Streams streams;
    private final StreamReads reads;
    private final EventLoop.Current loops;

    public LocalReads(Streams streams, StreamReads reads, EventLoop.Current loops) {
        this.streams = streams;
        this.reads = reads;
        this.loops = loops;
    }

    /** Runs a read if the name still has this generation. */
    private <T> Future<T> of(StreamId id, Function<LiveStream, Future<T>> read) {
        LiveStream stream = streams.find(id.name());
        return stream == null || !stream.id().equals(id)
                ? Future.failedFuture(Problem.notFound("stream '" + id.name() + "' was deleted"))
                : read.apply(stream);
    }

    @Override
    public Future<StreamState> state(StreamId id) {
        return of(id, stream -> reads.state(id.name()));
    }

    @Override
    public Future<Page> page(StreamId id, ReadRequest request, int eventsMax, long bytesMax, long waitMs) {
        Supplier<Future<Page>> read = () -> state(id)
                .compose(before -> of(id, stream -> reads.scan(id.name(), request))
                        .compose(scan -> scan.next(eventsMax, bytesMax))
                        .map(page -> new Page(page, before)));
        return waitMs == 0
                ? read.get()
                : of(
                        id,
                        stream -> StreamWait.until(
                                stream, loops.loop(), waitMs, read, page -> isNews(page.page(), request)));
    }

    private static boolean isNews(ReadPage page, ReadRequest request) {
        boolean moved = request.after() != null && !page.cursor().toString().equals(request.after());
        return moved || !page.events().isEmpty() || !page.gaps().isEmpty() || !page.end();
    }

    @Override
    public Future<Start> start(StreamName name, SubscribeRequest request) {
        return Future.failedFuture(new Problem(Problem.Kind.NOT_IMPLEMENTED, "subscriptions aren't relayed"));
    }

    @Override
    public Future<Event> event(StreamName name, String id) {
        return reads.event(name, id);
    }

    @Override
    public Future<Long> length(StreamName name) {
        return reads.length(name);
    }

    @Override
    public Future<StreamAudit> audit(StreamName name) {
        return reads.audit(name);
    }
}
