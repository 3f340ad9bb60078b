package dev.tidemark.search;

import dev.tidemark.event.filter.Filter;
import dev.tidemark.event.filter.KeyPath;
import dev.tidemark.event.filter.Skipped;
import dev.tidemark.event.id.Problem;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.read.ReadRequest;
import dev.tidemark.read.Reads;
import dev.tidemark.read.SubscribeRequest;
import dev.tidemark.read.Subscriber;
import dev.tidemark.read.Subscription;
import dev.tidemark.read.View;
import dev.tidemark.runtime.ClientMemory;
import dev.tidemark.runtime.MemoryUse;
import io.vertx.core.Future;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The reads of one client in one stream, with a filter, {@code newest_by} or both. These change which events are returned, and never
 * ids, cursors, order or gaps. A cursor shows how far the stream was searched. Used on the client's event loop.
 *
 * @param filter applies to the events that {@code newestBy} leaves
 */
public record Search(
        Reads reads,
        StreamName name,
        @Nullable Filter filter,
        @Nullable NewestBy newestBy,
        Client client,
        SearchMetrics metrics,
        ClientMemory memory) {
    /** Most bytes of JSON that are filtered in one time slice of an event loop, besides one event. */
    static final int SLICE_BYTES = 256 << 10;

    static final int SLICE_EVENTS = 8_192;

    /** The client that waits for the result. */
    public interface Client {
        /** Runs a step on the client's event loop, after other work has run. */
        void later(Runnable step);

        /** False once nobody would get the result. */
        boolean isConnected();

        /** Counts bytes that were searched and not sent. */
        void skipped(long bytes);
    }

    /**
     * Starts a read whose limit counts matches. The sizes that {@link Reads.Scan#next} takes count events that don't
     * match too, so a page may be empty. A read of the archive searches up to {@link Skipped#DISCOUNT} times as
     * many bytes.
     */
    public Future<Reads.Scan> scan(ReadRequest request) {
        Future<Reads.Scan> thinned = newestBy == null
                ? reads.scan(name, request.thinnedBy(Objects.requireNonNull(filter)))
                : refuseHeaders().compose(v -> NewestScan.start(reads, name, newestBy, request));
        return thinned.map(scan -> new FilteredScan(this, scan, request));
    }

    /** Fails if the search has {@code header()}, and the stream is a collection. */
    Future<Void> refuseHeaders() {
        return CopyPaths.refuseHeader(
                reads,
                name,
                filter != null && filter.usesHeaders()
                        ? "filter"
                        : keys().filter(KeyPath::isHeader)
                                .map(key -> NewestBy.PARAMETER)
                                .orElse(null));
    }

    /** See {@link CopyPaths#hint} and {@link NewestBy#hint}. */
    public Future<@Nullable String> hint() {
        return CopyPaths.hint(
                        reads,
                        name,
                        Stream.concat(
                                Stream.ofNullable(filter).flatMap(Filter::firstNames),
                                keys().stream().flatMap(KeyPath::firstNames)))
                .compose(found ->
                        found != null || newestBy == null ? Future.succeededFuture(found) : newestBy.hint(reads, name));
    }

    Optional<KeyPath> keys() {
        return Optional.ofNullable(newestBy).map(by -> KeyPath.parse(by.path()));
    }

    /**
     * Turns a changed generation into a retryable failure. The client hasn't sent the cursor, so a refusal of the search's
     * own cursor would confuse it.
     */
    static Throwable retryable(StreamName name, Throwable failure) {
        return failure instanceof Problem problem && problem.kind() == Problem.Kind.GENERATION_CHANGED
                ? madeAnew(name)
                : failure;
    }

    static Problem madeAnew(StreamName name) {
        return new Problem(
                Problem.Kind.UNAVAILABLE, "stream '" + name + "' was made anew during the search; try again");
    }

    /**
     * The newest {@code n} matches.
     *
     * @param bytesMax bytes of JSON after which the search of final events stops
     */
    public Future<FoundTail> tail(int n, View view, long bytesMax) {
        long mostBytes = memory.eventsBytes(n, bytesMax) + memory.pageBytes(SLICE_BYTES);
        return memory.collect(
                MemoryUse.TAILS, mostBytes, room -> new FilteredTail(this, n, view, bytesMax, room).read());
    }

    /**
     * @param bytesMax as for {@link #tail}, if the request begins with one
     * @param searched see {@link SearchSubscriber#searched}
     * @param isLive true if the subscriber has caught up before, and only wakes
     */
    public Subscription subscribe(
            SubscribeRequest request,
            long bytesMax,
            SieveCache sieves,
            Subscriber subscriber,
            Consumer<FoundTail> searched,
            boolean isLive) {
        FilteredSubscription subscription = new FilteredSubscription(this, sieves, subscriber, searched, isLive);
        subscription.start(request, bytesMax);
        return subscription;
    }
}
