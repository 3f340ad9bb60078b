package dev.tidemark.group;

import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.StreamName;
import io.vertx.core.Future;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The consumer groups of all streams. No answer leaves before the state that it shows is stored. Rights are the caller's business.
 *
 * <p>Any event loop; futures complete on the caller's context, and fail with a {@link dev.tidemark.event.id.Problem}. "Not found" has the
 * field {@code group} if the stream exists and the group doesn't. After "unavailable", a change may or may not have happened; every call
 * can be repeated. Nodes call each other through this interface, so its methods and records keep their names.
 */
public interface Groups {

    /** The groups of a stream, by name, without their lists of consumers. */
    Future<List<GroupInfo>> list(StreamName stream);

    Future<GroupInfo> show(GroupId group);

    /**
     * Creates a group, or treats one that exists as {@code existing} says.
     *
     * @param start counts only for a new group
     * @param settings by name, as users write them; see {@link GroupSettings#with}
     */
    Future<Put> put(GroupId group, Start start, Map<String, @Nullable Object> settings, Existing existing);

    Future<Void> delete(GroupId group);

    /** Deletes all groups of a stream, also if their state can't be read. */
    Future<Void> deleteAll(StreamName stream);

    /** Sets the position. Pending events stay. */
    Future<GroupInfo> move(GroupId group, Start start);

    /**
     * Gives due events, then new ones. Fails with "expired" at a gap if the group has {@code on_gap: stop}, and with "unavailable" if a part of
     * the stream is still away when the wait ends.
     */
    Future<Taken> take(GroupId group, Take take);

    /**
     * Takes back a take whose answer nobody will see. If it still waits, it ends without events. If it has given events, these are due at
     * once, and the delivery doesn't count.
     */
    Future<Void> withdraw(GroupId group, String consumer, long ticket);

    /** Applies a verb to events. */
    Future<Settled> settle(GroupId group, Settle settle);

    /** Takes pending events from their consumers, and makes them due. Gives their number. */
    Future<Integer> release(GroupId group, Release release);

    /** Hands pending events to a consumer. */
    Future<Claimed> claim(GroupId group, Claim claim);

    /** Lists pending or dead events by id. */
    Future<PendingPage> pending(GroupId group, PendingQuery query);

    /** Adds a consumer; false if the group has it already. */
    Future<Boolean> addConsumer(GroupId group, String consumer);

    /** Removes a consumer and forgets its pending events. Gives their number. */
    Future<Long> removeConsumer(GroupId group, String consumer);

    /** The treatment of a group that {@link #put} finds. */
    enum Existing {
        /** Leave it as it is. */
        KEEP,
        /** Leave it as it is, and fail with "forbidden" if it has other settings than the given ones. */
        COMPARE,
        /** Merge the settings into its own. */
        CHANGE
    }

    record Put(GroupInfo group, boolean created) {}

    /**
     * @param count number of events that the verb has applied to
     * @param ignored the other ids, in the order of the request
     * @param dead number of events that a release has made dead letters
     */
    record Settled(int count, List<Position> ignored, int dead) {}
}
