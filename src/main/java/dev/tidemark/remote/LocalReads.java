package dev.tidemark.remote;

import dev.tidemark.event.Event;
import dev.tidemark.event.chunk.Slice;
import dev.tidemark.event.filter.Filter;
import dev.tidemark.event.filter.Sieve;
import dev.tidemark.event.id.Cursor;
import dev.tidemark.event.id.Gap;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.Problem;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.read.PositionRange;
import dev.tidemark.read.Quiet;
import dev.tidemark.read.ReadPage;
import dev.tidemark.read.ReadProblems;
import dev.tidemark.read.ReadRequest;
import dev.tidemark.read.Reads;
import dev.tidemark.read.Seam;
import dev.tidemark.read.StreamAudit;
import dev.tidemark.read.StreamReads;
import dev.tidemark.read.StreamState;
import dev.tidemark.read.SubscribeRequest;
import dev.tidemark.read.TailAnswer;
import dev.tidemark.read.Unread;
import dev.tidemark.read.View;
import dev.tidemark.runtime.EventLoop;
import dev.tidemark.stream.Collected;
import dev.tidemark.stream.FollowerClaims;
import dev.tidemark.stream.LiveStream;
import dev.tidemark.stream.StreamSnapshot;
import dev.tidemark.stream.Streams;
import io.vertx.core.Future;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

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
                ? Future.failedFuture(reads.deletedEnds.addTo(ReadProblems.deleted(id.name()), id.name()))
                : read.apply(stream);
    }

    /** Runs a read by name, unless the name has only a member of a spread stream here. */
    private <T> Future<T> whole(StreamName name, Supplier<Future<T>> read) {
        LiveStream stream = streams.find(name);
        Problem refusal = stream == null ? null : ShardReads.refusalAsWhole(stream);
        return refusal == null ? read.get() : Future.failedFuture(refusal);
    }

    @Override
    public Future<StreamState> state(StreamId id) {
        return of(id, stream -> reads.state(id.name()));
    }

    @Override
    public Future<Page> page(
            StreamId id, ReadRequest request, int eventsMax, long bytesMax, long waitMs, long follower) {
        return of(id, stream -> {
            FollowerClaims.Claim claim = reads.followers.claim(stream, follower, waitMs);
            claim.confirm();
            Supplier<Future<Page>> read = () -> {
                long round = claim.round();
                return page(id, request, eventsMax, bytesMax).onSuccess(found -> {
                    if (!isNews(found.page(), request)) {
                        claim.reach(round);
                    } else if (found.page().end()) {
                        claim.send(round);
                    }
                });
            };
            boolean reachable = stream.liveLogReachable();
            Future<Page> page = waitMs == 0
                    ? read.get()
                    : StreamWait.until(
                            stream,
                            loops.loop(),
                            waitMs,
                            read,
                            found -> isNews(found.page(), request)
                                    || found.before().reachable() != reachable);
            return page.andThen(ended -> reads.followers.responded(claim));
        });
    }

    private Future<Page> page(StreamId id, ReadRequest request, int eventsMax, long bytesMax) {
        return state(id)
                .compose(before -> of(id, stream -> reads.scan(id.name(), withFloors(stream, request)))
                        .compose(scan ->
                                request.descending() ? scan.next(eventsMax, bytesMax) : fill(scan, eventsMax, bytesMax))
                        .map(page -> new Page(thinned(page, request), before)));
    }

    /**
     * If the request's cursor has no floors, adds its position as floors. The new cursor stands for the same events,
     * because an event's id is never above its entry id. Without floors, each poll would go through all arrivals in
     * memory to find the provisional ones.
     */
    private static ReadRequest withFloors(LiveStream stream, ReadRequest request) {
        boolean provisional = request.view() == View.LIVE
                && !request.descending()
                && !stream.snapshot().arrivesInOrder();
        Cursor after = provisional && request.after() != null ? Cursor.parseOrNull(request.after()) : null;
        if (after == null || !after.floors().isEmpty()) {
            return request;
        }
        Cursor same = new Cursor(
                after.generation(), after.position(), Collections.nCopies(stream.stripes(), after.position()));
        return new ReadRequest(
                same.toString(),
                request.before(),
                request.fromMs(),
                request.toMs(),
                request.limit(),
                false,
                View.LIVE,
                request.continueOnGap(),
                request.filter());
    }

    /** Applies the request's filter, so that events that don't match needn't cross the network. */
    private static ReadPage thinned(ReadPage page, ReadRequest request) {
        String filter = request.filter();
        if (filter == null) {
            return page;
        }
        Sieve sieve = new Sieve(Filter.parse(filter));
        return page.keeping(sieve.thin(page.events(), request.descending()), sieve.takeIncomparable());
    }

    /**
     * Reads until the page is full or the read ends. A scan ends a page at the frontier. A reader that began anew there each time would
     * never get to the provisional events.
     */
    private static Future<ReadPage> fill(Reads.Scan scan, int eventsMax, long bytesMax) {
        return scan.next(eventsMax, bytesMax).compose(page -> {
            int eventsRoom = eventsMax - Slice.count(page.events());
            long bytesRoom = page.end() ? 0 : bytesMax - page.searchedBytes();
            if (eventsRoom <= 0 || bytesRoom <= 0) {
                return Future.succeededFuture(page);
            }
            Future<ReadPage> filled = fill(scan, eventsRoom, bytesRoom).map(rest -> joined(page, rest));
            // If the page has something, the next call meets the failure.
            return page.events().isEmpty() && page.gaps().isEmpty() ? filled : filled.otherwise(page);
        });
    }

    private static ReadPage joined(ReadPage first, ReadPage rest) {
        return new ReadPage(
                Stream.concat(first.events().stream(), rest.events().stream()).toList(),
                Stream.concat(first.gaps().stream(), rest.gaps().stream()).toList(),
                rest.cursor(),
                rest.end(),
                rest.bounded(),
                first.complete() && rest.complete(),
                first.skipped().plus(rest.skipped()));
    }

    private static boolean isNews(ReadPage page, ReadRequest request) {
        boolean moved = request.after() != null && !page.cursor().toString().equals(request.after());
        return moved || !page.events().isEmpty() || !page.gaps().isEmpty() || !page.end();
    }

    @Override
    public Future<Start> start(StreamName name, SubscribeRequest request) {
        return whole(name, () -> reads.start(name, request))
                .map(found -> new Start(
                        found.stream().id(),
                        found.cursor(),
                        found.fromEarliest(),
                        found.gap(),
                        found.first(),
                        found.seam(),
                        found.stream().stripes(),
                        ""));
    }

    @Override
    public Future<ReadPage> between(StreamId id, PositionRange range, int eventsMax, long bytesMax) {
        return of(id, stream -> reads.scan(id.name(), range)).compose(scan -> scan.next(eventsMax, bytesMax));
    }

    @Override
    public Future<Extent> extent(StreamName name, ReadRequest request) {
        LiveStream stream = streams.find(name);
        if (stream == null) {
            return Future.failedFuture(reads.deletedEnds.addTo(streams.absent(name), name));
        }
        return whole(
                name,
                () -> reads.scan(name, request).map(valid -> {
                    StreamSnapshot now = stream.snapshot();
                    Position end = request.view() == View.LIVE ? Position.max(now.tail(), now.end()) : now.end();
                    return new Extent(stream.id(), now.isOpen() && stream.isOurs() ? end : Position.MAX);
                }));
    }

    @Override
    public Future<TailAnswer> tail(StreamName name, int n, View view, long bytesMax) {
        return whole(name, () -> reads.tail(name, n, view, bytesMax));
    }

    @Override
    public Future<TailAnswer> peek(StreamName name, int n, View view, long bytesMax) {
        return whole(name, () -> reads.peek(name, n, view, bytesMax));
    }

    @Override
    public Future<Seam> seam(StreamName name) {
        return whole(name, () -> reads.seam(name));
    }

    @Override
    public Future<List<String>> names(List<String> prefixes, String after, int limit) {
        return Future.succeededFuture(streams.names(prefixes, after, limit));
    }

    @Override
    public Future<List<String>> certainNames(List<String> prefixes, String after, int limit) {
        List<String> names = streams.names(prefixes, after, limit);
        // Any other list may lack a stream that the next owner has created.
        boolean isExactMatch = limit == 1 && names.equals(prefixes);
        Problem doubt = isExactMatch ? null : streams.ownershipRefusal();
        return doubt == null ? Future.succeededFuture(names) : Future.failedFuture(doubt);
    }

    @Override
    public Future<Long> count(List<String> prefixes) {
        return Future.succeededFuture(streams.count(prefixes));
    }

    @Override
    public Future<Long> expiresInMs(StreamName name) {
        return streams.expiresInMs(name);
    }

    @Override
    public Future<Unread> unread(StreamName name, @Nullable String after, Position through, View view) {
        return whole(name, () -> reads.unread(name, after, through, view));
    }

    @Override
    public Future<Quiet> await(StreamName name, @Nullable Cursor after, long waitMs, long follower) {
        return reads.await(name, after, waitMs, follower);
    }

    @Override
    public Future<Void> release(StreamName name, long follower) {
        reads.release(name, follower);
        return Future.succeededFuture();
    }

    @Override
    public Future<Void> awaitFollowers(StreamId id) {
        return of(id, reads.followers::await);
    }

    @Override
    public Future<Collected> collected(StreamName name, long waitMs) {
        return streams.find(name) == null
                ? Future.failedFuture(streams.absent(name))
                : Objects.requireNonNullElse(streams.collected(name, waitMs), Future.succeededFuture(Collected.WHOLE));
    }

    @Override
    public Future<Event> event(StreamName name, String id) {
        return whole(name, () -> reads.event(name, id));
    }

    @Override
    public Future<List<Gap>> losses(StreamName name, Position after, Position through) {
        return whole(name, () -> reads.losses(name, after, through));
    }

    @Override
    public Future<Long> length(StreamName name) {
        return whole(name, () -> reads.length(name));
    }

    @Override
    public Future<StreamAudit> audit(StreamName name) {
        return whole(name, () -> reads.audit(name));
    }
}
