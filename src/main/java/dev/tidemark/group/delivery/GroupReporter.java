package dev.tidemark.group.delivery;

import dev.tidemark.event.id.Position;
import dev.tidemark.group.GroupInfo;
import dev.tidemark.group.GroupStream;
import dev.tidemark.group.PendingPage;
import dev.tidemark.group.PendingQuery;
import dev.tidemark.group.Release;
import dev.tidemark.group.State;
import dev.tidemark.group.journal.DeliveryState;
import dev.tidemark.group.journal.KnownGap;
import dev.tidemark.read.Reads;
import io.vertx.core.Future;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Reports the state of one group: its status, its pending events, and its warnings for the health check. One event
 * loop.
 *
 * <p>Most of the status comes from memory. The backlog needs a read of the group's next event ({@link #ahead}). With
 * {@code due_at}, its age needs further events ({@link Ages}). If the queue of an order key blocks the group, the text
 * of that key is read too ({@link KeyTexts}), because the group stores only its hash.
 *
 * <p>A <i>quiet</i> call comes from metrics, an overview of many streams, or {@link #watch}. It doesn't wake an idle
 * stream.
 */
final class GroupReporter {

    /** Shortest time between two checks of {@link #watch}. */
    private static final long WATCH_MS = 1_000;

    /** Longest wait for the text of an order key, in a quiet call. */
    private static final long QUIET_KEY_MS = 250;

    /** Most scheduled or delayed events that one take makes due, because they are gone. */
    private static final int BROUGHT_FORWARD_MAX = 1_000;

    private final JournaledGroups journaled;
    private final Group group;
    private final PendingActions actions;
    private final Ages ages;
    private long nextWatchMs = Long.MIN_VALUE;

    /** The last result of {@link #pendingGoneThrough}, until a take has used it. */
    private Position goneThrough = Position.ZERO;

    /** True while the health check has the warning from {@link #updateHealth}. */
    private boolean warns;

    GroupReporter(JournaledGroups journaled, Group group, PendingActions actions) {
        this.actions = actions;
        this.journaled = journaled;
        this.group = group;
        ages = new Ages(journaled, group);
    }

    /**
     * Builds the group's status.
     *
     * @param skippedThrough the group's position, or a later one if the group is known to skip all events in between
     * @param withConsumers true for a single group's full status; false for an entry in a list of groups
     */
    Future<GroupInfo> info(Position skippedThrough, boolean withConsumers) {
        return ahead(skippedThrough, /* quiet= */ false)
                .compose(ahead -> info(ahead, withConsumers, /* quiet= */ false))
                .compose(journaled::afterStored);
    }

    /**
     * The first event after a group's position.
     *
     * @param after the position from which the event was searched
     * @param next null if the stream can't be read
     * @param idleOrdinal the ordinal of an idle stream's newest event; -1 if the stream is awake or it is unknown
     */
    record Ahead(Position after, Pages.@Nullable First next, long idleOrdinal) {}

    /** Reads the first event after a position. With {@code quiet}, an idle stream stays idle. Never fails. */
    Future<Ahead> ahead(Position skippedThrough, boolean quiet) {
        GroupStream source = journaled.source;
        return (quiet
                        ? source.readWithoutWaking(skippedThrough)
                        : source.above(skippedThrough).map(scan -> new Reads.Glance(scan, -1)))
                .compose(glance -> Pages.first(source, Future.succeededFuture(glance.scan()))
                        .map(next -> new Ahead(skippedThrough, next, glance.lastOrdinal())))
                .otherwise(new Ahead(skippedThrough, null, -1));
    }

    /** The next event that a take could get; null if there is none. */
    private @Nullable Position nextId(Ahead ahead) {
        return ahead.next == null || Objects.equals(ahead.next.id(), journaled.source.finish())
                ? null
                : ahead.next.id();
    }

    /** The events that are gone before the next one, and that no take has counted yet. */
    private long missed(Ahead ahead) {
        // A take may have passed the gap during the read.
        if (ahead.next == null || group.position.isAfter(ahead.after) || !journaled.has(group)) {
            return 0;
        }
        long ordinal = ahead.after.equals(group.position) ? group.ordinal : -1;
        return MissedEvents.before(ahead.next, ordinal, ahead.idleOrdinal, group, journaled.source);
    }

    /**
     * Finds the position up to which the pending events that no consumer holds are gone, as after retention. A held
     * event isn't missed yet, because its consumer has the payload. Never fails.
     */
    private Future<Position> pendingGoneThrough(boolean quiet) {
        TrackedEvent first = group.pending.size() > group.held.size() && journaled.source.mayLackEvents()
                ? unheldThrough(Position.MAX).findFirst().orElse(null)
                : null;
        if (first == null) {
            return Future.succeededFuture(Position.ZERO);
        }
        return ahead(journaled.source.id().generation().lastBelow(first.id), quiet)
                .map(found -> {
                    Pages.First next = found.next;
                    Position id = next == null ? null : next.id();
                    return next == null ? Position.ZERO : id == null ? next.reached() : id.previous();
                });
    }

    private Stream<TrackedEvent> unheldThrough(Position through) {
        return group.pending.headMap(through, true).values().stream()
                .filter(tracked -> tracked.state.state() != State.HELD);
    }

    /** Makes the events due that a status has found gone, so that a take reports them and ends the warning. */
    void bringForwardGone() {
        if (goneThrough.equals(Position.ZERO)) {
            return;
        }
        long wallMs = journaled.ports.clock().wallMs();
        List<TrackedEvent> gone = unheldThrough(goneThrough)
                .filter(tracked ->
                        tracked.state.state() == State.DELAYED || (tracked.isScheduled() && tracked.dueMs > wallMs))
                .limit(BROUGHT_FORWARD_MAX)
                .toList();
        gone.forEach(actions::retry);
        actions.makeScheduledDue();
        goneThrough = gone.size() < BROUGHT_FORWARD_MAX ? Position.ZERO : goneThrough;
    }

    /** Updates the group's warning in the health check, while takes come but no client asks for the status. */
    void watch(Position skippedThrough) {
        if ((warns || BlockageWarnings.isPossible(group)) && journaled.ports.nowMs() >= nextWatchMs) {
            // Start no other check until this one has ended.
            nextWatchMs = Long.MAX_VALUE;
            ahead(skippedThrough, /* quiet= */ true).onSuccess(ahead -> {
                nextWatchMs = journaled.ports.nowMs() + WATCH_MS;
                updateHealth(nextId(ahead));
            });
        }
    }

    /**
     * Sets or clears the group's warning in the health check. The warning says that events which wait for a time or a
     * key fill a limit, or that retention may remove events before they are due. It quotes no order key, because it
     * goes to the health check and the log.
     *
     * @param next the group's next event; null if there is none
     */
    private void updateHealth(@Nullable Position next) {
        if (journaled.has(group)) {
            // Leave out the warning about limits if there is no next event to hold back, or if the group is paused.
            // Likewise if the group has no room for tracked events, because Takes warns of that.
            warn(BlockageWarnings.join(
                    next == null || group.roomToTrack() == 0 || group.settings.paused()
                            ? ""
                            : BlockageWarnings.of(journaled, group, /* hasMore= */ true, Map.of()),
                    EarlyRemoval.of(journaled, group, next)));
        }
    }

    /** @param text empty to end the warning */
    void warn(String text) {
        if (!text.isEmpty()) {
            journaled.ports.warnings().renew(subject(), text);
        } else if (warns) {
            journaled.ports.warnings().clear(subject());
        }
        warns = !text.isEmpty();
    }

    private String subject() {
        return "the waiting jobs of " + journaled.id(group);
    }

    /** Reads the due times and keys that the status needs, and then builds the status. */
    Future<GroupInfo> info(Ahead ahead, boolean withConsumers, boolean quiet) {
        Position next = nextId(ahead);
        KeyQueues.Backlog queue = BlockageWarnings.blockingQueue(group);
        updateHealth(next);
        return (next == null ? Future.succeededFuture(0L) : ages.firstDueMs(next))
                .compose(dueMs -> KeyTexts.of(
                                journaled,
                                group,
                                queue == null ? List.of() : List.of(queue.first()),
                                quiet ? QUIET_KEY_MS : KeyTexts.WAIT_MS)
                        .compose(keys -> pendingGoneThrough(quiet).map(gone -> {
                            long missed = missed(ahead) + unheldThrough(gone).count();
                            if (missed > 0 && journaled.has(group)) {
                                actions.warnOfLoss();
                                goneThrough = gone;
                            }
                            return describe(ahead, missed, withConsumers, dueMs, keys);
                        })));
    }

    /**
     * Builds the status from the results of the reads.
     *
     * @param missed the events that are gone, and that no take has counted yet
     * @param firstDueMs the earliest time at which an event after the position may be due, Unix milliseconds
     * @param keys the texts of order keys, by event id
     */
    private GroupInfo describe(
            Ahead ahead, long missed, boolean withConsumers, long firstDueMs, Map<Position, String> keys) {
        Pages.First next = ahead.next;
        // The ordinal of the stream's newest event. The first value is known only for an idle stream, and the second
        // only for an awake one. An unknown value is -1.
        long lastOrdinal = Math.max(ahead.idleOrdinal, journaled.source.lastOrdinal());
        Position finish = journaled.source.finish();
        Position id = nextId(ahead);
        Long behind = null;
        Long behindMs = null;
        if (next != null && lastOrdinal >= 0) {
            // Count from the next event through the newest: with the ordinals 8 and 10, that is 3. The stream's finish
            // is never delivered, so a finished stream has one less.
            behind = id == null ? 0 : Math.max(1, lastOrdinal - next.ordinal() + (finish == null ? 1 : 0));
        }
        if (next != null && (id == null || id.hasTime())) {
            behindMs = id == null ? 0 : ages.behindMs(id, firstDueMs);
        }
        return new GroupInfo(
                journaled.id(group),
                journaled.source.id().generation(),
                group.settings,
                group.position,
                group.pending.size(),
                group.dead.size(),
                group.pending.isEmpty() ? Position.ZERO : group.pending.firstKey(),
                group.pending.isEmpty() ? Position.ZERO : group.pending.lastKey(),
                group.tally.plus(missed, 0, 0, missed),
                behind,
                behindMs,
                behind == null ? null : lastOrdinal - behind,
                group.consumers.size() - (group.consumers.containsKey(Release.NOBODY) ? 1 : 0),
                withConsumers ? consumers() : List.of(),
                trouble(ahead, missed, keys),
                ages.oldestPendingMs(),
                waiting(withConsumers),
                scheduled(withConsumers));
    }

    /**
     * Summarizes the scheduled events; null if the group has none, and has no {@code due_at}.
     *
     * @param withOthers true to also find the lowest and highest pending id that is neither scheduled nor waiting
     */
    private GroupInfo.@Nullable Scheduled scheduled(boolean withOthers) {
        if (group.settings.dueAt() == null && group.scheduled.isEmpty()) {
            return null;
        }
        // Finding the first and the last delivered event may walk over all pending ones, so a list of groups skips it.
        NavigableMap<Position, TrackedEvent> pending = withOthers ? group.pending : new TreeMap<>();
        return new GroupInfo.Scheduled(
                group.scheduled.size(),
                group.scheduled.isEmpty()
                        ? null
                        : Math.max(
                                0,
                                group.scheduled.first().dueMs
                                        - journaled.ports.clock().wallMs()),
                firstDelivered(pending),
                firstDelivered(pending.descendingMap()));
    }

    /** Like {@link #scheduled}, for the events that wait for their key; null without {@code order_key}. */
    private GroupInfo.@Nullable Waiting waiting(boolean withOthers) {
        KeyQueues keys = group.keys;
        if (keys == null) {
            return null;
        }
        NavigableMap<Position, TrackedEvent> pending = withOthers ? group.pending : new TreeMap<>();
        // Waiting events above the position exist only after a move back.
        long above = group.pending.tailMap(group.position, false).values().stream()
                .filter(tracked -> tracked.state.state() == State.WAITING)
                .count();
        return new GroupInfo.Waiting(
                keys.waiting(),
                keys.waiting() - above,
                firstDelivered(pending),
                firstDelivered(pending.descendingMap()));
    }

    /** The id of the first event that is neither scheduled nor waiting; zero if there is none. */
    private static Position firstDelivered(Map<Position, TrackedEvent> events) {
        return events.values().stream()
                .filter(tracked -> !tracked.isWaiting())
                .map(tracked -> tracked.id)
                .findFirst()
                .orElse(Position.ZERO);
    }

    /** Explains why takes deliver nothing new, or what else needs an operator; empty if nothing is wrong. */
    private String trouble(Ahead ahead, long missed, Map<Position, String> keys) {
        Pages.First next = ahead.next;
        Position id = nextId(ahead);
        String loss = missed == 0
                ? ""
                : (missed == 1 ? "events" : missed + " events")
                        + " were gone before the group was done with them; the next take reports the gap";
        if (group.settings.paused()) {
            return BlockageWarnings.join(
                    "the group is paused; set paused=false to go on", loss, EarlyRemoval.of(journaled, group, id));
        }
        if (next == null) {
            return "the stream can't be read now";
        }
        // The next take would meet a gap: the adopted key was recreated, a pending event is lost, or the stream has a
        // gap before its next event that wasn't reported yet.
        boolean atGap = group.reset
                || group.stoppingLoss() != null
                || next.gapsMet().stream().anyMatch(gap -> !group.knownGaps.contains(KnownGap.of(gap)));
        return atGap && group.settings.stopsAtGap()
                ? "events are missing, and on_gap is stop; move the group to go on"
                : BlockageWarnings.join(
                        loss,
                        BlockageWarnings.wrongPath(group),
                        BlockageWarnings.of(journaled, group, id != null, keys),
                        BlockageWarnings.postponedTurn(journaled, group, id != null),
                        BlockageWarnings.wrongTime(journaled, group),
                        group.suspiciousTimes.warning(journaled, group),
                        EarlyRemoval.of(journaled, group, id));
    }

    private List<GroupInfo.Consumer> consumers() {
        long nowMs = journaled.ports.nowMs();
        return group.consumers.entrySet().stream()
                .filter(known -> !known.getKey().equals(Release.NOBODY))
                .map(known -> new GroupInfo.Consumer(
                        known.getKey(), known.getValue().pending, nowMs - known.getValue().seenMs))
                .sorted(Comparator.comparing(GroupInfo.Consumer::name))
                .toList();
    }

    PendingPage pending(PendingQuery query) {
        long wallMs = journaled.ports.clock().wallMs();
        List<PendingPage.Event> events = (query.dead() ? group.dead : group.pending)
                .tailMap(query.from(), true).values().stream()
                        .takeWhile(tracked -> !tracked.id.isAfter(query.through()))
                        .filter(tracked -> query.consumer() == null
                                || tracked.state.consumer().equals(query.consumer()))
                        .filter(tracked -> query.withWaiting() || !tracked.isWaiting())
                        .filter(tracked -> tracked.state.isIdle(query.idleMsMin(), wallMs))
                        .limit(query.limit() + 1L)
                        .map(tracked -> event(tracked, wallMs))
                        .toList();
        return new PendingPage(
                journaled.source.id().generation(),
                events.subList(0, Math.min(events.size(), query.limit())),
                events.size() > query.limit());
    }

    private PendingPage.Event event(TrackedEvent tracked, long wallMs) {
        DeliveryState state = tracked.state;
        long dueAtMs = group.dueAtMs(tracked);
        // The first computed value is the idle time, the time since the last delivery. It is 0 for a waiting or
        // scheduled event, and for one that was scheduled and has had no delivery since. The second is the time until
        // the event is due, or -1 for never.
        return new PendingPage.Event(
                tracked.id,
                state.state(),
                state.consumer(),
                state.deliveries(),
                state.givenMs(),
                tracked.isWaiting() || (tracked.dueMs != 0 && state.givenMs() == 0)
                        ? 0
                        : Math.max(0, wallMs - state.givenMs()),
                dueAtMs == Long.MAX_VALUE
                        ? -1
                        : Math.max(
                                0, tracked.isScheduled() ? tracked.dueMs - wallMs : dueAtMs - journaled.ports.nowMs()),
                state.reason(),
                state.failure(),
                null);
    }
}
