package dev.tidemark.group.delivery;

import dev.tidemark.event.id.Position;
import dev.tidemark.group.State;
import dev.tidemark.group.journal.Mark;

/** An event that is pending or dead. Compared by identity. */
final class Kept {

    final Position id;

    /** The key with {@code order_key}, and the {@link DueTime} with {@code due_at}. */
    final long key;

    Mark mark;

    /** Monotonic milliseconds: the start of {@code ack_wait} while the event is held, and the end of its delay while it is delayed. */
    long atMs;

    Kept(Position id, long key, Mark mark) {
        this.key = key;
        this.id = id;
        this.mark = mark;
    }

    /** True if the event waits for its key or its time, and so has no consumer. */
    boolean isWaiting() {
        return mark.state() == State.WAITING || mark.state() == State.SCHEDULED;
    }

    boolean isHeldBy(String consumer) {
        return mark.state() == State.HELD && mark.consumer().equals(consumer);
    }
}
