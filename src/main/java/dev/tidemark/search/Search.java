package dev.tidemark.search;

import dev.tidemark.event.filter.Filter;
import dev.tidemark.event.filter.Skipped;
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
import java.util.function.Consumer;

/**
 * The reads of one client in one stream, with one filter. A filter changes which events are returned, and never ids,
 * cursors, order or gaps. A cursor shows how far the stream was searched. Used on the client's event loop.
 */
public record Search(
        Reads reads, StreamName name, Filter filter, Client client, SearchMetrics metrics, ClientMemory memory) {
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
     * match too, so a page may be empty. A rising read of the archive searches up to {@link Skipped#DISCOUNT} times as
     * many bytes.
     */
    public Future<Reads.Scan> scan(ReadRequest request) {
        return reads.scan(name, request.thinnedBy(filter)).map(thinned -> new FilteredScan(this, thinned, request));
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
     */
    public Subscription subscribe(
            SubscribeRequest request,
            long bytesMax,
            SieveCache sieves,
            Subscriber subscriber,
            Consumer<FoundTail> searched) {
        FilteredSubscription subscription = new FilteredSubscription(this, sieves, subscriber, searched);
        subscription.start(request, bytesMax);
        return subscription;
    }
}
