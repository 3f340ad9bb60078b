package dev.tidemark.group.delivery;

import dev.tidemark.event.chunk.Chunk;
import dev.tidemark.event.chunk.Slice;
import dev.tidemark.event.filter.KeyPath;
import dev.tidemark.event.id.Gap;
import dev.tidemark.event.id.Position;
import dev.tidemark.group.Take;
import dev.tidemark.group.journal.Change;
import dev.tidemark.group.journal.DeliveryState;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;

/**
 * The {@link Search} of a group with {@code due_at}. Every passed event begins as scheduled, so one {@link
 * Change.SetState} covers them all, in the same journal record as the new position. {@link
 * PendingActions#makeScheduledDue} then makes events due or dead. One event loop.
 */
final class DueSearch implements Search {
    private final JournaledGroups journaled;
    private final Group group;
    private final PendingActions actions;
    private final WaitingEventCache eventCache;
    private final KeyPath path;

    DueSearch(JournaledGroups journaled, Group group, PendingActions actions, WaitingEventCache eventCache) {
        this.journaled = journaled;
        this.group = group;
        this.actions = actions;
        this.eventCache = eventCache;
        path = KeyPath.parse(Objects.requireNonNull(group.settings.dueAt()));
    }

    @Override
    public boolean advance(ReadAhead readAhead, Take take, List<Gap> gaps) {
        // Scheduled events whose time has come may be enough already, so make them due first.
        actions.makeScheduledDue();
        Step step = new Step(Offer.of(group, take), take);
        if (step.wantsMore() && readAhead.hasNews()) {
            // Stop before a gap if the group must stop there, or if the take only asks for news (max 0).
            ReadAhead.Passed passed = readAhead.takeWhile(step, group.settings.stopsAtGap() || take.max() == 0);
            // Move the position, and make the passed events scheduled. false: they aren't acknowledged.
            actions.pass(passed, new Change.SetState(DeliveryState.SCHEDULED, step.ids, List.of(), step.times), false);
            actions.makeScheduledDue();
            gaps.addAll(passed.gaps);
        }
        return step.wantsMore() && !readAhead.hasNews();
    }

    /** Selects and collects the events that one call passes. */
    private final class Step implements ReadAhead.Gate {
        final List<Position> ids = new ArrayList<>();
        final List<Long> times = new ArrayList<>();
        private final DueClock clock = DueClock.of(journaled.ports.clock());

        /** Number of events that the group's limits still allow to be scheduled. */
        private int room = group.roomToSchedule();

        /** Number of due events that the take still lacks. {@link #bytesWanted} is the same in bytes of JSON. */
        private int dueWanted;

        private long bytesWanted;

        Step(Offer offer, Take take) {
            dueWanted =
                    Math.min(offer.room(), Math.max(1, take.max()) - offer.due().size());
            bytesWanted = Math.max(1, take.bytesMax())
                    - offer.due().stream()
                            .map(tracked -> eventCache.find(tracked.id))
                            .filter(Objects::nonNull)
                            .mapToLong(Slice::jsonBytes)
                            .sum();
        }

        boolean wantsMore() {
            return room > 0 && dueWanted > 0 && bytesWanted > 0;
        }

        @Override
        public boolean admits(Chunk chunk, int index) {
            if (!wantsMore()) {
                return false;
            }
            Position id = chunk.position(index);
            String value = DueTime.written(path, chunk, index);
            // These two fields feed the warning about a mistyped path.
            group.keyless += value == null ? 1 : 0;
            group.hasSeenKey |= value != null;
            long dueMs = DueTime.of(value);
            group.suspiciousTimes.check(journaled, id, dueMs);
            // A negative value is an error code, and a value up to now means that the event is due already. Such an
            // event counts as due since its own time at the earliest, so that an old due time doesn't show as a long
            // wait. It serves this take, so keep its payload.
            long nowMs = clock.nowMs(id);
            if (dueMs >= 0 && dueMs <= nowMs) {
                dueMs = Math.max(dueMs, id.hasTime() ? Math.min(id.ms(), nowMs) : nowMs);
                dueWanted--;
                bytesWanted -= chunk.jsonLength(index);
                eventCache.add(id, new Slice(chunk, index, index + 1));
            }
            // After a move back, the event may be tracked already, and then needs no new room.
            room -= group.tracks(id) ? 0 : 1;
            ids.add(id);
            times.add(dueMs);
            return true;
        }
    }
}
