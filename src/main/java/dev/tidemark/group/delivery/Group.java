package dev.tidemark.group.delivery;

import dev.tidemark.event.StoredFormat;
import dev.tidemark.event.filter.KeyPath;
import dev.tidemark.event.id.Gap;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.settings.Units;
import dev.tidemark.group.GroupLimits;
import dev.tidemark.group.GroupPorts;
import dev.tidemark.group.GroupSettings;
import dev.tidemark.group.Source;
import dev.tidemark.group.State;
import dev.tidemark.group.Tally;
import dev.tidemark.group.journal.Change;
import dev.tidemark.group.journal.KnownGap;
import dev.tidemark.group.journal.Mark;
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
 */
final class Group {

    private static final int ALONE_FROM = 3;

    final String name;
    private final GroupPorts ports;

    GroupSettings settings = GroupSettings.DEFAULT;
    Position position = Position.ZERO;

    /** See {@link Change.Place}. */
    long ordinal = -1;

    boolean reset;
    List<KnownGap> known = List.of();
    Tally tally = Tally.NONE;

    final NavigableMap<Position, Kept> pending = new TreeMap<>();
    final NavigableMap<Position, Kept> dead = new TreeMap<>();
    final Map<String, Holder> consumers = new LinkedHashMap<>();

    // Each pending event is in one of these four sets, unless it waits for its key.

    /** Sorted by the end of {@code ack_wait}. */
    final Set<Kept> held = new LinkedHashSet<>();

    final NavigableSet<Kept> delayed =
            new TreeSet<>(Comparator.<Kept>comparingLong(kept -> kept.atMs).thenComparing(kept -> kept.id));
    final NavigableSet<Kept> due = new TreeSet<>(Comparator.comparing(kept -> kept.id));

    /** Sorted by due time. */
    final NavigableSet<Kept> scheduled =
            new TreeSet<>(Comparator.<Kept>comparingLong(kept -> kept.dueMs).thenComparing(kept -> kept.id));

    /** Null unless the group has {@code order_key}. */
    @Nullable
    KeyQueues keys;

    /** Number of pending events above the position; counted only with {@link #keys}. */
    private int above;

    /** Number of scheduled events above the position; counted only with {@link #keys}. */
    private int scheduledAbove;

    /** The lowest scheduled id; null if it has to be looked up. */
    private @Nullable Position firstScheduled;

    /** Number of events without a key or due time that were passed since the load. */
    long keyless;

    /** True if an event with a key or due time was seen since the load. */
    boolean hasSeenKey;

    final OddTimes oddTimes = new OddTimes();
    final Sightings sightings = new Sightings();

    /** True if the {@link Feed} must be read again, because an event above the position was postponed or became due. */
    boolean outdatesFeed;

    /**
     * The highest pending id when {@link ErasedJobs} began its last round. That round skips events that aren't
     * postponed yet.
     */
    Position soughtThrough = Position.ZERO;

    /**
     * Events up to {@link #soughtThrough} that were postponed after that round began, and so still need their check.
     */
    final NavigableSet<Position> mayBeErased = new TreeSet<>();

    /** Heap of the failure texts of pending and dead events. */
    private long failureBytes;

    /**
     * The position after which lost journal records may have delivered events; null if the replay found no such loss.
     */
    @Nullable
    Position doubted;

    /** Heap of the {@link #consumers}. */
    long consumerBytes;

    /**
     * A pending event that the stream has lost, and that stays pending because of {@code on_gap: stop}. Not stored: the
     * next read finds it again.
     */
    @Nullable
    Gap gone;

    Group(String name, GroupPorts ports) {
        this.name = name;
        this.ports = ports;
    }

    int keptCount() {
        return pending.size() + dead.size();
    }

    /** Heap of the pending and dead events. */
    long keptBytes() {
        return (long) GroupLimits.KEPT_BYTES * keptCount()
                + failureBytes
                + (keys == null ? 0 : (long) KeyQueues.EVENT_BYTES * pending.size());
    }

    /** Builds the change that sets an event's mark, and keeps its key and due time. */
    Change.Hold hold(Kept kept, Mark mark) {
        return hold(kept, mark, kept.dueMs);
    }

