package dev.tidemark.group.delivery;

import dev.tidemark.group.GroupLimits;
import dev.tidemark.group.GroupSettings;
import dev.tidemark.group.Take;
import java.util.ArrayList;
import java.util.List;

/**
 * The events that a group's state allows a take to get now. An offer has two parts. <i>Due</i> events are pending
 * already, and ready for a delivery, for example after a release. <i>New</i> events lie after the group's position, and
 * the caller reads them from the stream.
 *
 * <p>An <i>ordered</i> group lets one consumer work at a time. A group <i>with keys</i> ({@code order_key}) keeps the
 * order only among events of the same key. A <i>move back</i> sets a group's position to an earlier event, and so can
 * leave pending events above the position.
 *
 * @param due the due events, sorted by id
 * @param alone true if {@code due} has one event that must be delivered without others, because it has failed
 *     repeatedly. So one bad event doesn't make a whole batch fail
 * @param room the maximum number of new events that may follow the due ones. The caller still has to apply the take's
 *     {@code max}. With keys, only 0 or not 0 matters: any value above 0 means that the position may advance
 */
record Offer(List<TrackedEvent> due, boolean alone, int room) {

    private static final Offer NOTHING = new Offer(List.of(), false, 0);

    static Offer of(Group group, Take take) {
        GroupSettings settings = group.settings;
        ConsumerState consumerState = group.consumers.get(take.consumer());
        int held = consumerState == null ? 0 : consumerState.held;
        // An ordered group delivers nothing while another consumer holds events, or while a released one is delayed.
        if (settings.ordered() && (group.held.size() > held || !group.delayed.isEmpty())) {
            return NOTHING;
        }
        // An event that has failed repeatedly is delivered alone. An ordered or prefetching consumer must also hold no
        // other event at the same time.
        boolean oneByOne = settings.ordered() || take.mode() == Take.Mode.AHEAD;
        if (oneByOne && consumerState != null && consumerState.holdsAlone) {
            return NOTHING;
        }
        int room = room(group, take);
        List<TrackedEvent> due = new ArrayList<>();
        for (TrackedEvent tracked : group.due) {
            // After a move back, a due event above the position waits until the position reaches it. A group without
            // keys delivers it early if there is no room for new events, because the group would be stuck otherwise.
            if ((room > 0 || group.keys != null) && tracked.id.isAfter(group.position)) {
                break;
            }
            // In an ordered group, a consumer has postponed an earlier event. All later events wait for that one.
            if (group.followsPostponed(tracked)) {
                break;
            }
            // An event that goes alone is the whole offer if it comes first. Otherwise the offer ends before it. In
            // both cases, and if the due events fill the take, no new events may follow (room 0).
            boolean alone = group.goesAlone(tracked);
            if (alone && due.isEmpty()) {
                return oneByOne && held > 0 ? NOTHING : new Offer(List.of(tracked), true, 0);
            }
            if (alone || due.size() >= Math.max(1, take.max())) {
                return new Offer(due, false, 0);
            }
            due.add(tracked);
        }
        return new Offer(due, false, room);
    }

    /**
     * The maximum number of new events that the group's limits allow. Each new event becomes pending. So it counts
     * against the group's {@code max_pending}, and against the limits on <i>tracked</i> (pending and dead) events,
     * which protect the heap. {@code roomToTrack()} is the number that these last limits still allow.
     */
    private static int room(Group group, Take take) {
        // An ordered group delivers nothing new while it waits for a postponed event.
        if (group.awaited() != null) {
            return 0;
        }
        // These events never become pending, so no limit of the group applies.
        if (take.mode() == Take.Mode.NO_ACK) {
            return GroupLimits.EVENTS_MAX;
        }
        if (group.keys != null) {
            // After a move back, the position must be able to reach the pending events above it, even in a full group.
            // Otherwise roomToPass() applies: the free places under max_pending, plus those for events that wait for
            // their key.
            return group.hasPendingAbove() ? 1 : Math.min(group.roomToPass(), group.roomToTrack());
        }
        // A group without any order. roomToWake() is max_pending minus the held, delayed and due events. Scheduled
        // events, which wait for a time, don't count there. roomToSchedule() is roomToTrack(), but counts all pending
        // events against max_pending while the process is short of room.
        if (!group.settings.ordered()) {
            return Math.min(group.roomToWake(), group.roomToSchedule());
        }
        // An ordered group. The `later` pending events lie above the position after a move back, and don't count. They
        // wait for the earlier events, and would otherwise block these. For example, with max_pending 10 and 10 pending
        // events, 4 of them above the position, there is room for 4.
        int later = group.pending.tailMap(group.position, false).size();
        return Math.max(0, Math.min(group.settings.pendingMax() - group.pending.size() + later, group.roomToTrack()));
    }
}
