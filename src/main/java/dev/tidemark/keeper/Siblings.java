package dev.tidemark.keeper;

import dev.tidemark.event.id.Position;
import dev.tidemark.stream.ArchiveCut;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;

/**
 * The knowledge that a member of a spread stream has of the other members: how far their events and their ids have come. Any thread.
 *
 * <p>After a kill, a member's ids begin some seconds ahead of the clock. The other members follow, or their newer events would sort below its
 * older ones. If ids then stood still until the clock arrives, they wouldn't tell which of two members had an event first. So the time of ids
 * goes on slowly, and all members compute it from their clocks and one shared number: the time at which the clock catches up.
 *
 * <p>No member uses such ids before all have heard of them, with two exceptions. A new owner that gets no response within half a second
 * follows its own clock until it hears from the others. And if Redis has lost a member's newest events, the others' ids move to the end of
 * the gap, and show no order until all have heard of it.
 */
public final class Siblings {
    /** Milliseconds of the clock for one millisecond of ids, while these are ahead. */
    public static final long SLOWNESS = 16;

    private final AtomicReference<Position> reached = new AtomicReference<>(Position.ZERO);
    private final AtomicReference<Position> sealed = new AtomicReference<>(Position.ZERO);
    private final AtomicLong caughtUpMs = new AtomicLong();

    /** Time of the member's first id in this process; known once the member is open. */
    private volatile long firstIdMs;

    private volatile ArchiveCut cut = ArchiveCut.NONE;

    /** Takes the head's word on how far to prune. */
    public void pruneTo(ArchiveCut next) {
        cut = next;
    }

    /** The head's last cut, unless the stream has another limit by now. */
    ArchiveCut cutFor(long limitBytes) {
        ArchiveCut last = cut;
        return last.limitBytes() == limitBytes ? last : ArchiveCut.NONE;
    }

    /** The newest event of the whole stream that is known here. The member's frontier goes there. */
    public Position reached() {
        return Objects.requireNonNull(reached.get());
    }

    void reach(Position newest) {
        Position unused = reached.accumulateAndGet(newest, Position::max);
    }

    /** A position that the frontiers of all members have passed. */
    public Position sealed() {
        return Objects.requireNonNull(sealed.get());
    }

    public void sealed(Position passed) {
        Position unused = sealed.accumulateAndGet(passed, Position::max);
    }

    /** The time at which the clock catches up with the stream's ids; in the past if they aren't ahead. */
    public long caughtUpMs() {
        return caughtUpMs.get();
    }

    /** Takes a {@link #caughtUpMs} that all members have heard of, if that is later. */
    public void follow(long theirCaughtUpMs) {
        caughtUpMs.accumulateAndGet(theirCaughtUpMs, Math::max);
    }

    /** The {@link #caughtUpMs} with which the time of ids is at least {@code idMs} from now on. */
    public static long caughtUpMs(long idMs, long wallMs) {
        return idMs + (idMs - wallMs) / (SLOWNESS - 1) + 1;
    }

    /** The time for new ids. */
    public long idTimeMs(long wallMs) {
        long endMs = caughtUpMs.get();
        return wallMs >= endMs ? wallMs : endMs - (endMs - wallMs) / SLOWNESS;
    }

    public long firstIdMs() {
        return firstIdMs;
    }

    public void opened(long idMs) {
        firstIdMs = idMs;
    }
}
