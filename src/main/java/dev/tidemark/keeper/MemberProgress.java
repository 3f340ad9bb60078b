package dev.tidemark.keeper;

import dev.tidemark.event.id.Position;
import dev.tidemark.stream.ArchiveCut;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;

/**
 * One member's knowledge of the other members of its spread stream. Any thread. It has three parts: how far the events
 * of the whole stream have advanced ({@link #reached()}, {@link #sealed()}), how far the archive may be pruned, and the
 * time for new ids.
 *
 * <p>The time for new ids is usually the clock's. It differs after a kill:
 *
 * <ol>
 *   <li>The restarted member's ids begin at its id reservation, some seconds ahead of the clock.
 *   <li>The other members must move their ids ahead too, or their newer events would sort below its older ones.
 *   <li>The time of ids can't simply stand still until the clock arrives, because ids then wouldn't show which of two
 *       members had an event first. So it advances slowly, by 1 ms in {@link #SLOWNESS} ms.
 *   <li>The members agree on one number, the time at which the clock will catch up ({@link #caughtUpMs()}). From that
 *       number and its own clock, each member computes the same time for ids ({@link #idTimeMs}).
 * </ol>
 *
 * <p>A member's appends wait until all members know that number. In two cases, ids may not show the order across
 * members for a while. First, a shard's new owner that gets no response from the other members within half a second
 * uses its own clock until they respond. Second, if Redis has lost a member's newest events, the other members move
 * their ids to the end of that gap, and don't all learn of the gap at the same moment.
 */
public final class MemberProgress {
    /** While ids are ahead of the clock, their time advances by one millisecond in this many. */
    public static final long SLOWNESS = 16;

    private final AtomicReference<Position> reached = new AtomicReference<>(Position.ZERO);
    private final AtomicReference<Position> sealed = new AtomicReference<>(Position.ZERO);
    private final AtomicLong caughtUpMs = new AtomicLong();

    /** Time of the member's first id in this process; known once the member is open. */
    private volatile long firstIdMs;

    private volatile ArchiveCut cut = ArchiveCut.NONE;

    /** Sets how far this member's archive may be pruned, as the head has decided. */
    public void pruneTo(ArchiveCut next) {
        cut = next;
    }

    /** The head's last decision on how far to prune; none if the stream's size limit has changed since. */
    ArchiveCut cutFor(long limitBytes) {
        ArchiveCut last = cut;
        return last.limitBytes() == limitBytes ? last : ArchiveCut.NONE;
    }

    /** The newest event of the whole stream that this member knows of. Its frontier advances to that position. */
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

    /** Adopts a {@link #caughtUpMs} that all members know, if it is later than the current one. */
    public void follow(long theirCaughtUpMs) {
        caughtUpMs.accumulateAndGet(theirCaughtUpMs, Math::max);
    }

    /** The {@link #caughtUpMs} with which the time of ids is at least {@code idMs} from now on. */
    public static long caughtUpMs(long idMs, long wallMs) {
        // The inverse of idTimeMs(). If ids are 1,500 ms ahead, the clock needs 1,600 ms to catch up, because the ids
        // advance by 100 ms meanwhile.
        return idMs + (idMs - wallMs) / (SLOWNESS - 1) + 1;
    }

    /** The time for new ids. */
    public long idTimeMs(long wallMs) {
        long endMs = caughtUpMs.get();
        // Example: 1,600 ms before the end, ids are at 100 ms before the end.
        return wallMs >= endMs ? wallMs : endMs - (endMs - wallMs) / SLOWNESS;
    }

    /** Time of the member's first id in this process; 0 until the member is open. */
    public long firstIdMs() {
        return firstIdMs;
    }

    /** Records the time at which the member's ids begin, when it opens. */
    public void opened(long idMs) {
        firstIdMs = idMs;
    }
}
