package dev.tidemark.group.delivery;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import dev.tidemark.event.id.Cursor;
import dev.tidemark.event.id.Gap;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.Problem;
import dev.tidemark.group.GroupLimits;
import dev.tidemark.group.Groups;
import dev.tidemark.group.Release;
import dev.tidemark.group.Settle;
import dev.tidemark.group.State;
import dev.tidemark.group.Warnings;
import dev.tidemark.group.journal.Change;
import dev.tidemark.group.journal.DeliveryState;
import dev.tidemark.group.journal.KnownGap;
import dev.tidemark.runtime.ClientMemory;
import dev.tidemark.runtime.MemoryUse;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.ToLongFunction;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Changes the pending events and the consumers of one group: acknowledgements, releases, retries, time-outs and the
 * like. {@link Takes} and {@link Claims} choose the events to deliver. One event loop.
 *
 * <p>Each method checks the group's state, and expresses the result as a {@link Change}. {@link #change} applies that
 * in memory at once, and queues it for the journal. The caller waits for the journal before it responds.
 *
 * <p>Two kinds of request arrive here. A {@link Settle} applies a <i>verb</i>, such as acknowledge, release or
 * postpone, to events. Only an event's holder may release it that way. A {@link Release} comes from the Redis port, and
 * takes events from whichever consumer has them.
 */
final class PendingActions {

    /** The default delay after a first release. It doubles with each delivery, up to {@link #DELAY_MS_LAST}. */
    private static final long DELAY_MS_FIRST = 1_000;

    private static final long DELAY_MS_LAST = 300_000;
    /** The reason that a dead letter gets if it has used up its deliveries. */
    private static final String REASON_USED_UP = "max_deliveries";

    /**
     * The consumers of all groups share a quota of memory. A group with fewer consumers than this may add one even if
     * other groups have used up the quota, up to 1.5 times the quota.
     */
    private static final int CONSUMERS_ASSURED = 16;

    private final JournaledGroups journaled;
    private final Group group;

    PendingActions(JournaledGroups journaled, Group group) {
        this.journaled = journaled;
        this.group = group;
    }

    void change(Change change) {
        journaled.change(group.name, change);
    }

    /** Sets an event's delivery state, in memory and in the journal. */
    void mark(TrackedEvent tracked, DeliveryState state) {
        change(group.stateChange(tracked, state));
    }

    /**
     * Makes an event pending, wherever the group's position is, for the {@code FORCE} option of Redis commands. The
     * caller must have called {@link #refuseWithKeys}.
     */
    void force(Position id, DeliveryState state) {
        change(new Change.SetState(state, List.of(id), List.of()));
        count(/* passed= */ 1, 0, 0, 0);
    }

    /**
     * Refuses an option of the Redis port that would bypass a group's order or due times.
     *
     * @throws Problem conflict if the group has {@code order_key}, {@code delay} or {@code due_at}
     */
    void refuseWithKeys(String option) {
        if (group.keys != null) {
            throw new Problem(
                    Problem.Kind.CONFLICT,
                    option + " would break the order of " + journaled.id(group)
                            + ", which has order_key; leave it out");
        }
        if (group.settings.delayMs() > 0 || group.settings.dueAt() != null) {
            throw new Problem(
                    Problem.Kind.CONFLICT,
                    option + " isn't allowed in " + journaled.id(group) + ", whose events are due later; leave it out");
        }
    }