    Change.Hold hold(Kept kept, Mark mark, long dueMs) {
        return new Change.Hold(
                mark,
                List.of(kept.id),
                keys == null ? List.of() : List.of(kept.key),
                dueMs == 0 ? List.of() : List.of(dueMs));
    }

    /** The oldest {@link StoredFormat} whose servers understand this state. */
    int storedFormat() {
        return Stream.concat(pending.values().stream(), dead.values().stream()).anyMatch(kept -> kept.dueMs != 0)
                ? StoredFormat.WAITING_JOBS
                : settings.storedFormat();
    }

    /** The postponed event for which an ordered group waits; null if there is none. */
    @Nullable
    Kept awaited() {
        if (!settings.ordered() || scheduled.isEmpty()) {
            return null;
        }
        if (firstScheduled == null) {
            firstScheduled = pending.values().stream()
                    .filter(Kept::isScheduled)
                    .findFirst()
                    .orElseThrow()
                    .id;
        }
        return firstScheduled.isAfter(position) ? null : pending.get(firstScheduled);
    }

    /** True if an event of an ordered group waits for an earlier one that is postponed. */
    boolean followsPostponed(Kept kept) {
        Kept awaited = awaited();
        return awaited != null && kept.id.isAfter(awaited.id);
    }

    /**
     * False if a pending event can't go to a consumer now, because it is scheduled or must wait for an earlier event.
     */
    boolean mayHand(Kept kept) {
        if (kept.isScheduled() || followsPostponed(kept)) {
            return false;
        }
        return keys == null
                || kept.mark.state() == State.HELD
                || (!kept.id.isAfter(position) && keys.allows(kept.key, kept.id));
    }

    /**
     * Number of events that a group with keys may still pass under {@code max_pending}. Pending events above the
     * position don't count.
     */
    int roomToPass() {
        int extra = isServerCrowded() ? 0 : settings.waitingMax() + scheduled.size() - scheduledAbove;
        return roomForKeys() <= 0 ? 0 : Math.max(0, settings.pendingMax() + extra - pending.size() + above);
    }

    /**
     * Number of keys that may be added. With {@code max_waiting}, the first event of each key counts for {@code
     * max_pending}, unless it is scheduled.
     */
    int roomForKeys() {
        return keys == null || settings.waitingMax() == 0
                ? Integer.MAX_VALUE
                : settings.pendingMax() - (above == 0 ? keys.size() : keys.sizeThrough(position));
    }

    /**
     * Number of scheduled events that {@code max_pending} allows to become due. Events that wait for an earlier one
     * don't count, because they may wait for exactly these.
     */
    int roomToWake() {
        if (settings.ordered()) {
            return Integer.MAX_VALUE;
        }
        long offered = above == 0
                ? due.size()
                : due.stream().takeWhile(kept -> !kept.id.isAfter(position)).count();
        return (int) Math.max(0, settings.pendingMax() - held.size() - delayed.size() - offered);
    }

    /** Number of events that may be added to the scheduled ones. */
    int roomToSchedule() {
        return Math.min(
                roomToKeep(),
                isServerCrowded() ? Math.max(0, settings.pendingMax() - pending.size()) : Integer.MAX_VALUE);
    }

    /** The time at which the next scheduled event can become due; {@link Long#MAX_VALUE} for never. */
    long nextWakeMs() {
        return scheduled.isEmpty() || roomToWake() == 0 ? Long.MAX_VALUE : dueAtMs(scheduled.first());
    }

    /**
     * True if the process has used three quarters of its room for events. All pending events then count for {@code
     * max_pending}, so that other groups have room.
     */
    boolean isServerCrowded() {
        return ports.kept() > GroupLimits.PROCESS_KEPT_MAX / 4 * 3;
    }

    /** True if a group with keys was moved back, and has pending events above its position. */
    boolean hasPendingAbove() {
        return above > 0;
    }

    boolean keeps(Position id) {
        return pending.containsKey(id) || dead.containsKey(id);
    }

    /** True if the event has reached {@code max_deliveries}, and may not be delivered again. */
    boolean isUsedUp(Kept kept) {
        return settings.deliveriesMax() != Units.NONE && kept.mark.deliveries() >= settings.deliveriesMax();
    }

