package dev.tidemark.group.delivery;

import dev.tidemark.event.id.Position;
import dev.tidemark.group.State;
import dev.tidemark.group.journal.Mark;

/** An event that is pending or dead. Compared by identity. */
final class Kept {

    final Position id;

    /** Counts only in a group with {@code order_key}. */
    final long key;

    Mark mark;

    /** Monotonic milliseconds: the start of {@code ack_wait} while the event is held, and the end of its delay while it is delayed. */
    long atMs;

    Kept(Position id, long key, Mark mark) {
        this.key = key;
        this.id = id;
        this.mark = mark;
    }

    boolean isWaiting() {
        return mark.state() == State.WAITING;
    }

    boolean isHeldBy(String consumer) {
        return mark.state() == State.HELD && mark.consumer().equals(consumer);
    }
}
