package dev.tidemark.group.delivery;

import dev.tidemark.event.chunk.Pinned;
import dev.tidemark.event.chunk.Slice;
import dev.tidemark.event.id.Gap;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.settings.Units;
import dev.tidemark.group.Claim;
import dev.tidemark.group.Claimed;
import dev.tidemark.group.Settle;
import dev.tidemark.group.journal.DeliveryState;
import dev.tidemark.runtime.Lease;
import io.vertx.core.Future;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;

/**
 * Runs one {@link Claim}, a consumer's request to take over pending events. One event loop.
 *
 * <p>A claim has three steps: choose the candidates, read their payloads, and assign them. Other calls may run during
 * the read, so the last step checks each candidate again, against the state of that moment.
 *
 * <p>A <i>blank</i> is an erased event. A claim reports blanks as gone, even those that were
 * delivered too recently to be claimed. Such recently delivered events are called <i>fresh</i> here. Only a read
 * shows that an event is a blank, so the fresh events are read in an extra step before the others.
 *
 * <p>The kinds of claim follow Redis commands. {@code LISTED} and {@code FORCED} name their ids, as {@code XCLAIM}
 * does. {@code ANY} searches the pending events, as {@code XAUTOCLAIM} does. With {@code OWN}, a consumer reads its own
 * pending events again.
 */
final class Claims {

    /** A claim of any consumer's events checks at most this many for each event that it may return, as in Redis. */
    private static final int CHECKS_EACH = 10;

    private final JournaledGroups journaled;
    private final Group group;
    private final PendingActions actions;
    private final Claim claim;

    /** The first pending event that wasn't checked, where the client's next claim continues; zero if all were. */
    private Position next = Position.ZERO;

    /**
     * The erased events that the claim drops although they were delivered more recently than {@link Claim#idleMsMin}.
     */
    private Set<Position> freshBlanks = Set.of();

    Claims(JournaledGroups journaled, Group group, PendingActions actions, Claim claim) {
        this.journaled = journaled;
        this.group = group;
        this.actions = actions;
        this.claim = claim;
    }

    /**
     * Runs the claim.
     *
     * @param handed a lease that counts the events' memory until the caller has them
     */
    Future<Claimed> run(Lease handed) {
        // Make room for the consumer, or fail. A claim of its own events registers it even if there are none.
        actions.admit(claim.consumer());
        if (claim.kind() == Claim.Kind.OWN) {
            var unused = actions.touchConsumer(claim.consumer());
        }
        List<Position> fresh = skippedAsNotIdle();
        return fresh.isEmpty()
                ? read(handed)
                : Fetch.blanksAmong(journaled, fresh).compose(blanks -> {
                    freshBlanks = blanks;
                    return journaled.has(group) ? read(handed) : absent();
                });
    }

    private Future<Claimed> read(Lease handed) {
        List<Position> ids = candidates();
        return journaled
                .withPage(0, false, room -> Fetch.of(journaled, ids, claim.bytesMax(), room))
                .compose(found -> journaled.has(group) ? journaled.afterStored(decide(ids, found, handed)) : absent());
    }

    /** Fails with "not found", once the group's deletion is stored. */
    private Future<Claimed> absent() {
        return journaled
                .journal
                .stored()
                .compose(stored -> Future.failedFuture(journaled.id(group).absent()));
    }

    /**
     * Lists the pending events in the claim's range that it would skip, usually as not idle. Blanks among them are
     * dropped anyway.
     */
    private List<Position> skippedAsNotIdle() {
        if (claim.kind() == Claim.Kind.OWN || journaled.source.erasures() == 0) {
            return List.of();
        }
        Stream<Position> ids = isListed()
                ? claim.ids().stream()
                : group.pending.tailMap(claim.from(), true).keySet().stream().limit((long) CHECKS_EACH * claim.max());
        return ids.filter(id -> mayDrop(id) && !qualifies(id)).toList();
    }

    /**
     * True if this claim may report an erased event as gone. The event must be pending and deliverable, but needn't be
     * idle. With {@code OWN}, it must also belong to the claim's consumer.
     */
    private boolean mayDrop(Position blank) {
        TrackedEvent tracked = group.pending.get(blank);
        return tracked != null && (claim.kind() == Claim.Kind.OWN ? qualifies(tracked) : group.mayDeliver(tracked));
    }

    private boolean isListed() {
        return claim.kind() == Claim.Kind.LISTED || claim.kind() == Claim.Kind.FORCED;
    }

    /** True if the claim counts against {@code max_deliveries}. It then follows the rules of a take. */
    private boolean isLimited() {
        return claim.counts() && claim.deliveries() == null && group.settings.deliveriesMax() != Units.NONE;
    }

