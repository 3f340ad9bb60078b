package dev.tidemark.simulation;

import dev.tidemark.event.id.EventId;
import dev.tidemark.simulation.machine.World;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.function.BiPredicate;

/**
 * The events that a complete read may lack without a gap. Each method is one exception in the manual, and goes when that does. All other
 * events, and all other promises about these, are still checked.
 */
final class SilentLosses {
    private record Allowance(String name, BiPredicate<History, History.Sent> covers) {}

    private final World world;
    private final Site site;
    private final List<Allowance> allowances = new ArrayList<>();

    SilentLosses(World world, Site site) {
        this.world = world;
        this.site = site;
    }

    /** True if an exception covers an event that a reader lacks. */
    boolean cover(History stream, History.Sent event) {
        for (Allowance allowance : allowances) {
            if (allowance.covers.test(stream, event)) {
                world.count("silent losses: " + allowance.name);
                return true;
            }
        }
        return false;
    }

    /** guarantees.md: a single server has lost power just now, and Redis returns to a copy from before. Archived events stay. */
    void powerLossThenOlderRedis(long copiedMs) {
        allowUnarchived("a power loss, then an older Redis", copiedMs);
    }

    /** cluster.md: all nodes have died just now, and Redis is restored from a backup. Uploaded events stay. */
    void allNodesLostWithOlderRedis(long copiedMs) {
        allowUnarchived("all nodes lost with an older Redis", copiedMs);
    }

    private void allowUnarchived(String name, long fromMs) {
        long toMs = world.time.elapsedMs();
        allowances.add(new Allowance(name, (stream, event) -> event.mayBeLost && isFrom(event, fromMs, toMs)));
    }

    /**
     * {@code cluster.unsafe_takeover}: Redis has forgotten a take-over just now, and the old owner may serve again. It lacks its successors'
     * events, and the uploaded ones return with the next owner.
     */
    void unsafeTakeOver(Collection<Integer> shards, long pausedMs) {
        long toMs = world.time.elapsedMs();
        allowances.add(new Allowance(
                "an unsafe take-over",
                (stream, event) -> isFrom(event, pausedMs, toMs) && shards.contains(shardOf(stream, event))));
    }

    /**
     * own-redis.md: Redis has two primaries from now on, until the result has run. Each side lacks the events of the other, and the side that
     * claims the tier last decides which stay.
     */
    Runnable twoPrimaries() {
        long fromMs = world.time.elapsedMs();
        long[] toMs = {Long.MAX_VALUE};
        allowances.add(new Allowance("two primaries", (stream, event) -> isFrom(event, fromMs, toMs[0])));
        return () -> toMs[0] = world.time.elapsedMs();
    }

    private int shardOf(History stream, History.Sent event) {
        return site.shardOf(
                stream.kind.stream,
                stream.kind.members() > 1 ? EventId.of(event.id).node() : 0);
    }

    private static boolean isFrom(History.Sent event, long fromMs, long toMs) {
        return event.knownMs >= fromMs && event.knownMs <= toMs;
    }
}
