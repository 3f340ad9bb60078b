package dev.tidemark.group.delivery;

import dev.tidemark.event.chunk.Chunk;
import dev.tidemark.event.chunk.Slice;
import dev.tidemark.event.filter.KeyPath;
import dev.tidemark.event.id.Gap;
import dev.tidemark.event.id.Position;
import dev.tidemark.group.State;
import dev.tidemark.group.Take;
import dev.tidemark.group.journal.Change;
import dev.tidemark.group.journal.DeliveryState;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;

/**
 * The {@link Search} of a group with {@code order_key}. It advances the position until a take has enough events whose
 * keys are free, which means that no earlier event of the key is pending. Every passed event begins as waiting, and
 * {@link KeyQueues} makes it due once it is the first of its key. So takes deliver only due events. One event loop.
 */
final class KeySearch implements Search {
    private final Group group;
    private final PendingActions actions;
    private final KeyQueues queues;
    private final KeyPath path;
    private final WaitingEventCache eventCache;

    KeySearch(Group group, PendingActions actions, WaitingEventCache eventCache) {
        this.group = group;
        this.actions = actions;
        this.eventCache = eventCache;
        queues = Objects.requireNonNull(group.keys);
        path = KeyPath.parse(Objects.requireNonNull(group.settings.orderKey()));
    }

    @Override
    public boolean advance(ReadAhead readAhead, Take take, List<Gap> gaps) {
        Offer offer = Offer.of(group, take);
        Step step = new Step(offer, take);
        // The state allows no further event, or the due events already fill the take.
        if (offer.room() == 0 || step.isFull()) {
            return false;
        }
        if (readAhead.hasNews()) {
            // Stop before a gap if the group must stop there, or if the take only asks for news (max 0).
            ReadAhead.Passed passed = readAhead.takeWhile(step, group.settings.stopsAtGap() || take.max() == 0);
            actions.pass(
                    passed, new Change.SetState(DeliveryState.WAITING, step.ids, step.keys), /* acknowledges= */ false);
            gaps.addAll(passed.gaps);
        }
        return !readAhead.hasNews() && !step.isFull();
    }

    /** Selects and collects the events that one call passes. */
    private final class Step implements ReadAhead.Gate {
        final List<Position> ids = new ArrayList<>();
        final List<Long> keys = new ArrayList<>();

        /** The keys of the events that this step has passed. Only the first event of each can be delivered. */
        private final Set<Long> seen = new HashSet<>();

        /** This and the next two fields start with the room that the group's limits leave, and count down. */
        private int roomToPass = group.roomToPass();

        private int roomToTrack = group.roomToTrack();
        private int roomForKeys = group.roomForKeys();

        /** Number of deliverable events that the take still lacks. The next field is the same in bytes of JSON. */
        private int eventsWanted;

        private long bytesWanted;

        Step(Offer offer, Take take) {
            eventsWanted = Math.max(1, take.max()) - offer.due().size();
            bytesWanted = Math.max(1, take.bytesMax());
            for (TrackedEvent tracked : offer.due()) {
                Slice copy = eventCache.find(tracked.id);
                bytesWanted -= copy == null ? 0 : copy.jsonBytes();
            }
        }

        boolean isFull() {
            return eventsWanted <= 0 || bytesWanted <= 0;
        }

        @Override
        public boolean admits(Chunk chunk, int index) {
            Position id = chunk.position(index);
            if (isFull() || roomForKeys <= 0 || !makesRoomFor(id)) {
                return false;
            }
            long key = path.key(chunk, index);
            // The event can be delivered now only if it is the first of its key, in this step and among the pending
            // events. Otherwise it is passed all the same, and waits.
            if (seen.add(key) && queues.allows(key, id)) {
                eventsWanted--;
                roomForKeys--;
                bytesWanted -= chunk.jsonLength(index);
            }
            // These two fields feed the warning about a mistyped path.
            group.keyless += key == KeyPath.NONE ? 1 : 0;
            group.hasSeenKey |= key != KeyPath.NONE;
            ids.add(id);
            keys.add(key);
            eventCache.add(id, new Slice(chunk, index, index + 1));
            return true;
        }

        /** Counts an event against the group's limits. Returns false if the event may not be passed now. */
        private boolean makesRoomFor(Position id) {
            // After a move back, the event may be pending already. It then needs no new room, and no limit refuses it.
            TrackedEvent again = group.hasPendingAbove() ? group.pending.get(id) : null;
            roomToPass--;

            if (again != null) {
                // But wait at an event that a consumer still holds. If it were passed now, that consumer's
                // acknowledgement would remove it, and so cancel the repeated delivery that the move asked for.
                return again.state.state() != State.HELD;
            }
            roomToTrack -= group.dead.containsKey(id) ? 0 : 1;
            return roomToPass >= 0 && roomToTrack >= 0;
        }
    }
}
