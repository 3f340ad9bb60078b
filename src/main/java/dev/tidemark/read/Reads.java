package dev.tidemark.read;

import dev.tidemark.event.Event;
import dev.tidemark.event.id.Cursor;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.stream.Collected;
import io.vertx.core.Future;
import org.jspecify.annotations.Nullable;

/**
 * All reads of streams. Called on any Vert.x context. Futures complete on that context and fail with a {@link dev.tidemark.event.id.Problem}
 * (not found, bad parameter, expired, ahead, generation changed, unavailable).
 */
public interface Reads {
    /**
     * The newest {@code n} events.
     *
     * @param n 0 to 10,000
     * @param bytesMax most bytes of JSON; if there are more, the answer has the newest events that fit, and isn't complete
     */
    Future<TailAnswer> tail(StreamName name, int n, View view, long bytesMax);

    /** A {@link #tail} that doesn't count as a use of the stream. An idle stream stays idle, unless only an opening can tell its newest events. */
    default Future<TailAnswer> peek(StreamName name, int n, View view, long bytesMax) {
        return tail(name, n, view, bytesMax);
    }

    /**
     * Counts the events between a reader's place and a position. An idle stream stays idle, as with {@link #peek}.
     *
     * @param after cursor or event id as sent; null for the earliest event
     */
    default Future<Unread> unread(StreamName name, @Nullable String after, Position through, View view) {
        return Unread.read(this, name, after, through, view);
    }

    /**
     * Waits until a stream has anything after a cursor, is deleted, or is in doubt. Doesn't count as a use or as a follower. Gives {@link Quiet#NO}
     * at once for a stream that can't become idle.
     *
     * @param after null for the stream's end, without a wait
     * @param waitMs longest wait; 0 for none
     */
    default Future<Quiet> await(StreamName name, @Nullable Cursor after, long waitMs) {
        return Future.succeededFuture(Quiet.NO);
    }

    /** Starts a merge-read. Reads nothing before {@link Scan#next}. Fails if the range is wrong or its start is gone. */
    Future<Scan> scan(StreamName name, ReadRequest request);

    /**
     * Starts a merge-read of final events between two positions, wherever these lie. Nothing is refused because events are gone: the gaps
     * stand in the pages.
     */
    Future<Scan> scan(StreamName name, PositionRange range);

    /**
     * Starts a read of the final events above a position, which doesn't count as a use of the stream. An idle stream is read from its archive.
     *
     * @param wasOpen true if the caller has seen the stream open, so that it is idle if it is closed now
     */
    default Future<Glance> glance(StreamName name, Position after, boolean wasOpen) {
        return scan(name, new PositionRange(after, Position.MAX, Long.MAX_VALUE, false))
                .map(scan -> new Glance(scan, -1));
    }

    /** @param lastOrdinal that of the newest event, if the stream is idle and its ordinals rise with its ids; else -1 */
    record Glance(Scan scan, long lastOrdinal) {}

    /** See {@link dev.tidemark.stream.Streams#collected}. A node may learn only by a read that a stream is a collection. */
    default @Nullable Future<Collected> collected(StreamName name, long waitMs) {
        return null;
    }

    /** The same reads, but those of a collection don't wait for its copies. */
    default Reads asStored() {
        return this;
    }

    /** Number of the stream's final events. Fails if the live log is away. */
    Future<Long> length(StreamName name);

    /** One event with its exact bytes. Fails with not found, or expired if it was pruned. */
    Future<Event> event(StreamName name, String id);

    Future<Seam> seam(StreamName name);

    /** Checks whether every event that was ever appended is accounted for. */
    Future<StreamAudit> audit(StreamName name);

    /** Starts a check of archive and live log. */
    Future<Verification> verify(StreamName name);

    /** Begins a copy of what is archived above a position. Fails if that is ahead of the archive. */
    Future<StreamCopy> copy(StreamName name, Position after);

    /**
     * Starts a subscription. {@code subscriber} is called on the caller's context, {@link Subscriber#hello} first. Problems go to
     * {@link Subscriber#closed}.
     */
    Subscription subscribe(StreamName name, SubscribeRequest request, Subscriber subscriber);

    /** A merge-read under way, pulled page by page. So memory stays flat, however long the range is. */
    interface Scan {

        /**
         * The next page. Don't call this before the last call has completed, nor after a page with {@code end}.
         *
         * @param eventsMax most events of the page
         * @param bytesMax the page ends with the event that reaches this many bytes of JSON
         */
        Future<ReadPage> next(int eventsMax, long bytesMax);

        /** Number of members of which the scan reads a page at the same time. */
        default int members() {
            return 1;
        }

        /** Heap of the events that the scan has read ahead. */
        default long keptBytes() {
            return 0;
        }
    }
}