    /**
     * Advances the group's position, and counts what it has passed.
     *
     * @param passed the events and gaps that were removed from the read-ahead
     * @param makePending the change that makes the passed events pending
     * @param acknowledges true if the events count as acknowledged instead
     */
    void pass(ReadAhead.Passed passed, Change.SetState makePending, boolean acknowledges) {
        Position position = passed.position;
        if (position == null) {
            return;
        }
        // After a move back, some of the events may be pending already. Their state is reset, and they are counted only
        // once.
        int before = group.trackedCount();
        if (!makePending.ids().isEmpty() && !acknowledges) {
            change(makePending);
        }
        change(new Change.SetPosition(group.position, position, passed.ordinal, false));
        // The new position may lie inside a gap. Store such gaps, so that the next read doesn't report them again.
        List<KnownGap> within = KnownGap.above(position, passed.gaps);
        if (!within.isEmpty()) {
            change(new Change.SetKnownGaps(
                    Stream.concat(group.knownGaps.stream(), within.stream()).toList()));
        }
        int acknowledged = acknowledges ? makePending.ids().size() : 0;
        // Everything that was passed is now newly tracked, acknowledged, filtered or missed.
        count(
                group.trackedCount() - before + acknowledged + passed.filtered + passed.missed,
                acknowledged,
                passed.filtered,
                passed.missed);
        if (!passed.gaps.isEmpty()) {
            warnOfLoss();
        }
    }

    /** Adds to the group's tally. */
    void count(long passed, long acknowledged, long filtered, long missed) {
        if (passed + acknowledged + filtered + missed > 0) {
            change(new Change.Count(group.tally.plus(passed, acknowledged, filtered, missed)));
        }
    }

    /**
     * Makes room for a new consumer, by forgetting idle ones if memory is short.
     *
     * @throws Problem overloaded if there is no room
     */
    void admit(String consumer) {
        if (group.consumers.containsKey(consumer)) {
            return;
        }
        ClientMemory memory = journaled.ports.memory();
        long quota = memory.quota(MemoryUse.CONSUMERS);
        long needed = GroupLimits.consumerBytes(consumer);
        // "surplus" is the number of bytes by which the new consumer would exceed the process's quota, which is 1.5
        // times as high for a group with few consumers. Without a surplus, the loop below doesn't run. With one, this
        // group forgets idle consumers, but frees no more than the new one needs. For example, with a surplus of 5,000
        // bytes and 260 needed, the group shrinks by 260 bytes.
        long surplus = memory.bytes(MemoryUse.CONSUMERS)
                + needed
                - (group.consumers.size() < CONSUMERS_ASSURED ? quota / 2 * 3 : quota);
        long bytesMax = group.consumerBytes - Math.min(surplus, needed);
        while (group.consumerBytes > bytesMax) {
            if (!forgetIdlest()) {
                throw memory.refusal(MemoryUse.CONSUMERS);
            }
        }
    }

    /** Forgets the longest-idle consumer that has no pending events. Returns false if there is none. */
    @CanIgnoreReturnValue
    private boolean forgetIdlest() {
        Optional<String> idlest = group.consumers.entrySet().stream()
                .filter(known -> known.getValue().pending == 0)
                .min(Comparator.comparingLong(known -> known.getValue().seenMs))
                .map(Map.Entry::getKey);
        idlest.ifPresent(name -> change(new Change.Leave(name)));
        return idlest.isPresent();
    }

    /** Records a call of a consumer, and adds the consumer if it is new. */
    ConsumerState touchConsumer(String consumer) {
        if (!group.consumers.containsKey(consumer)) {
            if (group.consumers.size() >= GroupLimits.CONSUMERS_MAX) {
                forgetIdlest();
            }
            change(new Change.Join(consumer));
        }
        ConsumerState consumerState = Objects.requireNonNull(group.consumers.get(consumer));
        consumerState.seenMs = journaled.ports.nowMs();
        return consumerState;
    }

    /** Removes a consumer, and forgets its pending events. Returns their number. */
    long remove(String consumer) {
        if (!group.consumers.containsKey(consumer)) {
            return 0;
        }
        List<Position> own =
                pendingOf(consumer).stream().map(tracked -> tracked.id).toList();
        forget(own);
        count(0, /* acknowledged= */ own.size(), 0, 0);
        change(new Change.Leave(consumer));
        return own.size();
    }

