package dev.tidemark.group;

import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.StreamName;
import io.vertx.core.Future;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The interface to the consumer groups of all streams. No response is sent before the state that it shows is stored.
 * The caller checks the client's rights.
 *
 * <p>Call it on any event loop. Futures complete on the caller's context, and fail with a {@link
 * dev.tidemark.event.id.Problem}. "Not found" has the field {@code group} if the stream exists and the group doesn't.
 * After "unavailable", a change may or may not have happened; every call can be repeated. Nodes call each other through
 * this interface, so its methods and records must keep their names.
 */
public interface Groups {

    /** Lists a stream's groups, sorted by name, without their lists of consumers. */
    Future<List<GroupInfo>> list(StreamName stream);

    Future<GroupInfo> show(GroupId group);

    /**
     * Creates a group. If it exists already, {@code existing} says what happens.
     *
     * @param start the first position; ignored for an existing group
     * @param settings by name, as users write them; see {@link GroupSettings#with}
     */
    Future<Put> put(GroupId group, Start start, Map<String, @Nullable Object> settings, Existing existing);

    Future<Void> delete(GroupId group);

    /** Deletes all groups of a stream, also if their state can't be read. */
    Future<Void> deleteAll(StreamName stream);

    /** Sets the position. Pending events stay. */
    Future<GroupInfo> move(GroupId group, Start start);

    /**
     * Delivers due events, and then new ones. Fails with "expired" at a gap if the group has {@code on_gap: stop}, and
     * with "unavailable" if a part of the stream is still unreachable when the wait ends.
     */
    Future<Taken> take(GroupId group, Take take);

    /**
     * Cancels a take whose response will reach no client. A take that still waits ends without events. Events that it
     * has delivered are due again at once, and that delivery doesn't count.
     */
    Future<Void> withdraw(GroupId group, String consumer, long ticket);

    /** Applies an action, such as an acknowledgement, to events. */
    Future<Settled> settle(GroupId group, Settle settle);

    /** Releases pending events from their consumers, and makes them due. Returns their number. */
    Future<Integer> release(GroupId group, Release release);

    /** Assigns pending events to a consumer. */
    Future<Claimed> claim(GroupId group, Claim claim);

    /** Lists pending or dead events by id. */
    Future<PendingPage> pending(GroupId group, PendingQuery query);

    /** Adds a consumer; false if the group has it already. */
    Future<Boolean> addConsumer(GroupId group, String consumer);

    /** Removes a consumer, and forgets its pending events. Returns their number. */
    Future<Long> removeConsumer(GroupId group, String consumer);

    /** Says what {@link #put} does with a group that exists already. */
    enum Existing {
        /** Leave it as it is. */
        KEEP,
        /** Leave it as it is, and fail with "forbidden" if it has other settings than the given ones. */
        COMPARE,
        /** Apply the given settings to the group, and keep its other ones. */
        CHANGE
    }

    record Put(GroupInfo group, boolean created) {}

    /**
     * The result of {@link #settle}.
     *
     * @param count number of events to which the action was applied
     * @param ignored the other ids, in the order of the request
     * @param dead number of events that a release has turned into dead letters
     */
    record Settled(int count, List<Position> ignored, int dead) {}
}
