package dev.tidemark.keeper;

import dev.tidemark.keeper.stripe.StripeMemory;
import dev.tidemark.keeper.stripe.StripeOwner;
import dev.tidemark.runtime.Clock;
import java.util.Collection;
import java.util.Comparator;
import java.util.PriorityQueue;

/**
 * Frees memory of one keeper's stripes when all keepers together hold too much. Releases events in this order: those that are held twice,
 * for followers; folded ones, the oldest of all stripes first, even if tails would like to have them; sealed ones that aren't folded yet,
 * because Redis still has them. If all that isn't enough, provisional events become final early in the stripes that hold most, so that they
 * can be folded and released. On the keeper's event loop.
 */
public final class MemoryRelief {
    /** Pause after a look that could free nothing, because a look is expensive with many stripes. */
    private static final long FRUITLESS_NS = 20_000_000;

    public final MemoryBudget budget;
    private final Clock clock;
    private final Collection<StripeOwner> stripes;
    /** Heap bytes of this keeper's timelines. */
    private long bytes;

    private long notBeforeNs;
    /** True if an append was refused since the last tick. */
    private boolean refused;
    /** Most bytes that the provisional events of a stripe may take now. */
    private long provisionalBytesMax = Long.MAX_VALUE;

    /** @param stripes a live view of the keeper's stripes */
    MemoryRelief(MemoryBudget budget, Clock clock, Collection<StripeOwner> stripes) {
        this.budget = budget;
        this.clock = clock;
        this.stripes = stripes;
        this.notBeforeNs = clock.monotonicNs();
    }

    /** Notes that this keeper's timelines have grown or shrunk. */
    public void changed(long difference) {
        bytes += difference;
        budget.changed(difference);
    }

    /** Tries to make room for more bytes of a stripe that already holds {@code held}. False if that didn't help: then other keepers make room for the retry. */
    public boolean makesRoomFor(long more, long held) {
        free(budget.surplus(more));
        boolean hasRoom = budget.hasRoomFor(more, held);
        if (!hasRoom) {
            refused = true;
            budget.want(more, clock.monotonicNs());
        }
        return hasRoom;
    }

    /** Frees this keeper's share of the surplus. */
    void tick() {
        long surplus = budget.surplus(budget.wanted(clock.monotonicNs()));
        if (surplus > 0 && bytes > 0) {
            double share = (double) bytes / Math.max(bytes, budget.bytes());
            free((long) Math.ceil(surplus * share));
        }
        boolean isShort = refused || budget.isShort();
        refused = false;
        provisionalBytesMax = Math.min(isShort ? budget.left() : Long.MAX_VALUE, budget.provisionalBytesMax());
        if (provisionalBytesMax < Long.MAX_VALUE) {
            stripes.forEach(stripe -> stripe.memory.settleEarly());
        }
    }

    /**
     * Most bytes that the provisional events of a stripe may take. There is no such limit as long as neither memory nor Redis is short.
     */
    public long provisionalBytesMax() {
        return provisionalBytesMax;
    }

    private void free(long wanted) {
        if (wanted <= 0 || clock.monotonicNs() < notBeforeNs) {
            return;
        }
        long freed = 0;
        for (StripeOwner stripe : stripes) {
            freed += stripe.memory.releaseArrivals();
        }
        freed += freeOldest(wanted - freed, false);
        freed += freeOldest(wanted - freed, true);
        if (freed == 0) {
            notBeforeNs = clock.monotonicNs() + FRUITLESS_NS;
        }
    }

    /** Releases the oldest chunks of all stripes; returns their bytes. */
    private long freeOldest(long wanted, boolean unfoldedToo) {
        if (wanted <= 0) {
            return 0;
        }
        PriorityQueue<StripeMemory> oldestFirst =
                new PriorityQueue<>(Comparator.comparingLong(memory -> memory.nextLeavesMs(unfoldedToo)));
        stripes.forEach(stripe -> offer(oldestFirst, stripe.memory, unfoldedToo));
        long freed = 0;
        while (freed < wanted && !oldestFirst.isEmpty()) {
            StripeMemory oldest = oldestFirst.remove();
            StripeMemory next = oldestFirst.peek();
            long untilMs = next == null ? Long.MAX_VALUE : next.nextLeavesMs(unfoldedToo);
            freed += oldest.releaseOldest(wanted - freed, untilMs, unfoldedToo);
            offer(oldestFirst, oldest, unfoldedToo);
        }
        return freed;
    }

    private static void offer(PriorityQueue<StripeMemory> queue, StripeMemory memory, boolean unfoldedToo) {
        if (memory.nextLeavesMs(unfoldedToo) < Long.MAX_VALUE) {
            queue.add(memory);
        }
    }
}