    private List<TrackedEvent> pendingOf(String consumer) {
        return group.pending.values().stream()
                .filter(tracked ->
                        !tracked.isWaiting() && tracked.state.consumer().equals(consumer))
                .toList();
    }

    /** Forgets a consumer that holds nothing. Its events stay pending. */
    private void dismiss(String consumer) {
        ConsumerState consumerState = group.consumers.get(consumer);
        if (consumerState == null) {
            return;
        }
        if (consumerState.pending > 0) {
            pendingOf(consumer).forEach(tracked -> mark(tracked, tracked.state.ofNobody()));
        }
        change(new Change.Leave(consumer));
    }

    private void forget(List<Position> ids) {
        for (int from = 0; from < ids.size(); from += GroupLimits.EVENTS_MAX) {
            change(new Change.Forget(ids.subList(from, Math.min(ids.size(), from + GroupLimits.EVENTS_MAX))));
        }
    }

    /** Counts the pending events among {@code gone} as missed, and forgets them. Returns their ids. */
    List<Position> countMissed(Collection<Position> gone) {
        List<Position> missed = gone.stream().filter(group.pending::containsKey).toList();
        forget(missed);
        count(0, 0, 0, /* missed= */ missed.size());
        if (!missed.isEmpty()) {
            warnOfLoss();
        }
        return missed;
    }

    /**
     * Records the first of these lost events that is pending. If the group has {@code on_gap: stop}, takes then fail.
     */
    void stopAt(NavigableMap<Position, Gap.Reason> gone) {
        gone.entrySet().stream()
                .filter(event -> group.pending.containsKey(event.getKey()))
                .findFirst()
                .ifPresent(event -> group.lostPendingEvent = gapOf(event.getKey(), event.getValue()));
    }

    /** Builds the gap for a single lost event. */
    Gap gapOf(Position id, Gap.Reason reason) {
        return new Gap(journaled.source.id().generation().lastBelow(id), id, reason, 1);
    }

    /** Builds the error for a group that is stopped by the loss of a pending event. */
    Problem stoppedByPending(Gap gone) {
        return stopped(
                "the pending event " + journaled.source.id().generation().idText(gone.to()) + " is missing",
                gone.reason(),
                "to go on, move the group to its own position, "
                        + journaled.source.id().generation().idText(group.position),
                group.position);
    }

    /**
     * Warns that the group has stopped, and returns the error for the client. A move to {@code cursor} ends the stop.
     */
    Problem stopped(String cause, Gap.Reason reason, String advice, Position cursor) {
        String text = cause + " (" + reason.text() + "), and on_gap is stop; " + advice;
        journaled.ports.warnings().warn(journaled.id(group), text, Warnings.STATE_MS);
        return new Problem(Problem.Kind.EXPIRED, journaled.id(group) + ": " + text)
                .with("reason", reason.text())
                .with("cursor", new Cursor(journaled.source.id().generation(), cursor).toString());
    }

    void warnOfLoss() {
        journaled
                .ports
                .warnings()
                .warn(journaled.id(group), "events were gone before the group was done with them", Warnings.LOSS_MS);
    }

    /**
     * Applies all time-outs that have passed: of the delays of released events, of {@code ack_wait}, and of scheduled
     * events.
     */
    void expire() {
        endWaits();
        makeScheduledDue();
    }

    /**
     * Makes scheduled events due, earliest first, as far as {@code max_pending} allows. Events with an invalid due time
     * become dead.
     */
    void makeScheduledDue() {
        if (group.scheduled.isEmpty()) {
            return;
        }
        int room = group.roomToWake();
        DueClock clock = DueClock.of(journaled.ports.clock());
        for (TrackedEvent first = group.scheduled.first(); first != null; first = group.scheduled.higher(first)) {
            // A negative due time is an error code, and sorts first.
            if (first.dueMs < 0) {
                mark(first, first.state.failed(DueTime.fault(first.dueMs)).dead("due_at"));
            } else if (first.dueMs <= clock.nowMs(first.id) && room > 0) {
                mark(first, first.state.due());
                // After a move back, the read-ahead may have left this event out, because it was scheduled.
                group.isReadAheadOutdated |= first.id.isAfter(group.position);
                // Count the room down, but compute it again before it reaches 0. With order_key, an event that isn't
                // the first of its key goes on waiting, and so has used no room.
                room = room > 1 ? room - 1 : group.roomToWake();
            } else if (room <= 0 || first.dueMs > clock.wallMs()) {
                // Otherwise this job only waits for the end of a doubt, and newer ones may be due.
                return;
            }
        }
    }

