package dev.tidemark.read;

import dev.tidemark.event.chunk.Slice;
import dev.tidemark.event.id.Cursor;
import dev.tidemark.event.id.Gap;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.Problem;
import dev.tidemark.event.id.StreamId;
import java.util.List;

/**
 * A subscriber that discards the events, and only reports that new ones exist. Each woken reader then reads from its
 * own position.
 *
 * @param ended called when the subscription is over
 */
public record Waker(Runnable advanced, Runnable ended) implements Subscriber {

    /** Wakes the readers, because events may have come between their last read and the start of the subscription. */
    @Override
    public void hello(StreamId stream, Cursor cursor, Seam seam) {
        advanced.run();
    }

    @Override
    public void events(List<Slice> events) {
        advanced.run();
    }

    @Override
    public void gap(Gap gap, Position earliest) {
        advanced.run();
    }

    @Override
    public void closed(Problem problem, Cursor cursor) {
        ended.run();
    }

    @Override
    public void caughtUp(Cursor cursor) {}

    @Override
    public void sealed(Position through) {}

    @Override
    public void fellBehind(Cursor cursor) {}

    @Override
    public boolean writable() {
        return true;
    }
}
