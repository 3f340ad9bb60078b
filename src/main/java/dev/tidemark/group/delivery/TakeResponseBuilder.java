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

/**
 * Delivers events to one take: records the deliveries in the group, and builds the response.
 *
 * <p>A take gets two kinds of events, in this order. <i>Due</i> events are pending already, for example because their
 * consumer timed out ({@link #deliverDue}). <i>New</i> events lie after the group's position ({@link #deliverNew}).
 * Both methods change the group at once. The caller sends the response after these changes are stored.
 */
final class TakeResponseBuilder {

    private final Group group;
    private final PendingActions actions;
    private final Take take;
    private final long wallMs;
    private final List<Slice> events = new ArrayList<>();

    /** The delivery count of each event in {@link #events}, in the same order; 1 for a first delivery. */
    private final List<Integer> deliveries = new ArrayList<>();

    private final List<Gap> gaps = new ArrayList<>();

    /** The bytes of JSON that the take still allows. The last event may take this below 0. */
    private long bytesLeft;

    TakeResponseBuilder(Group group, PendingActions actions, Take take, long wallMs) {
        this.group = group;
        this.actions = actions;
        this.take = take;
        this.wallMs = wallMs;
        bytesLeft = take.bytesMax();
    }

    /**
     * Delivers the offer's due events in order, until the take is full or an event's payload wasn't read.
     *
     * @param offer the due events that the group's state allows this take to get
     * @param fetched returns an event's payload by its id; null if it wasn't read
     * @return true if all were delivered, and the take has room for more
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
                // The consumer sends no acknowledgements, so the event is done with its delivery. Remove it from the
                // pending events, and count it as acknowledged.
                actions.change(new Change.Forget(List.of(tracked.id)));
                actions.count(0, /* acknowledged= */ 1, 0, 0);
            } else {
                // The consumer holds the event now. The ticket identifies this take, so that the delivery can be undone
                // if the response never reaches the client.
                actions.mark(tracked, tracked.state.heldBy(take.consumer(), count, wallMs, take.ticket()));
                // An event that has failed repeatedly is delivered without others. Record that, because an ordered or
                // prefetching consumer gets nothing more while it holds such an event.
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

    /** True if the take has reached one of its limits. The limit of bytes never refuses the first event. */
    private boolean isFull() {
        return deliveries.size() >= take.max() || (bytesLeft <= 0 && !events.isEmpty());
    }

    /**
     * Delivers up to {@code room} new events, with the gaps before them, and advances the group's position. The
     * position also moves past events that the group's filter rejects, even if {@code room} is 0.
     */
    void deliverNew(ReadAhead readAhead, int room) {
        int eventsMax = Math.min(room, take.max() - deliveries.size());
        ReadAhead.Passed passed = take.gapsAlone()
                ? readAhead.takeOneKind(eventsMax, bytesLeft, group.settings.stopsAtGap(), !events.isEmpty())
                : readAhead.take(eventsMax, bytesLeft, group.settings.stopsAtGap());

        List<Position> ids = new ArrayList<>();
        for (Slice slice : passed.events) {
            for (int i = slice.from(); i < slice.to(); i++) {
                ids.add(slice.chunk().position(i));
                deliveries.add(1);
            }
        }
        events.addAll(passed.events);
        gaps.addAll(passed.gaps);
        // Store the new position, and make the events held by this consumer, with a delivery count of 1. The empty list
        // stands for keys, which these events don't have. With NO_ACK they count as acknowledged instead.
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
     * Builds the response.
     *
     * @param more true if a take without events should say that another take may get some at once, as when a search
     *     was cut short. It is ignored if there are events, or if the group is done with a finished stream
     */
    Taken build(GroupStream source, boolean more) {
        boolean finished = group.hasFinished(source);
        return new Taken(
                source.id().generation(), events, deliveries, gaps, more && events.isEmpty() && !finished, finished);
    }
}
