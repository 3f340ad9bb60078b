package dev.tidemark.group.delivery;

import dev.tidemark.event.filter.KeyPath;
import dev.tidemark.event.id.Gap;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.settings.Units;
import dev.tidemark.group.GroupLimits;
import dev.tidemark.group.GroupPorts;
import dev.tidemark.group.GroupSettings;
import dev.tidemark.group.GroupStream;
import dev.tidemark.group.State;
import dev.tidemark.group.Tally;
import dev.tidemark.group.journal.Change;
import dev.tidemark.group.journal.DeliveryState;
import dev.tidemark.group.journal.KnownGap;
import dev.tidemark.group.journal.RecordPacker;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The state of one group. The stored part changes only through {@link #apply}, both in a replay of the journal and
 * afterwards. One event loop.
 *
 * <p>The core is a {@link #position} in the stream, and the events that the group has passed but isn't done with. These
 * <i>tracked</i> events are {@link #pending} or {@link #dead}. Each has a {@link State}:
 *
 * <ol>
 *   <li>A take passes a new event, which is then <i>held</i> by the consumer. An acknowledgement removes the event.
 *   <li>After a release, the event is <i>delayed</i> for a while, and then <i>due</i>. A held event also becomes due if
 *       it gets no acknowledgement within {@code ack_wait}. The next take makes a due event held again.
 *   <li>The event becomes <i>dead</i> if a consumer rejects it, or if it fails after {@code max_deliveries} deliveries.
 *   <li>With {@code order_key}, a new event begins as <i>waiting</i>, in the queue of its key.
 *   <li>With {@code due_at}, a new event begins as <i>scheduled</i>, as is an event that a consumer postpones. Such an
 *       event <i>wakes</i>, which means that it becomes due, at its due time.
 * </ol>
 *
 * <p>A <i>move back</i> sets the position to an earlier event. Pending events stay, so some may then lie above the
 * position.
 *
 * <p>Each {@code room} method returns how many more events or keys a limit allows. The limits are the settings
 * {@code max_pending} and {@code max_waiting}, and the caps on tracked events that protect the heap.
 */
final class Group {

    /** The delivery from which an event comes without others; see {@link #goesAlone}. */
    private static final int ALONE_FROM = 3;

    final String name;
    private final GroupPorts ports;

    GroupSettings settings = GroupSettings.DEFAULT;

    /** The last event that the group has passed. */
    Position position = Position.ZERO;

    /** The ordinal of the last event at or below the position; -1 if it isn't known. */
    long ordinal = -1;

    /** True if the Redis key of this adopted stream was recreated, and no take has reported that yet. */
    boolean reset;

    /**
     * The gaps that are already reported, but that end above the position. Reads report them again, and takes must not.
     */
    List<KnownGap> knownGaps = List.of();

    Tally tally = Tally.NONE;

    final NavigableMap<Position, TrackedEvent> pending = new TreeMap<>();
    final NavigableMap<Position, TrackedEvent> dead = new TreeMap<>();
    final Map<String, ConsumerState> consumers = new LinkedHashMap<>();

    // The next four sets index the pending events. Each event is in one of them, unless it waits for earlier events of
    // its order key. The first event of a key may be in "due" while its state is still WAITING.

    /** The events that consumers work on, sorted by the end of their {@code ack_wait}. */
    final Set<TrackedEvent> held = new LinkedHashSet<>();

    /** Released events, sorted by the end of their delay. */
    final NavigableSet<TrackedEvent> delayed = new TreeSet<>(
            Comparator.<TrackedEvent>comparingLong(tracked -> tracked.atMs).thenComparing(tracked -> tracked.id));

    /** The events that the next take may get, sorted by id. */
    final NavigableSet<TrackedEvent> due = new TreeSet<>(Comparator.comparing(tracked -> tracked.id));

    /** The events that wait for a time from {@code due_at} or a postponement, sorted by that time. */
    final NavigableSet<TrackedEvent> scheduled = new TreeSet<>(
            Comparator.<TrackedEvent>comparingLong(tracked -> tracked.dueMs).thenComparing(tracked -> tracked.id));

    /** The pending events again, in one queue for each key. Null unless the group has {@code order_key}. */
    @Nullable
    KeyQueues keys;

    /**
     * Number of pending events above the position; counted only with {@link #keys}. They exist after a move back, and
     * can't be delivered before the position reaches them again. If they counted for {@code max_pending}, they could
     * fill it, and the position could never advance to them.
     */
    private int pendingAbove;

    /** Number of scheduled events above the position; counted only with {@link #keys}. */
    private int scheduledAbove;

    /** The lowest scheduled id; null if it has to be looked up. */
    private @Nullable Position firstScheduled;

    /**
     * Number of events that were passed since the group was loaded, and that had no value at the path of
     * {@code order_key} or {@code due_at}. With {@link #hasSeenKey}, this lets the status warn of a mistyped path.
     */
    long keyless;

    /** True if an event with a value at that path was seen since the group was loaded. */
    boolean hasSeenKey;

    final SuspiciousDueTimes suspiciousTimes = new SuspiciousDueTimes();
    final FirstSeenTimes firstSeen = new FirstSeenTimes();

    /**
     * True if the {@link ReadAhead} must be read again. The read-ahead leaves out the events that are scheduled when it
     * reads them. So it is outdated once an event above the position is postponed, or wakes.
     */
    boolean isReadAheadOutdated;

    /**
     * The highest pending id when {@link ErasedJobs} began its last round, a search of all scheduled events for erased
     * ones. The round misses an event that is held during the round, and is postponed afterwards.
     */
    Position erasureCheckedThrough = Position.ZERO;

    /**
     * The events that the round may have missed: those up to {@link #erasureCheckedThrough} that were postponed after
     * it began. {@link ErasedJobs} checks them separately.
     */
    final NavigableSet<Position> mayBeErased = new TreeSet<>();

    /** Heap of the failure texts of pending and dead events. */
    private long failureBytes;

    /**
     * The position to which the group must go back after the replay, because journal records are lost; null if the
     * replay found no such loss. See {@link #setPosition}.
     */
    @Nullable
    Position replayFrom;

    /** Heap of the {@link #consumers}. */
    long consumerBytes;

    /**
     * A pending event that the stream has lost, and that stays pending because of {@code on_gap: stop}. Not stored: the
     * next read finds it again.
     */
    @Nullable
    Gap lostPendingEvent;

    Group(String name, GroupPorts ports) {
        this.name = name;
        this.ports = ports;
    }

    int trackedCount() {
        return pending.size() + dead.size();
    }

    /** Heap of the pending and dead events. */
    long trackedBytes() {
        return (long) GroupLimits.TRACKED_BYTES * trackedCount()
                + failureBytes
                + (keys == null ? 0 : (long) KeyQueues.EVENT_BYTES * pending.size());
    }

    /** Builds the change that gives an event another delivery state, and keeps its key and due time. */
    Change.SetState stateChange(TrackedEvent tracked, DeliveryState state) {
        return stateChange(tracked, state, tracked.dueMs);
    }

    Change.SetState stateChange(TrackedEvent tracked, DeliveryState state, long dueMs) {
        return new Change.SetState(
                state,
                List.of(tracked.id),
                keys == null ? List.of() : List.of(tracked.key),
                dueMs == 0 ? List.of() : List.of(dueMs));
    }

    /** The postponed event for which an ordered group waits; null if there is none. */
    @Nullable
    TrackedEvent awaited() {
        if (!settings.ordered() || scheduled.isEmpty()) {
            return null;
        }
        if (firstScheduled == null) {
            firstScheduled = pending.values().stream()
                    .filter(TrackedEvent::isScheduled)
                    .findFirst()
                    .orElseThrow()
                    .id;
        }
        // After a move back, the postponed event may lie above the position. The events before it needn't wait.
        return firstScheduled.isAfter(position) ? null : pending.get(firstScheduled);
    }

    /** True if an event of an ordered group waits for an earlier one that is postponed. */
    boolean followsPostponed(TrackedEvent tracked) {
        TrackedEvent awaited = awaited();
        return awaited != null && tracked.id.isAfter(awaited.id);
    }

    /**
     * False if a pending event can't go to a consumer now, because it is scheduled or must wait for an earlier event.
     */
    boolean mayDeliver(TrackedEvent tracked) {
        if (tracked.isScheduled() || followsPostponed(tracked)) {
            return false;
        }
        // With keys, a held event may go to another consumer by a claim. Any other event must have been passed, and
        // must be the first of its key, with no event of that key held.
        return keys == null
                || tracked.state.state() == State.HELD
                || (!tracked.id.isAfter(position) && keys.allows(tracked.key, tracked.id));
    }

    /**
     * Number of new events that a group with {@code order_key} may still make pending, under {@code max_pending} and
     * {@code max_waiting}. Pending events above the position don't count.
     */
    int roomToPass() {
        // Waiting and scheduled events get room beyond max_pending, unless the process is short of room.
        int extra = isServerCrowded() ? 0 : settings.waitingMax() + scheduled.size() - scheduledAbove;
        // For example, with max_pending 100, max_waiting 500 and 450 pending events, 150 more may be passed.
        return roomForKeys() <= 0 ? 0 : Math.max(0, settings.pendingMax() + extra - pending.size() + pendingAbove);
    }

    /**
     * Number of further keys that may have pending events. With {@code max_waiting}, a group may have more pending
     * events than {@code max_pending}, so that setting limits the keys instead: only the first event of each key
     * counts. A key whose first event is scheduled doesn't count. Without {@code max_waiting}, keys have no limit of
     * their own.
     */
    int roomForKeys() {
        return keys == null || settings.waitingMax() == 0
                ? Integer.MAX_VALUE
                : settings.pendingMax() - (pendingAbove == 0 ? keys.size() : keys.sizeThrough(position));
    }

    /**
     * Number of scheduled events that {@code max_pending} allows to become due. Only held, delayed and due events use
     * up this room. Events that wait for an earlier one don't, because that one may be a scheduled event, which could
     * then never become due.
     */
    int roomToWake() {
        // An ordered group has no limit here: later events wait for a postponed one, so it must always become due.
        if (settings.ordered()) {
            return Integer.MAX_VALUE;
        }
        // Due events above the position can't be delivered yet, so they don't count.
        long deliverable = pendingAbove == 0
                ? due.size()
                : due.stream()
                        .takeWhile(tracked -> !tracked.id.isAfter(position))
                        .count();
        return (int) Math.max(0, settings.pendingMax() - held.size() - delayed.size() - deliverable);
    }

    /**
     * Number of events that may be added to the scheduled ones. Usually only the caps on tracked events limit them.
     * While the server is crowded, they also count for {@code max_pending}.
     */
    int roomToSchedule() {
        return Math.min(
                roomToTrack(),
                isServerCrowded() ? Math.max(0, settings.pendingMax() - pending.size()) : Integer.MAX_VALUE);
    }

    /**
     * The time at which the next scheduled event can become due, monotonic milliseconds; {@link Long#MAX_VALUE} if
     * there is none, or no room for it.
     */
    long nextWakeMs() {
        return scheduled.isEmpty() || roomToWake() == 0 ? Long.MAX_VALUE : dueAtMs(scheduled.first());
    }

    /**
     * True if all groups together have used three quarters of the process's cap on tracked events. Waiting and
     * scheduled events then count for {@code max_pending} too, so that room remains for other groups.
     */
    boolean isServerCrowded() {
        return ports.trackedEvents() > GroupLimits.PROCESS_TRACKED_MAX / 4 * 3;
    }

    /** True if a group with keys was moved back, and has pending events above its position. */
    boolean hasPendingAbove() {
        return pendingAbove > 0;
    }

    boolean tracks(Position id) {
        return pending.containsKey(id) || dead.containsKey(id);
    }

    /** True if the event has reached {@code max_deliveries}, and may not be delivered again. */
    boolean isUsedUp(TrackedEvent tracked) {
        return settings.deliveriesMax() != Units.NONE && tracked.state.deliveries() >= settings.deliveriesMax();
    }

    /**
     * True if the event has failed so often that its next delivery has no other event. A bad event may crash its
     * consumer, and so fail its whole batch each time. Without this rule, all events of that batch would become dead.
     */
    boolean goesAlone(TrackedEvent tracked) {
        // That is the third delivery, or the second if max_deliveries allows no third. The first never goes alone.
        return tracked.state.nextDelivery() >= Math.max(2, Math.min(ALONE_FROM, settings.deliveriesMax()));
    }

    void apply(Change change) {
        if (change instanceof Change.SetState setState) {
            track(setState);
        } else if (change instanceof Change.Forget forget) {
            forget.ids().forEach(this::remove);
        } else if (change instanceof Change.SetPosition set) {
            setPosition(set);
        } else if (change instanceof Change.SetKnownGaps setGaps) {
            knownGaps = setGaps.gaps();
        } else if (change instanceof Change.Count count) {
            tally = count.tally();
        } else if (change instanceof Change.Define define) {
            settings = define.settings();
            if (keys == null && settings.orderKey() != null) {
                keys = new KeyQueues(due);
            }
        } else if (change instanceof Change.Join join) {
            consumerOrNew(join.consumer()).seenMs = ports.nowMs();
        } else if (change instanceof Change.Leave leave) {
            ConsumerState consumerState = consumers.get(leave.consumer());
            if (consumerState != null && consumerState.pending == 0) {
                consumers.remove(leave.consumer());
                consumerBytes -= GroupLimits.consumerBytes(leave.consumer());
            }
        }
    }

    /**
     * Applies a new position. If the change doesn't start from the current one, journal records were lost in between.
     */
    private void setPosition(Change.SetPosition set) {
        Position from = set.from();
        if (from != null && !from.equals(position)) {
            // For example, the replay is at 100, and the record says "from 150 to 200". Lost records have passed the
            // events between 100 and 150, and it is unknown which of them are still pending. Remember 100, so that the
            // group is moved back there after the replay.
            Position safe = Position.min(from, position);
            replayFrom = replayFrom == null ? safe : Position.min(replayFrom, safe);
        }
        if (keys != null) {
            // The pending events between the old and the new position change sides. A move forward takes them out of
            // the count of events above the position, and a move back adds them.
            Position to = set.position();
            int step = to.isAfter(position) ? -1 : 1;
            pending.subMap(Position.min(position, to), false, Position.max(position, to), true)
                    .values()
                    .forEach(tracked -> countAbove(tracked, step));
        }
        position = set.position();
        if (!knownGaps.isEmpty()) {
            knownGaps =
                    knownGaps.stream().filter(gap -> gap.to().isAfter(position)).toList();
        }
        ordinal = set.ordinal();
        reset = set.reset();
    }

    private void countAbove(TrackedEvent tracked, int step) {
        pendingAbove += step;
        scheduledAbove += tracked.isScheduled() ? step : 0;
    }

    /** Returns a consumer's state, and creates it if the consumer is new. */
    private ConsumerState consumerOrNew(String consumer) {
        ConsumerState consumerState = consumers.get(consumer);
        if (consumerState == null) {
            consumerState = new ConsumerState(ports.nowMs());
            consumers.put(consumer, consumerState);
            consumerBytes += GroupLimits.consumerBytes(consumer);
        }
        return consumerState;
    }

    /** Makes the change's events pending or dead, and replaces their earlier state. */
    private void track(Change.SetState setState) {
        DeliveryState state = setState.state();
        // The journal has the end of a delay as wall time. Timers use monotonic time, so convert it.
        long leftMs = state.state() == State.DELAYED
                ? Math.min(state.dueMs() - ports.clock().wallMs(), GroupLimits.DELAY_MS_MAX)
                : 0;
        long atMs = ports.nowMs() + Math.max(0, leftMs);
        // A journal record in an older form has the due times of due_at in its field for keys.
        List<Long> times = settings.dueAt() != null && setState.times().isEmpty() ? setState.keys() : setState.times();
        for (int i = 0; i < setState.ids().size(); i++) {
            Position id = setState.ids().get(i);
            long dueMs = times.isEmpty() ? 0 : times.get(i);
            TrackedEvent tracked = new TrackedEvent(
                    id,
                    setState.keys().isEmpty() ? KeyPath.NONE : setState.keys().get(i),
                    dueMs,
                    state);
            failureBytes += failureBytes(tracked);
            tracked.atMs = atMs;
            if (state.state() == State.DEAD) {
                remove(id);
                dead.put(id, tracked);
            } else {
                failureBytes -= failureBytes(dead.remove(id));
                TrackedEvent before = pending.put(id, tracked);
                tracked.firstGivenMs = firstGivenMs(before, state);
                unlink(before);
                link(tracked);
            }
        }
    }

    private static long firstGivenMs(@Nullable TrackedEvent before, DeliveryState state) {
        if (before != null && before.firstGivenMs != 0 && state.state() != State.SCHEDULED) {
            return before.firstGivenMs;
        }
        // A retried dead letter still has the time of its last delivery.
        return state.deliveries() > 0 ? state.givenMs() : 0;
    }

    private void remove(Position id) {
        unlink(pending.remove(id));
        failureBytes -= failureBytes(dead.remove(id));
    }

    private static long failureBytes(@Nullable TrackedEvent tracked) {
        // The estimate for a string: 40 bytes of overhead, and two for each character.
        return tracked == null || tracked.state.failure().isEmpty()
                ? 0
                : 40 + 2L * tracked.state.failure().length();
    }

    /** Adds a pending event to its consumer's counts, to the set of its state, and to the queue of its key. */
    private void link(TrackedEvent tracked) {
        if (!tracked.isWaiting()) {
            ConsumerState consumerState = consumerOrNew(tracked.state.consumer());
            consumerState.pending++;
            consumerState.held += tracked.state.state() == State.HELD ? 1 : 0;
            consumerState.recordTicket(tracked.state.ticket());
        }
        Set<TrackedEvent> queue = queue(tracked);
        if (queue != null) {
            queue.add(tracked);
        }
        // The set of scheduled events has changed, so the cached lowest id is looked up again.
        firstScheduled = tracked.isScheduled() ? null : firstScheduled;
        if (keys != null) {
            keys.add(tracked);
            countAbove(tracked, tracked.id.isAfter(position) ? 1 : 0);
        }
    }

    /** Undoes {@link #link}. */
    private void unlink(@Nullable TrackedEvent tracked) {
        if (tracked == null) {
            return;
        }
        failureBytes -= failureBytes(tracked);
        if (!tracked.isWaiting()) {
            ConsumerState consumerState = consumerOrNew(tracked.state.consumer());
            consumerState.pending--;
            consumerState.held -= tracked.state.state() == State.HELD ? 1 : 0;
            // A consumer that holds nothing no longer holds an event that was delivered alone.
            consumerState.holdsAlone &= consumerState.held > 0;
        }
        Set<TrackedEvent> queue = queue(tracked);
        if (queue != null) {
            queue.remove(tracked);
        }
        firstScheduled = tracked.isScheduled() ? null : firstScheduled;
        if (keys != null) {
            keys.remove(tracked);
            countAbove(tracked, tracked.id.isAfter(position) ? -1 : 0);
        }
    }

    /** Returns the set for the event's state; null if {@link #keys} decides when the event is due. */
    private @Nullable Set<TrackedEvent> queue(TrackedEvent tracked) {
        return switch (tracked.state.state()) {
            case HELD -> held;
            case DELAYED -> delayed;
            case SCHEDULED -> scheduled;
            default -> keys == null ? due : null;
        };
    }

    // ---- changes that aren't stored

    /** Restarts {@code ack_wait} for a held event. */
    void extend(TrackedEvent tracked) {
        // Adding the event again moves it to the end of the set, which keeps that sorted by the end of ack_wait.
        held.remove(tracked);
        tracked.atMs = ports.nowMs();
        held.add(tracked);
    }

    /** Makes delayed events due once their delay is over. */
    void endDelays() {
        long nowMs = ports.nowMs();
        while (!delayed.isEmpty() && delayed.first().atMs <= nowMs) {
            TrackedEvent tracked = delayed.first();
            delayed.remove(tracked);
            tracked.state = tracked.state.due();
            if (keys == null) {
                due.add(tracked);
            } else {
                keys.delayEnded(tracked);
            }
        }
    }

    // ---- views

    /** The time at which an event is due, monotonic milliseconds; {@link Long#MAX_VALUE} for never. */
    long dueAtMs(TrackedEvent tracked) {
        return switch (tracked.state.state()) {
            case HELD -> settings.ackWaitMs() == Units.NONE ? Long.MAX_VALUE : tracked.atMs + settings.ackWaitMs();
            case DELAYED, DUE -> tracked.atMs;
            case SCHEDULED ->
                ports.nowMs() + tracked.dueMs - DueClock.of(ports.clock()).nowMs(tracked.id);
            case DEAD, WAITING -> Long.MAX_VALUE;
        };
    }

    /**
     * The next time at which a held or delayed event becomes due, monotonic milliseconds; {@link Long#MAX_VALUE} for
     * never.
     */
    long nextDueMs() {
        return Math.min(
                held.isEmpty() ? Long.MAX_VALUE : dueAtMs(held.iterator().next()),
                delayed.isEmpty() ? Long.MAX_VALUE : dueAtMs(delayed.first()));
    }

    /** True if the group has passed the finish of its stream, and nothing is pending. */
    boolean hasFinished(GroupStream source) {
        Position finish = source.finish();
        return finish != null && pending.isEmpty() && !position.isBefore(finish);
    }

    /** Number of events that may be added to the pending and dead ones. */
    int roomToTrack() {
        long left = GroupLimits.PROCESS_TRACKED_MAX - ports.trackedEvents();
        // The last part of the process's room is a reserve, so that a few large groups can't stop all others. Any group
        // may use the room outside the reserve. A group may use the reserve only up to TRACKED_IN_RESERVE events in
        // all.
        long share = Math.max(
                left - GroupLimits.PROCESS_TRACKED_RESERVE,
                Math.min(left, GroupLimits.TRACKED_IN_RESERVE - trackedCount()));
        return (int) Math.max(0, Math.min(GroupLimits.TRACKED_MAX - trackedCount(), share));
    }

    /** Returns the gap of a lost pending event that stops the group; null if there is none. */
    @Nullable
    Gap stoppingLoss() {
        return lostPendingEvent != null && settings.stopsAtGap() && pending.containsKey(lostPendingEvent.to())
                ? lostPendingEvent
                : null;
    }

    /** Adds the changes that rebuild this state, for a snapshot. */
    void writeSnapshot(RecordPacker to) {
        to.add(name, new Change.Define(settings));
        to.add(name, new Change.SetPosition(null, position, ordinal, reset));
        if (!knownGaps.isEmpty()) {
            to.add(name, new Change.SetKnownGaps(knownGaps));
        }
        to.add(name, new Change.Count(tally));
        consumers.keySet().forEach(consumer -> to.add(name, new Change.Join(consumer)));
        Stream.concat(pending.values().stream(), dead.values().stream())
                .forEach(tracked -> to.add(name, stateChange(tracked, tracked.state)));
    }
}