    /**
     * True if the event has failed so often that its next delivery has no other event. So one bad event doesn't make
     * dead letters of its whole batch.
     */
    boolean goesAlone(Kept kept) {
        return kept.mark.nextDelivery() >= Math.max(2, Math.min(ALONE_FROM, settings.deliveriesMax()));
    }

    void apply(Change change) {
        if (change instanceof Change.Hold hold) {
            keep(hold);
        } else if (change instanceof Change.Forget forget) {
            forget.ids().forEach(this::remove);
        } else if (change instanceof Change.Place place) {
            place(place);
        } else if (change instanceof Change.Know know) {
            known = know.gaps();
        } else if (change instanceof Change.Count count) {
            tally = count.tally();
        } else if (change instanceof Change.Define define) {
            settings = define.settings();
            if (keys == null && settings.orderKey() != null) {
                keys = new KeyQueues(due);
            }
        } else if (change instanceof Change.Join join) {
            holder(join.consumer()).seenMs = ports.nowMs();
        } else if (change instanceof Change.Leave leave) {
            Holder holder = consumers.get(leave.consumer());
            if (holder != null && holder.pending == 0) {
                consumers.remove(leave.consumer());
                consumerBytes -= GroupLimits.consumerBytes(leave.consumer());
            }
        }
    }

    private void place(Change.Place place) {
        Position from = place.from();
        if (from != null && !from.equals(position)) {
            Position safe = Position.min(from, position);
            doubted = doubted == null ? safe : Position.min(doubted, safe);
        }
        if (keys != null) {
            Position to = place.position();
            int step = to.isAfter(position) ? -1 : 1;
            pending.subMap(Position.min(position, to), false, Position.max(position, to), true)
                    .values()
                    .forEach(kept -> countAbove(kept, step));
        }
        position = place.position();
        if (!known.isEmpty()) {
            known = known.stream().filter(gap -> gap.to().isAfter(position)).toList();
        }
        ordinal = place.ordinal();
        reset = place.reset();
    }

    private void countAbove(Kept kept, int step) {
        above += step;
        scheduledAbove += kept.isScheduled() ? step : 0;
    }

    private Holder holder(String consumer) {
        Holder holder = consumers.get(consumer);
        if (holder == null) {
            holder = new Holder(ports.nowMs());
            consumers.put(consumer, holder);
            consumerBytes += GroupLimits.consumerBytes(consumer);
        }
        return holder;
    }

    private void keep(Change.Hold hold) {
        Mark mark = hold.mark();
        long leftMs = mark.state() == State.DELAYED
                ? Math.min(mark.dueMs() - ports.clock().wallMs(), GroupLimits.DELAY_MS_MAX)
                : 0;
        long atMs = ports.nowMs() + Math.max(0, leftMs);
        // With due_at, a record may have the due times in its field for keys.
        List<Long> times = settings.dueAt() != null && hold.times().isEmpty() ? hold.keys() : hold.times();
        for (int i = 0; i < hold.ids().size(); i++) {
            Position id = hold.ids().get(i);
            long dueMs = times.isEmpty() ? 0 : times.get(i);
            Kept kept = new Kept(
                    id, hold.keys().isEmpty() ? KeyPath.NONE : hold.keys().get(i), dueMs, mark);
            failureBytes += failureBytes(kept);
            kept.atMs = atMs;
            if (mark.state() == State.DEAD) {
                remove(id);
                dead.put(id, kept);
            } else {
                failureBytes -= failureBytes(dead.remove(id));
                unlink(pending.put(id, kept));
                link(kept);
            }
        }
    }

    private void remove(Position id) {
        unlink(pending.remove(id));
        failureBytes -= failureBytes(dead.remove(id));
    }

    private static long failureBytes(@Nullable Kept kept) {
        return kept == null || kept.mark.failure().isEmpty()
                ? 0
                : 40 + 2L * kept.mark.failure().length();
    }

    private void link(Kept kept) {
        if (!kept.isWaiting()) {
            Holder holder = holder(kept.mark.consumer());
            holder.pending++;
            holder.held += kept.mark.state() == State.HELD ? 1 : 0;
            holder.noteTicket(kept.mark.ticket());
        }
        Set<Kept> queue = queue(kept);
        if (queue != null) {
            queue.add(kept);
        }
        firstScheduled = kept.isScheduled() ? null : firstScheduled;
        if (keys != null) {
            keys.add(kept);
            countAbove(kept, kept.id.isAfter(position) ? 1 : 0);
        }
    }

