package dev.tidemark.keeper.memory;

import dev.tidemark.keeper.stripe.StripeMemory;
import dev.tidemark.runtime.Clock;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.NavigableSet;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Frees memory of one keeper's stripes when all keepers together hold too much, as the {@link MemoryBudget} decides.
 * That happens at each tick of the keeper, and when an append finds no room. Runs on the keeper's event loop.
 *
 * <p>Memory is freed in this order, until there is enough:
 *
 * <ol>
 *   <li>A stripe with an acceptance window keeps its newest events a second time, in the order of arrival, for
 *       followers. These copies are released for the events that are final.
 *   <li>The cached tails of idle streams ({@link IdleTails}).
 *   <li>Folded events, the oldest of all stripes first. Reads then get them from the archive.
 *   <li>Sealed events that aren't folded yet. Redis still has them.
 *   <li>Provisional events can't be released. So in the stripes that hold most of them, they become final early, and
 *       can then be folded and released.
 * </ol>
 *
 * <p>With very many streams, steps 2 and 3 also run to leave enough of the heap for the streams' own objects; see
 * {@link MemoryBudget#bytesOverHeapShare}.
 */
public final class MemoryEviction {
    /** Pause after an attempt that freed nothing, because an attempt is expensive with many stripes. */
    private static final long FRUITLESS_NS = 20_000_000;
    /**
     * Pause after an attempt that found too few folded events to make room for the streams' own objects. It can be
     * long, because no append waits for that room.
     */
    private static final long UNFOLDED_NS = 1_000_000_000;

    public final MemoryBudget budget;
    public final IdleTails idleTails;
    private final Clock clock;

    /**
     * A stripe's entry in the queue of stripes with chunks, which is sorted by the time at which the oldest
     * chunk ends.
     */
    public record Oldest(long ms, long number, StripeMemory memory) {}

    /** The stripes that have chunks, the one with the oldest chunk first. */
    private final NavigableSet<Oldest> byAge =
            new TreeSet<>(Comparator.comparingLong(Oldest::ms).thenComparingLong(Oldest::number));

    /** The next {@link Oldest#number}, which keeps entries with equal times apart. */
    private long numbers;

    /** The stripes with an acceptance window. */
    private final Set<StripeMemory> windows = new LinkedHashSet<>();
    /** Heap bytes of this keeper's events. */
    private long bytes;

    /** Monotonic time before which {@link #free} does nothing; see {@link #FRUITLESS_NS}. */
    private long notBeforeNs;

    /** Monotonic time before which {@link #freeFolded} does nothing; see {@link #UNFOLDED_NS}. */
    private long crowdedNotBeforeNs;
    /** True if an append has found no room since the last tick. */
    private boolean refused;
    /** Maximum number of bytes that the provisional events of a stripe may take now. */
    private long provisionalBytesMax = Long.MAX_VALUE;

    public MemoryEviction(MemoryBudget budget, Clock clock) {
        this.budget = budget;
        this.clock = clock;
        idleTails = new IdleTails(this, clock);
        this.notBeforeNs = clock.monotonicNs();
        this.crowdedNotBeforeNs = notBeforeNs;
    }

    /** Records that this keeper's events take {@code difference} more bytes, or fewer if it is negative. */
    public void changed(long difference) {
        bytes += difference;
        budget.changed(difference);
    }

    /**
     * Moves a stripe's entry in the queue of stripes with chunks, and returns the new entry.
     *
     * @param oldestMs {@link Long#MAX_VALUE} if the stripe has no chunk, and so leaves the queue
     */
    public @Nullable Oldest place(StripeMemory memory, @Nullable Oldest before, long oldestMs) {
        if (before != null && before.ms == oldestMs) {
            return before;
        }
        if (before != null) {
            byAge.remove(before);
        }
        Oldest place = oldestMs == Long.MAX_VALUE ? null : new Oldest(oldestMs, numbers++, memory);
        if (place != null) {
            byAge.add(place);
        }
        return place;
    }

    public void windowOpened(StripeMemory memory) {
        windows.add(memory);
    }

    public void closed(StripeMemory memory) {
        windows.remove(memory);
    }

    /**
     * Tries to free room for {@code more} bytes of a stripe that already holds {@code held}. Returns false if there is
     * still too little; all keepers then free room for the retry.
     */
    public boolean makesRoomFor(long more, long held) {
        free(budget.surplus(more));
        boolean hasRoom = budget.hasRoomFor(more, held);
        if (!hasRoom) {
            refused = true;
            budget.want(more, clock.monotonicNs());
        }
        return hasRoom;
    }

    /** Frees this keeper's part of the surplus: the bytes by which all keepers together hold too much. */
    public void tick() {
        long surplus = budget.surplus(budget.wanted(clock.monotonicNs()));
        free(shareOf(surplus));
        freeFolded(shareOf(budget.bytesOverHeapShare()));
        boolean isShort = refused || budget.isShort();
        refused = false;
        // If freeing wasn't enough, limit each stripe's provisional events to the bytes that are still free. Events
        // beyond the limit become final early, so that they can be folded and released.
        provisionalBytesMax = Math.min(isShort ? budget.left() : Long.MAX_VALUE, budget.provisionalBytesMax());
        if (provisionalBytesMax < Long.MAX_VALUE) {
            windows.forEach(StripeMemory::settleEarly);
        }
    }

    /** This keeper's part of a surplus, in proportion to its part of all bytes. */
    private long shareOf(long surplus) {
        return surplus <= 0 || bytes <= 0
                ? 0
                : (long) Math.ceil((double) surplus * bytes / Math.max(bytes, budget.bytes()));
    }

    /** Releases cached tails and folded events, to leave room for the streams' own objects. */
    private void freeFolded(long wanted) {
        if (wanted > 0
                && clock.monotonicNs() >= crowdedNotBeforeNs
                && freeOldest(wanted, /* unfoldedToo= */ false) < wanted) {
            crowdedNotBeforeNs = clock.monotonicNs() + UNFOLDED_NS;
        }
    }

    /**
     * Maximum number of bytes that the provisional events of a stripe may take. There is no such limit as long as
     * neither memory nor Redis is short.
     */
    public long provisionalBytesMax() {
        return provisionalBytesMax;
    }

    /** Runs steps 1 to 4 of the class comment, to free {@code wanted} bytes. */
    private void free(long wanted) {
        if (wanted <= 0 || clock.monotonicNs() < notBeforeNs) {
            return;
        }
        long freed = 0;
        for (StripeMemory memory : windows) {
            freed += memory.releaseArrivals();
        }
        freed += freeOldest(wanted - freed, /* unfoldedToo= */ false);
        freed += freeOldest(wanted - freed, /* unfoldedToo= */ true);
        if (freed == 0) {
            notBeforeNs = clock.monotonicNs() + FRUITLESS_NS;
        }
    }

    /**
     * Releases cached tails, and then the oldest chunks of all stripes. Returns the freed bytes.
     *
     * @param unfoldedToo true if sealed chunks that aren't folded yet may be released too
     */
    private long freeOldest(long wanted, boolean unfoldedToo) {
        long freed = idleTails.free(wanted);
        Oldest at = byAge.isEmpty() ? null : byAge.first();
        while (at != null && freed < wanted) {
            // Skip a stripe that has no chunk to release.
            if (at.memory.nextLeavesMs(unfoldedToo) < Long.MAX_VALUE) {
                Oldest next = byAge.higher(at);
                // Release this stripe's chunks only up to the time of the next stripe's oldest chunk, so that the
                // oldest of all go first. The stripe then moves back in the queue, where this loop meets it again.
                freed += at.memory.releaseOldest(wanted - freed, next == null ? Long.MAX_VALUE : next.ms, unfoldedToo);
            }
            at = byAge.higher(at);
        }
        return freed;
    }
}
