package dev.tidemark.group.delivery;

import dev.tidemark.group.GroupLimits;
import dev.tidemark.group.GroupSettings;
import dev.tidemark.group.Take;
import java.util.ArrayList;
import java.util.List;

/**
 * The things that a group's state allows a take to get now.
 *
 * @param due the due events, by id
 * @param alone true if the only due event goes alone
 * @param room most new events; not yet cut to the take's {@code max}. With keys, above 0 if the position may go on
 */
record Offer(List<Kept> due, boolean alone, int room) {

    private static final Offer NOTHING = new Offer(List.of(), false, 0);

    static Offer of(Group group, Take take) {
        GroupSettings settings = group.settings;
        Holder holder = group.consumers.get(take.consumer());
        int held = holder == null ? 0 : holder.held;
        if (settings.ordered() && (group.held.size() > held || !group.delayed.isEmpty())) {
            return NOTHING;
        }
        boolean oneByOne = settings.ordered() || take.mode() == Take.Mode.AHEAD;
        if (oneByOne && holder != null && holder.holdsAlone) {
            return NOTHING;
        }
        int room = room(group, take);
        List<Kept> due = new ArrayList<>();
        for (Kept kept : group.due) {
            // After a move back, an event above the position comes in its turn. Only a group without keys makes an
            // exception, if it can't go on otherwise.
            if ((room > 0 || group.keys != null) && kept.id.isAfter(group.position)) {
                break;
            }
            if (group.followsPostponed(kept)) {
                break;
            }
            boolean alone = group.goesAlone(kept);
            if (alone && due.isEmpty()) {
                return oneByOne && held > 0 ? NOTHING : new Offer(List.of(kept), true, 0);
            }
            if (alone || due.size() >= Math.max(1, take.max())) {
                return new Offer(due, false, 0);
            }
            due.add(kept);
        }
        return new Offer(due, false, room);
    }

    /** In an ordered group, events that wait for their turn above the position don't hold back those before them. */
    private static int room(Group group, Take take) {
        if (group.awaited() != null) {
            return 0;
        }
        if (take.mode() == Take.Mode.NO_ACK) {
            return GroupLimits.EVENTS_MAX;
        }
        if (group.keys != null) {
            return group.hasPendingAbove() ? 1 : Math.min(group.roomToPass(), group.roomToKeep());
        }
        if (!group.settings.ordered()) {
            return Math.min(group.roomToWake(), group.roomToSchedule());
        }
        int later = group.pending.tailMap(group.position, false).size();
        return Math.max(0, Math.min(group.settings.pendingMax() - group.pending.size() + later, group.roomToKeep()));
    }
}
