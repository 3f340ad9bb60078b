package dev.tidemark.remote;

import dev.tidemark.event.Event;
import dev.tidemark.event.chunk.Slice;
import dev.tidemark.event.id.Cursor;
import dev.tidemark.event.id.Gap;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.Problem;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.event.settings.Membership;
import dev.tidemark.read.PositionRange;
import dev.tidemark.read.Quiet;
import dev.tidemark.read.ReadPage;
import dev.tidemark.read.ReadRequest;
import dev.tidemark.read.Seam;
import dev.tidemark.read.StreamAudit;
import dev.tidemark.read.StreamState;
import dev.tidemark.read.SubscribeRequest;
import dev.tidemark.read.TailAnswer;
import dev.tidemark.read.Unread;
import dev.tidemark.read.View;
import dev.tidemark.stream.Collected;
import dev.tidemark.stream.FollowerClaims;
import dev.tidemark.stream.LiveStream;
import io.vertx.core.Future;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The reads that a shard does for any node. No call needs the state of an earlier one, so a reader can continue at
 * the next owner. A member of a spread stream is read like an ordinary stream, but only by its id: see {@link
 * #refusalAsWhole}. A call with a {@link StreamId} fails with "not found" if the name has another generation.
 */
public interface ShardReads {
    /** Opens a stream, and returns its state. */
    Future<StreamState> state(StreamId stream);

    /**
     * The first page of a read.
     *
     * @param waitMs longest wait for a page with an event, a gap, or another cursor than {@code after}; 0 not to wait.
     *     The wait also ends when the live log becomes reachable or unreachable
     * @param follower a relay's id in the stream's {@link FollowerClaims}; {@link FollowerClaims#NOBODY} for other reads
     */
    Future<Page> page(StreamId stream, ReadRequest request, int eventsMax, long bytesMax, long waitMs, long follower);

    /** The first page of a read between two positions. */
    Future<ReadPage> between(StreamId stream, PositionRange range, int eventsMax, long bytesMax);

    /** Checks a request as the start of a scan does, and returns how far the scan must read. */
    Future<Extent> extent(StreamName name, ReadRequest request);

    /** See {@link dev.tidemark.read.Reads#tail}. */
    Future<TailAnswer> tail(StreamName name, int n, View view, long bytesMax);

    /** See {@link dev.tidemark.read.Reads#peek}. */
    Future<TailAnswer> peek(StreamName name, int n, View view, long bytesMax);

    /** See {@link dev.tidemark.read.Reads#unread}. */
    Future<Unread> unread(StreamName name, @Nullable String after, Position through, View view);

    /** See {@link dev.tidemark.read.Reads#await}. */
    Future<Quiet> await(StreamName name, @Nullable Cursor after, long waitMs, long follower);

    /** Gives up the claim that {@link #page} or {@link #await} has made. */
    Future<Void> release(StreamName name, long follower);

    /** See {@link dev.tidemark.stream.FollowerWait#await}. */
    Future<Void> awaitFollowers(StreamId stream);

    /** See {@link dev.tidemark.stream.Streams#collected}; also for a member. Other streams are whole. */
    Future<Collected> collected(StreamName name, long waitMs);

    /** See {@link dev.tidemark.read.Reads#seam}. */
    Future<Seam> seam(StreamName name);

    /** See {@link dev.tidemark.read.StreamNames#list}. */
    Future<List<String>> names(List<String> prefixes, String after, int limit);

    /** As {@link #names}, but fails if the shard may have another owner by now. */
    Future<List<String>> certainNames(List<String> prefixes, String after, int limit);

    /** See {@link dev.tidemark.read.StreamNames#count}. */
    Future<Long> count(List<String> prefixes);

    /** See {@link dev.tidemark.stream.Streams#expiresInMs}. */
    Future<Long> expiresInMs(StreamName name);

    /** Finds where a subscription begins. */
    Future<Start> start(StreamName name, SubscribeRequest request);

    /** See {@link dev.tidemark.read.Reads#event}. */
    Future<Event> event(StreamName name, String id);

    /** See {@link dev.tidemark.read.Reads#losses}. */
    Future<List<Gap>> losses(StreamName name, Position after, Position through);

    /** See {@link dev.tidemark.read.Reads#length}. */
    Future<Long> length(StreamName name);

    /** See {@link dev.tidemark.read.Reads#audit}. */
    Future<StreamAudit> audit(StreamName name);

    /** @param end the stream's end in the request's view; {@link Position#MAX} if that isn't known */
    record Extent(StreamId stream, Position end) {}

    /** @param before the stream's state just before the page was read */
    record Page(ReadPage page, StreamState before) {}

    /**
     * The beginning of a subscription.
     *
     * @param cursor the position after {@code first}
     * @param fromEarliest true to begin at the earliest event, wherever that is by then
     * @param gap to announce before all events; null if there is none
     * @param first to deliver before the events after the cursor
     * @param parts number of the stream's stripes or members
     * @param spread describes a spread stream, for the upstream that made this start; empty for other streams
     */
    record Start(
            StreamId stream,
            Cursor cursor,
            boolean fromEarliest,
            @Nullable Gap gap,
            List<Slice> first,
            Seam seam,
            int parts,
            String spread) {}

    /**
     * The refusal of a read by name, if the stream is only a member. Its fields describe the whole stream. Null for
     * other streams.
     */
    static @Nullable Problem refusalAsWhole(LiveStream stream) {
        Membership member = stream.membership();
        if (member == null) {
            return null;
        }
        return member.isLive()
                ? new Problem(Problem.Kind.UNAVAILABLE, "stream '" + stream.name() + "' is spread now; try again")
                        .with("generation", stream.id().generation().toString())
                        .with("spread", stream.settings().spread())
                        .with("collects", Boolean.toString(stream.settings().isCollection()))
                        .with("windowed", Boolean.toString(stream.settings().acceptanceWindowMs() > 0))
                : Problem.noStream(stream.name());
    }
}
