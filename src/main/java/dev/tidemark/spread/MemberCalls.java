package dev.tidemark.spread;

import dev.tidemark.event.Event;
import dev.tidemark.event.id.Cursor;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.read.StreamAudit;
import dev.tidemark.read.StreamState;
import io.vertx.core.Future;
import java.util.List;

/**
 * The calls to a shard for its members of spread streams, besides {@link ShardReads}. A call with a {@link StreamId}
 * fails with "not found" if the shard has no such member.
 */
public interface MemberCalls {
    /** The record of the stream that has this name in the shard, as {@link RecordText#file}; empty if there is none.
     * Fails if the shard may have another owner by now, because members apply the response. */
    Future<String> describe(StreamName name);

    /** Creates, changes or deletes the shard's member of that name, so that it agrees with the head.
     *
     * @return the head's record that the member has applied, as the head's {@link #describe} returned it */
    Future<String> conform(StreamName name);

    /**
     * True if the shard doesn't have a stream, and the tier has its tombstone. Fails as {@link #describe} does, or if
     * the tier is unreachable.
     */
    Future<Boolean> wasDeleted(StreamId stream);

    /**
     * Reports the other members' progress to a member, and returns that member's state.
     *
     * @param waitMs longest wait for the member's frontier to arrive at the newest event; 0 not to wait
     */
    Future<MemberState> reach(StreamId stream, News news, long waitMs);

    /**
     * The first phase of a tail: the ids of the member's newest events.
     *
     * @param top events above this position don't count; {@link Position#MAX} for the live view
     * @param bytesMax older events than fit in so many bytes of JSON are left out
     */
    Future<Keys> keys(StreamId stream, int n, Position top, long bytesMax);

    /** See {@link Reads#event}. */
    Future<Event> event(StreamId stream, String id);

    /** See {@link Reads#audit}. */
    Future<StreamAudit> audit(StreamId stream);

    /** See {@link dev.tidemark.retention.FoldRequests#foldNow}. */
    Future<Position> fold(StreamId stream);

    /**
     * The progress of the other members. No value ever comes from a client.
     *
     * @param newest the newest event of the stream. The member assigns no ids at or below it any more
     * @param sealed a position that the frontiers of all members have passed
     * @param caughtUpMs see {@link dev.tidemark.keeper.MemberProgress#caughtUpMs}; all members know this lead
     * @param proposedMs a lead that some members may not know yet; see {@link Alignment}
     */
    record News(Position newest, Position sealed, long caughtUpMs, long proposedMs) {
        public static final News NONE = of(Position.ZERO);

        /** Only asks the member to reach an event. */
        public static News of(Position newest) {
            return new News(newest, Position.ZERO, 0, 0);
        }
    }

    /**
     * A member's own state, and the highest {@code sealed}, {@code caughtUpMs} and {@code proposedMs} that the member
     * knows.
     */
    record MemberState(StreamState own, Position sealed, long caughtUpMs, long proposedMs) {}

    /**
     * The ids of a member's newest events.
     *
     * @param ids in rising order
     * @param bytes size of each event's JSON
     * @param unsureThrough events at or below this position may be missing among the ids; {@link Position#ZERO} if none
     *     are
     * @param cursor the member's cursor after these events
     * @param before the member's state just before the ids were read
     */
    record Keys(List<Position> ids, List<Integer> bytes, Position unsureThrough, Cursor cursor, MemberState before) {}
}
