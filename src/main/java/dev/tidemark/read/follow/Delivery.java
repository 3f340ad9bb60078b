package dev.tidemark.read.follow;

import dev.tidemark.event.chunk.Slice;
import dev.tidemark.event.id.Gap;
import dev.tidemark.event.id.Position;
import dev.tidemark.read.StreamSubscription;
import dev.tidemark.read.Subscriber;
import dev.tidemark.read.merge.MergeRead;
import dev.tidemark.read.merge.SeamRead;
import dev.tidemark.read.merge.StreamSource;
import dev.tidemark.read.merge.VisibleEvents;
import java.util.List;

/**
 * Delivers events and gaps to a subscriber in order, and tracks the subscriber's position. Owned by a {@link
 * LocalSupply}, on the subscriber's loop. A subscriber may end its subscription within any call, and gets
 * nothing more after that.
 */
final class Delivery {
    private final StreamSource source;
    private final Subscriber subscriber;
    private final StreamSubscription owner;

    /** The position up to which everything is delivered. */
    private Position through = Position.ZERO;

    Delivery(StreamSource source, Subscriber subscriber, StreamSubscription owner) {
        this.source = source;
        this.subscriber = subscriber;
        this.owner = owner;
    }

    /** The position up to which everything is delivered. */
    Position through() {
        return through;
    }

    /** Moves the subscriber's position without delivering anything. */
    void movedTo(Position position) {
        through = position;
    }

    /**
     * Delivers the events and gaps that {@code merge} found, in order. Gaps may lie before, between and after the
     * events.
     */
    void deliver(List<Slice> events, List<Gap> gaps, MergeRead merge) {
        VisibleEvents visible = VisibleEvents.of(source, events, gaps, /* descending= */ false);
        List<Slice> rest = visible.events();
        for (int i = 0; i < visible.gaps().size(); i++) {
            Gap gap = visible.gaps().get(i);
            // First deliver the events before the gap's start, then the gap.
            deliver(Slice.through(rest, gap.from()));
            rest = Slice.after(rest, gap.from());
            if (!owner.isClosed()) {
                // A gap may span events that survived the loss. The subscriber's position may jump to the gap's end
                // only if none of them is still to come, on this page or a later one. Otherwise a client that resumes
                // from its cursor would skip them.
                boolean done = !gap.to().isAfter(merge.cursor())
                        && Slice.through(rest, gap.to()).isEmpty();
                deliver(gap, done);
            }
        }
        deliver(rest);
        if (!owner.isClosed()) {
            through = Position.max(through, merge.cursor());
        }
    }

    private void deliver(List<Slice> events) {
        if (!events.isEmpty() && !owner.isClosed()) {
            through = events.get(events.size() - 1).last();
            subscriber.events(events);
        }
    }

    /** Delivers a gap that contains no undelivered event. */
    void deliver(Gap gap) {
        deliver(gap, /* done= */ true);
    }

    /**
     * Delivers a gap, and ends the subscription if the request asks for that.
     *
     * @param done true if all events up to the gap's end are delivered; surviving events may lie inside a gap
     */
    private void deliver(Gap gap, boolean done) {
        Position earliest = SeamRead.earliest(source);
        through = done ? Position.max(through, gap.to()) : through;
        owner.deliver(gap, earliest);
    }
}