    private void unlink(@Nullable Kept kept) {
        if (kept == null) {
            return;
        }
        failureBytes -= failureBytes(kept);
        if (!kept.isWaiting()) {
            Holder holder = holder(kept.mark.consumer());
            holder.pending--;
            holder.held -= kept.mark.state() == State.HELD ? 1 : 0;
            holder.holdsAlone &= holder.held > 0;
        }
        Set<Kept> queue = queue(kept);
        if (queue != null) {
            queue.remove(kept);
        }
        firstScheduled = kept.isScheduled() ? null : firstScheduled;
        if (keys != null) {
            keys.remove(kept);
            countAbove(kept, kept.id.isAfter(position) ? -1 : 0);
        }
    }

    /** Returns the set for the event's state; null if {@link #keys} decides when the event is due. */
    private @Nullable Set<Kept> queue(Kept kept) {
        return switch (kept.mark.state()) {
            case HELD -> held;
            case DELAYED -> delayed;
            case SCHEDULED -> scheduled;
            default -> keys == null ? due : null;
        };
    }

    // ---- changes that aren't stored

    /** Restarts {@code ack_wait} for a held event. */
    void extend(Kept kept) {
        held.remove(kept);
        kept.atMs = ports.nowMs();
        held.add(kept);
    }

    /** Makes delayed events due once their delay is over. */
    void endDelays() {
        long nowMs = ports.nowMs();
        while (!delayed.isEmpty() && delayed.first().atMs <= nowMs) {
            Kept kept = delayed.first();
            delayed.remove(kept);
            kept.mark = kept.mark.due();
            if (keys == null) {
                due.add(kept);
            } else {
                keys.delayEnded(kept);
            }
        }
    }

    // ---- views

    /** The time at which an event is due, monotonic milliseconds; {@link Long#MAX_VALUE} for never. */
    long dueAtMs(Kept kept) {
        return switch (kept.mark.state()) {
            case HELD -> settings.ackWaitMs() == Units.NONE ? Long.MAX_VALUE : kept.atMs + settings.ackWaitMs();
            case DELAYED, DUE -> kept.atMs;
            case SCHEDULED -> ports.nowMs() + kept.dueMs - ports.clock().wallMs();
            case DEAD, WAITING -> Long.MAX_VALUE;
        };
    }

    /** The next time at which an event becomes due; {@link Long#MAX_VALUE} for never. */
    long nextDueMs() {
        return Math.min(
                held.isEmpty() ? Long.MAX_VALUE : dueAtMs(held.iterator().next()),
                delayed.isEmpty() ? Long.MAX_VALUE : dueAtMs(delayed.first()));
    }

    /** True if the group has passed the finish of its stream, and nothing is pending. */
    boolean hasFinished(Source source) {
        Position finish = source.finish();
        return finish != null && pending.isEmpty() && !position.isBefore(finish);
    }

    /** Number of events that may be added to the pending and dead ones. */
    int roomToKeep() {
        long left = GroupLimits.PROCESS_KEPT_MAX - ports.kept();
        long share = Math.max(
                left - GroupLimits.PROCESS_KEPT_RESERVE, Math.min(left, GroupLimits.KEPT_IN_RESERVE - keptCount()));
        return (int) Math.max(0, Math.min(GroupLimits.KEPT_MAX - keptCount(), share));
    }

    /** Returns the gap of a lost pending event that stops the group; null if there is none. */
    @Nullable
    Gap stoppingLoss() {
        return gone != null && settings.stopsAtGap() && pending.containsKey(gone.to()) ? gone : null;
    }

    /** Adds the changes that rebuild this state, for a snapshot. */
    void describe(RecordPacker to) {
        to.add(name, new Change.Define(settings));
        to.add(name, new Change.Place(null, position, ordinal, reset));
        if (!known.isEmpty()) {
            to.add(name, new Change.Know(known));
        }
        to.add(name, new Change.Count(tally));
        consumers.keySet().forEach(consumer -> to.add(name, new Change.Join(consumer)));
        Stream.concat(pending.values().stream(), dead.values().stream())
                .forEach(kept -> to.add(name, hold(kept, kept.mark)));
    }
}