    /**
     * Makes events due again: the delayed ones whose delay is over, and the held ones whose {@code ack_wait} is over.
     */
    private void endWaits() {
        long nowMs = journaled.ports.nowMs();
        if (group.nextDueMs() > nowMs) {
            return;
        }
        group.endDelays();
        List<TrackedEvent> over = group.held.stream()
                .takeWhile(tracked -> group.dueAtMs(tracked) <= nowMs)
                .toList();
        makeDueAgain(over, tracked -> 0);
    }

    /**
     * Makes held events due after a delay, or dead if their deliveries are used up. In an ordered group, all other held
     * events get the same delay.
     */
    private void makeDueAgain(List<TrackedEvent> events, ToLongFunction<TrackedEvent> delayMs) {
        long wallMs = journaled.ports.clock().wallMs();
        // In an ordered group, find the longest delay first, and apply it to all held events below. They are then
        // delivered again together, in their order. -1 means that there is nothing to apply.
        long longestMs = -1;
        for (TrackedEvent tracked : events) {
            if (group.isUsedUp(tracked)) {
                markDead(tracked);
            } else if (group.settings.ordered()) {
                longestMs = Math.max(longestMs, delayMs.applyAsLong(tracked));
            } else {
                delay(tracked, wallMs, delayMs.applyAsLong(tracked));
            }
        }
        if (longestMs >= 0) {
            for (TrackedEvent tracked : List.copyOf(group.held)) {
                delay(tracked, wallMs, longestMs);
            }
        }
    }

    /** Makes a dead letter of an event that has used up its deliveries. */
    void markDead(TrackedEvent tracked) {
        mark(tracked, tracked.state.dead(REASON_USED_UP));
    }

    private void delay(TrackedEvent tracked, long wallMs, long delayMs) {
        mark(tracked, delayMs == 0 ? tracked.state.due() : tracked.state.delayedUntil(wallMs + delayMs));
    }

    /** Makes the events of a take due, as if they had never been delivered. */
    void withdraw(String consumer, long ticket) {
        List<TrackedEvent> delivered = group.held.stream()
                .filter(tracked -> tracked.state.ticket() == ticket && tracked.isHeldBy(consumer))
                .toList();
        delivered.forEach(tracked -> mark(tracked, tracked.state.untried()));
    }

    /**
     * Applies a release, and returns the number of ids that it affected.
     *
     * @param forced events of the stream that become pending if they aren't
     */
    int release(Release release, Set<Position> forced) {
        if (release.forces()) {
            refuseWithKeys("FORCE");
        }
        long wallMs = journaled.ports.clock().wallMs();
        List<Position> released = new ArrayList<>();
        for (Position id : release.ids()) {
            TrackedEvent tracked = group.pending.get(id);
            // First take each event from its consumer, and set its delivery count as the release asks. The event stays
            // held by nobody for a moment, until makeDueAgain() below makes it due or dead.
            if (tracked != null && !tracked.isWaiting() && group.mayDeliver(tracked)) {
                DeliveryState before = tracked.state;
                mark(
                        tracked,
                        before.heldBy(
                                Release.NOBODY, release.deliveriesAfter(before.deliveries()), before.givenMs(), 0));
                released.add(id);
            } else if (forced.contains(id) && !group.tracks(id) && group.roomToTrack() > 0) {
                force(id, DeliveryState.held(Release.NOBODY, release.deliveriesAfter(0), wallMs, 0));
                released.add(id);
            }
        }
        // A release with the cause HOPELESS says that no delivery will succeed. With max_deliveries, such an event
        // becomes dead here. Without that setting, takes would deliver a due event for ever. So the event stays held by
        // nobody, where a claim can get it.
        makeDueAgain(
                released.stream()
                        .distinct()
                        .map(id -> Objects.requireNonNull(group.pending.get(id)))
                        .filter(tracked -> release.cause() != Release.Cause.HOPELESS || group.isUsedUp(tracked))
                        .toList(),
                tracked -> 0);
        return released.size();
    }