    /**
     * Selects the events to read. Those that have used up their deliveries become dead here, so that the claim
     * continues after them.
     */
    private List<Position> candidates() {
        List<Position> ids = new ArrayList<>();
        List<TrackedEvent> usedUp = new ArrayList<>();
        // "room" counts the events that may still be chosen, and "checksLeft" those that may still be looked at.
        int room = isListed() ? Integer.MAX_VALUE : claim.max();
        long checksLeft = claim.kind() == Claim.Kind.ANY ? (long) CHECKS_EACH * claim.max() : Long.MAX_VALUE;
        for (Position id : isListed()
                ? claim.ids()
                : group.pending.tailMap(claim.from(), true).keySet()) {
            if (room == 0 || checksLeft-- == 0) {
                next = id;
                break;
            }
            boolean isBlank = freshBlanks.contains(id);
            if (!isBlank && !qualifies(id)) {
                continue;
            }
            // The event's state, if max_deliveries applies to this claim; otherwise null.
            TrackedEvent limited = isLimited() && !isBlank ? group.pending.get(id) : null;
            // An event that has failed repeatedly is delivered without others, so it is either the claim's only event
            // or ends it.
            boolean alone = limited != null && group.goesAlone(limited);
            if (limited != null && group.isUsedUp(limited)) {
                usedUp.add(limited);
            } else if (alone && !ids.isEmpty()) {
                next = id;
                break;
            } else {
                ids.add(id);
                room = alone ? 0 : room - 1;
            }
        }
        usedUp.forEach(actions::markDead);
        return ids;
    }

    /** True if the claim may have this event. One that isn't pending qualifies only for a forced claim. */
    private boolean qualifies(Position id) {
        TrackedEvent tracked = group.pending.get(id);
        return tracked == null
                ? claim.kind() == Claim.Kind.FORCED
                        && !group.settings.paused()
                        && !group.tracks(id)
                        && group.roomToTrack() > 0
                        && !id.equals(journaled.source.finish())
                : qualifies(tracked);
    }

    /**
     * True if a pause forbids claiming the event. In a paused group, a consumer can only claim events that it already
     * holds.
     */
    private boolean isBarredByPause(TrackedEvent tracked) {
        return group.settings.paused() && (claim.kind() == Claim.Kind.ANY || !tracked.isHeldBy(claim.consumer()));
    }

    private boolean qualifies(TrackedEvent tracked) {
        if (!group.mayDeliver(tracked) || isBarredByPause(tracked)) {
            return false;
        }
        return claim.kind() == Claim.Kind.OWN
                ? tracked.state.consumer().equals(claim.consumer())
                : tracked.state.isIdle(
                        claim.idleMsMin(), journaled.ports.clock().wallMs());
    }

    /** Assigns the events that were read and still qualify, and builds the response. */
    private Claimed decide(List<Position> ids, Fetch found, Lease handed) {
        // With on_gap: stop, a pending event that the stream has lost stops the group, and fails this claim.
        actions.stopAt(found.gone);
        Gap loss = group.stoppingLoss();
        if (loss != null) {
            throw actions.stoppedByPending(loss);
        }
        long wallMs = journaled.ports.clock().wallMs();
        Long wantedMs = claim.givenMs();
        long givenMs = wantedMs == null || wantedMs < 0 ? wallMs : Math.min(wantedMs, wallMs);
        List<Slice> events = new ArrayList<>();
        Set<Position> blanks = new TreeSet<>();
        for (Position id : ids) {
            Slice event = found.events.get(id);
            if (event != null && ReadAhead.isBlank(event, 0)) {
                blanks.add(id);
            } else if (event != null && qualifies(id)) {
                assign(id, givenMs);
                events.add(event);
            } else if (event == null && !found.gone.containsKey(id)) {
                // The read stopped before this event, so the client must continue here.
                next = next.equals(Position.ZERO) ? id : Position.min(next, id);
            }
        }
        // Lost events count as missed and stop being pending, except in a claim of the consumer's own events.
        List<Position> gone = claim.kind() == Claim.Kind.OWN
                ? found.gone.keySet().stream().filter(this::qualifies).toList()
                : actions.countMissed(found.gone.keySet());
        handed.hold(Pinned.bytes(events));
        return new Claimed(
                events,
                Stream.concat(gone.stream(), drop(blanks).stream()).sorted().toList(),
                next);
    }

    /**
     * Acknowledges blanks, as a take does, because an erased event is no loss. Returns the ids that the claim reports
     * as gone.
     */
    private List<Position> drop(Set<Position> blanks) {
        List<Position> ids = blanks.stream().filter(this::mayDrop).toList();
        if (!ids.isEmpty() && claim.kind() != Claim.Kind.OWN) {
            var unused = actions.settle(Settle.of(Settle.Verb.ACK, claim.consumer(), ids));
        }
        return ids;
    }

    /** Makes the claim's consumer the holder of an event, with {@code givenMs} as the time of the delivery. */
    private void assign(Position id, long givenMs) {
        var unused = actions.touchConsumer(claim.consumer());
        TrackedEvent tracked = group.pending.get(id);
        Long wanted = claim.deliveries();
        // An event that wasn't pending starts from a count of 1. A count that the claim names replaces the old one.
        // Otherwise the count rises by one if the claim counts as a delivery, without an overflow.
        long before = tracked == null ? 1 : tracked.state.deliveries();
        long deliveries = wanted != null ? wanted : claim.counts() && before < Long.MAX_VALUE ? before + 1 : before;
        if (tracked == null) {
            actions.force(id, DeliveryState.held(claim.consumer(), deliveries, givenMs, 0));
        } else {
            actions.mark(tracked, tracked.state.heldBy(claim.consumer(), deliveries, givenMs, 0));
        }
    }
}
