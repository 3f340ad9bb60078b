package dev.tidemark.read;

import dev.tidemark.event.Event;
import dev.tidemark.event.filter.Selection;
import dev.tidemark.event.id.Cursor;
import dev.tidemark.event.id.Gap;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.stream.Collected;
import io.vertx.core.Future;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The interface for all reads of streams. Call it on any Vert.x context. Futures complete on that context, and fail
 * with a {@link dev.tidemark.event.id.Problem} (not found, bad parameter, expired, ahead, generation changed,
 * unavailable).
 *
 * <p>Most reads count as a <i>use</i> of their stream, which keeps it from becoming idle for a while. {@link #peek},
 * {@link #unread}, {@link #await}, {@link #glance}, {@link #copy} and {@link #seam} don't, so that a client can watch many streams
 * without keeping them all awake.
 */
public interface Reads {
    /**
     * Reads the newest {@code n} events.
     *
     * @param n 0 to 10,000
     * @param bytesMax the maximum number of bytes of JSON; if there are more, the result has the newest events that
     *     fit, and is marked incomplete
     */
    Future<TailAnswer> tail(StreamName name, int n, View view, long bytesMax);

    /**
     * Reads a {@link #tail} without counting as a use of the stream. An idle stream stays idle, unless it must be
     * opened to find its newest events.
     */
    Future<TailAnswer> peek(StreamName name, int n, View view, long bytesMax);

    /**
     * Counts the events after a reader's cursor, up to {@code through}. An idle stream stays idle, as with {@link
     * #peek}.
     *
     * @param after cursor or event id as sent; null for the earliest event
     */
    Future<Unread> unread(StreamName name, @Nullable String after, Position through, View view);

    /**
     * Waits for a stream's next event, for a subscription that keeps only its cursor so that the stream can be idle.
     * The result has a seam if the stream still ends at the cursor when the wait is over.
     *
     * <p>The result is {@link Quiet#NO} as soon as the stream has something after the cursor, or is deleted. It is also
     * {@code NO} if this node might miss such a change, or if the stream can't become idle.
     *
     * @param after the cursor; null to ask only where the stream ends, without a wait
     * @param waitMs longest wait; 0 for none
     * @param follower the caller's id in the stream's {@link dev.tidemark.stream.FollowerClaims}. After a wait, a
     *     deletion or an erasure waits for the caller's next wait or its {@link #release}
     */
    Future<Quiet> await(StreamName name, @Nullable Cursor after, long waitMs, long follower);

    /** Gives up the claim that {@link #await} has made. A failure is ignored, because a claim lapses by itself. */
    void release(StreamName name, long follower);

    /**
     * Starts a range read. No events are read before {@link Scan#next}. Fails if the range is invalid, or if the events
     * at its start are gone.
     */
    Future<Scan> scan(StreamName name, ReadRequest request);

    /**
     * Starts a range read that may leave out the events that a selection doesn't want. Only an archive of this process
     * does that, on a worker. So the caller must expect any event, but not one that the selection has refused and kept.
     */
    default Future<Scan> scan(StreamName name, ReadRequest request, Selection selection) {
        return scan(name, request);
    }

    /**
     * Starts a read of the final events between any two positions. Missing events never make this read fail: the pages
     * report them as gaps.
     */
    Future<Scan> scan(StreamName name, PositionRange range);

    /**
     * Starts a read of the final events after a position, without counting as a use of the stream. An idle stream is
     * read from its archive.
     *
     * @param wasOpen true if the caller has seen the stream open; if the stream is closed now, it must then be idle
     */
    default Future<Glance> glance(StreamName name, Position after, boolean wasOpen) {
        return scan(name, new PositionRange(after, Position.MAX, Long.MAX_VALUE, false))
                .map(scan -> new Glance(scan, -1));
    }

    /**
     * The result of {@link #glance}.
     *
     * @param lastOrdinal the newest event's ordinal, if the stream is idle and its ordinals rise with its ids;
     *     otherwise -1
     */
    record Glance(Scan scan, long lastOrdinal) {}

    /**
     * Waits until a collection has the events that its sources have acknowledged by now. Returns null unless the stream
     * is known to be a collection, which a node may learn only by a read.
     */
    @Nullable
    Future<Collected> collected(StreamName name, long waitMs);

    /** Returns a view of these reads in which a read of a collection doesn't wait for outstanding copies. */
    default Reads asStored() {
        return this;
    }

    /**
     * Lists the known losses between two positions, without reading the events there. Losses that lie close together
     * may come as one gap. Damage inside a file isn't listed, because only a read of that part finds it.
     */
    Future<List<Gap>> losses(StreamName name, Position after, Position through);

    /** Counts the stream's final events. Fails if the live log is unreachable. */
    Future<Long> length(StreamName name);

    /** Reads one event with its exact bytes. Fails with not found, or with expired if the event was pruned. */
    Future<Event> event(StreamName name, String id);

    /** Reads the stream's status: the ends of its archive and live log, with counts and sizes. */
    Future<Seam> seam(StreamName name);

    /** Checks whether every event that was ever appended is accounted for. */
    Future<StreamAudit> audit(StreamName name);

    /** Starts a check of archive and live log. */
    Future<Verification> verify(StreamName name);

    /**
     * Begins a copy of the archived events after a position, for a backup. Fails if the position is after the archive's
     * end.
     */
    Future<StreamCopy> copy(StreamName name, Position after);

    /**
     * Starts a subscription. {@code subscriber} is called on the caller's context, {@link Subscriber#hello} first. Problems go to
     * {@link Subscriber#closed}.
     */
    Subscription subscribe(StreamName name, SubscribeRequest request, Subscriber subscriber);

    /** A running range read, which the caller pulls page by page. Its memory therefore doesn't grow with the range. */
    interface Scan {

        /**
         * Reads the next page. Don't call this before the last call has completed, nor after a page with {@code end}.
         *
         * @param eventsMax the maximum number of events of the page
         * @param bytesMax the page ends with the event that reaches this many bytes of JSON
         */
        Future<ReadPage> next(int eventsMax, long bytesMax);

        /** Number of pages that the scan reads at the same time: one for each member of a spread stream. */
        default int members() {
            return 1;
        }

        /** The text with which a client continues this read at a page's cursor. */
        default String continuation(Cursor cursor) {
            return cursor.toString();
        }

        /** Bytes of heap held by the events that the scan has read ahead. */
        default long keptBytes() {
            return 0;
        }
    }
}