    /** Applies the request's action to its events. Ids to which the action doesn't apply are reported as ignored. */
    Groups.Settled settle(Settle settle) {
        ConsumerState consumerState = group.consumers.get(settle.consumer());
        if (consumerState != null) {
            consumerState.seenMs = journaled.ports.nowMs();
        }
        // A retry without ids means all dead events, and on request the delayed ones too.
        List<Position> ids = settle.ids() == null
                ? Stream.concat(
                                group.dead.values().stream(),
                                group.delayed.stream().filter(tracked -> settle.endsDelays()))
                        .map(tracked -> tracked.id)
                        .toList()
                : settle.ids();
        Set<TrackedEvent> found = new LinkedHashSet<>();
        List<Position> ignored = new ArrayList<>();
        for (Position id : ids) {
            TrackedEvent tracked = target(settle, id);
            if (tracked == null || !found.add(tracked)) {
                ignored.add(id);
            }
        }
        String reason = settle.reason().isEmpty() ? "rejected" : settle.reason();
        switch (settle.verb()) {
            case ACK -> {
                // Write the ignored ids to the journal too. The shard may have a newer owner that has delivered these
                // events, which this node doesn't know. Without a write, the client would get a success for an
                // acknowledgement that was dropped. The write reveals the newer owner: the journal refuses it, and the
                // call fails.
                forget(ids);
                count(0, /* acknowledged= */ found.size(), 0, 0);
            }
            case RELEASE -> {
                return releaseHeld(settle, found, ignored);
            }
            case POSTPONE -> postpone(found, Objects.requireNonNull(settle.delayMs()));
            case EXTEND -> found.forEach(group::extend);
            case REJECT -> found.forEach(tracked -> mark(tracked, tracked.state.dead(reason)));
            case RETRY -> found.forEach(this::retry);
        }
        return new Groups.Settled(found.size(), ignored, 0);
    }

    /** Makes a scheduled, delayed or dead event due. */
    void retry(TrackedEvent tracked) {
        if (tracked.isScheduled()) {
            bringForward(tracked);
        } else {
            // A dead letter's last consumer may have left long ago.
            mark(
                    tracked,
                    tracked.state.state() == State.DEAD
                            ? tracked.state.dueWith(0).ofNobody()
                            : tracked.state.due());
        }
    }

    /** Makes a scheduled event's due time now. The event still needs room in {@code max_pending}. */
    void bringForward(TrackedEvent tracked) {
        change(group.stateChange(
                tracked,
                tracked.state,
                Math.min(tracked.dueMs, DueClock.of(journaled.ports.clock()).nowMs(tracked.id))));
    }

