package dev.tidemark.group.delivery;

import dev.tidemark.event.id.Position;
import dev.tidemark.group.State;
import dev.tidemark.group.journal.Mark;

/** An event that is pending or dead. Compared by identity. */
final class Kept {

    final Position id;
    Mark mark;

    /** Monotonic milliseconds: the start of {@code ack_wait} while the event is held, and the end of its delay while it is delayed. */
    long atMs;

    Kept(Position id, Mark mark) {
        this.id = id;
        this.mark = mark;
    }

    boolean isHeldBy(String consumer) {
        return mark.state() == State.HELD && mark.consumer().equals(consumer);
    }
}
