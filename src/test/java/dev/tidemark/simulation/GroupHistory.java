package dev.tidemark.simulation;

import dev.tidemark.event.id.Gap;
import dev.tidemark.event.id.Position;
import dev.tidemark.group.GroupId;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/** The things that consumers know of one group. */
final class GroupHistory {
    final GroupId id;
    final boolean filters;
    final boolean stopsAtGap;

    /** Events that a consumer has tried to acknowledge. */
    final Set<Position> handled = new TreeSet<>();
    /** Events whose acknowledgement was confirmed. */
    final Set<Position> done = new TreeSet<>();
    /** Events whose rejection was confirmed, and that nobody has retried. */
    final Set<Position> dead = new TreeSet<>();

    /** The earliest due times of the events whose postponement was confirmed. */
    final Map<Position, Long> postponed = new TreeMap<>();

    /** True if events may wait for the clock. */
    boolean waits;

    final List<Gap> gaps = new ArrayList<>();

    /** Events up to here may have been pruned before the group began. */
    Position prunedThrough = Position.ZERO;

    boolean exists;
    /** False if only a repeated creation was confirmed, which waits for no archive. */
    boolean isArchived;

    boolean isDeleted;
    /** Number of takes without a response, which may have passed a gap. */
    int unseenTakes;
    /** Rises whenever requests under way may have lost their meaning. */
    int round;

    GroupHistory(GroupId id, boolean filters, boolean stopsAtGap) {
        this.id = id;
        this.filters = filters;
        this.stopsAtGap = stopsAtGap;
    }

    /** Notes that the journal may have lost its end. Events may come again then, but none is skipped. Creation and deletion are archived before their response. */
    void doubt() {
        round++;
        done.clear();
        postponed.clear();
        dead.clear();
        exists &= isArchived;
    }
}