    /** Releases the {@code found} events, and treats the consumer's other held events as {@link Settle#rest} says. */
    private Groups.Settled releaseHeld(Settle settle, Set<TrackedEvent> found, List<Position> ignored) {
        int deadBefore = group.dead.size();
        List<TrackedEvent> rest = settle.rest() == Settle.Rest.STAYS
                ? List.of()
                : group.held.stream()
                        .filter(tracked -> tracked.isHeldBy(settle.consumer()) && !found.contains(tracked))
                        .toList();
        // The consumer's other events are due again, and their delivery doesn't count.
        rest.forEach(tracked -> mark(tracked, tracked.state.untried()));
        if (settle.untried()) {
            makeDueUntried(found);
        } else {
            Long delayMs = settle.delayMs();
            makeDueAgain(
                    found.stream()
                            .map(tracked -> failed(tracked, settle.reason()))
                            .toList(),
                    tracked -> delayMs == null ? growingDelayMs(tracked) : delayMs);
        }
        if (settle.rest() == Settle.Rest.LEAVES_FOR_GOOD) {
            dismiss(settle.consumer());
        }
        return new Groups.Settled(
                found.size() + (settle.rest().leaves() ? rest.size() : 0), ignored, group.dead.size() - deadBefore);
    }

    /** Makes events due without counting their delivery. In an ordered group, later held events become due too. */
    private void makeDueUntried(Set<TrackedEvent> events) {
        events.forEach(tracked -> mark(tracked, tracked.state.untried()));
        heldAfter(events).forEach(tracked -> mark(tracked, tracked.state.due()));
    }

    /**
     * Schedules events for later. In an ordered group, later held events become due again, and their delivery doesn't
     * count either.
     */
    private void postpone(Set<TrackedEvent> events, long delayMs) {
        long dueMs = journaled.ports.clock().wallMs() + delayMs;
        events.forEach(tracked -> change(group.stateChange(tracked, tracked.state.postponed(), dueMs)));
        // After an erasure, ErasedJobs searches the scheduled events for erased ones. These events may have been held
        // during its last search, so they need a check of their own.
        events.stream()
                .map(tracked -> tracked.id)
                .filter(id -> !id.isAfter(group.erasureCheckedThrough))
                .forEach(group.mayBeErased::add);
        // After a move back, the read-ahead may have buffered these events for delivery.
        group.isReadAheadOutdated |= events.stream().anyMatch(tracked -> tracked.id.isAfter(group.position));
        heldAfter(events).forEach(tracked -> mark(tracked, tracked.state.untried()));
    }

    /**
     * Returns the held events after the first of these, which an ordered group must deliver again; none in other
     * groups.
     */
    private List<TrackedEvent> heldAfter(Set<TrackedEvent> events) {
        if (!group.settings.ordered()) {
            return List.of();
        }
        Position first = events.stream().map(tracked -> tracked.id).reduce(Position.MAX, Position::min);
        return group.held.stream().filter(tracked -> tracked.id.isAfter(first)).toList();
    }

    /** Records the reason of a failure, unless pending events have used up their memory. Returns the updated event. */
    private TrackedEvent failed(TrackedEvent tracked, String why) {
        if (!why.isEmpty()
                && !why.equals(tracked.state.failure())
                && journaled.ports.trackedEvents() < GroupLimits.PROCESS_TRACKED_MAX) {
            mark(tracked, tracked.state.failed(why));
        }
        return Objects.requireNonNull(group.pending.get(tracked.id));
    }

    /** Returns the event with that id if the verb applies to it; otherwise null. */
    private @Nullable TrackedEvent target(Settle settle, Position id) {
        TrackedEvent tracked = group.pending.get(id);
        return switch (settle.verb()) {
            case ACK -> tracked == null ? group.dead.get(id) : tracked;
            case RETRY ->
                settle.endsDelays()
                                && tracked != null
                                && (tracked.state.state() == State.DELAYED || tracked.isScheduled())
                        ? tracked
                        : group.dead.get(id);
            case RELEASE, EXTEND, REJECT, POSTPONE ->
                tracked != null && tracked.isHeldBy(settle.consumer()) ? tracked : null;
        };
    }

    private static long growingDelayMs(TrackedEvent tracked) {
        // 1 s after the first delivery, then 2 s, 4 s and so on. The limit of 20 keeps the shift from overflowing.
        long doublings = Math.max(0, Math.min(tracked.state.deliveries() - 1, 20));
        return Math.min(DELAY_MS_LAST, DELAY_MS_FIRST << doublings);
    }
}
