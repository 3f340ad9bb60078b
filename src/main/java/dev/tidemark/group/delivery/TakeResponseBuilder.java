package dev.tidemark.group.delivery;

import dev.tidemark.event.chunk.Slice;
import dev.tidemark.event.id.Gap;
import dev.tidemark.event.id.Position;
import dev.tidemark.group.GroupStream;
import dev.tidemark.group.Take;
import dev.tidemark.group.Taken;
import dev.tidemark.group.journal.Change;
import dev.tidemark.group.journal.DeliveryState;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Delivers events to one take: records the deliveries in the group, and builds the response. */
final class TakeResponseBuilder {

    private final Group group;
    private final PendingActions actions;
    private final Take take;
    private final long wallMs;
    private final List<Slice> events = new ArrayList<>();
    private final List<Integer> deliveries = new ArrayList<>();
    private final List<Gap> gaps = new ArrayList<>();
    private long bytesLeft;

    TakeResponseBuilder(Group group, PendingActions actions, Take take, long wallMs) {
        this.group = group;
        this.actions = actions;
        this.take = take;
        this.wallMs = wallMs;
        bytesLeft = take.bytesMax();
    }

    /**
     * Delivers the due events, as far as they are fetched. Returns true if all were delivered, and the take has room
     * for more.
     */
    boolean deliverDue(Offer offer, Function<Position, @Nullable Slice> fetched) {
        for (TrackedEvent tracked : offer.due()) {
            Slice event = isFull() ? null : fetched.apply(tracked.id);
            if (event == null) {
                return false;
            }
            long count = tracked.state.nextDelivery();
            add(event);
            deliveries.add((int) Math.min(count, Integer.MAX_VALUE));
            bytesLeft -= event.jsonBytes();
            if (take.mode() == Take.Mode.NO_ACK) {
                actions.change(new Change.Forget(List.of(tracked.id)));
                actions.count(0, /* acknowledged= */ 1, 0, 0);
            } else {
                actions.mark(tracked, tracked.state.heldBy(take.consumer(), count, wallMs, take.ticket()));
                actions.touchConsumer(take.consumer()).holdsAlone = offer.alone();
            }
        }
        return !isFull();
    }

    /** Adds an event to the response. Adjacent events share a slice. */
    private void add(Slice event) {
        Slice last = events.isEmpty() ? null : events.get(events.size() - 1);
        if (last != null && last.chunk() == event.chunk() && last.to() == event.from()) {
            events.set(events.size() - 1, new Slice(last.chunk(), last.from(), event.to()));
        } else {
            events.add(event);
        }
    }

    private boolean isFull() {
        return deliveries.size() >= take.max() || (bytesLeft <= 0 && !events.isEmpty());
    }

    /** Delivers up to {@code room} new events, and advances the group's position. */
    void deliverNew(ReadAhead readAhead, int room) {
        ReadAhead.Passed passed =
                readAhead.take(Math.min(room, take.max() - deliveries.size()), bytesLeft, group.settings.stopsAtGap());

        List<Position> ids = new ArrayList<>();
        for (Slice slice : passed.events) {
            for (int i = slice.from(); i < slice.to(); i++) {
                ids.add(slice.chunk().position(i));
                deliveries.add(1);
            }
        }
        events.addAll(passed.events);
        gaps.addAll(passed.gaps);
        actions.pass(
                passed,
                new Change.SetState(DeliveryState.held(take.consumer(), 1, wallMs, take.ticket()), ids, List.of()),
                take.mode() == Take.Mode.NO_ACK);
    }

    /** Adds gaps that were found earlier, such as those of lost pending events, to the start of the response. */
    void prependGaps(List<Gap> gone) {
        gaps.addAll(0, gone);
    }

    /**
     * Builds the response. {@code more} becomes {@link Taken#more}, unless there are events or the group has finished.
     */
    Taken build(GroupStream source, boolean more) {
        boolean finished = group.hasFinished(source);
        return new Taken(
                source.id().generation(), events, deliveries, gaps, more && events.isEmpty() && !finished, finished);
    }
}
