package dev.tidemark.simulation;

import dev.tidemark.event.id.EventId;
import dev.tidemark.simulation.machine.World;
import dev.tidemark.spread.Spread;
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

    /** Greatest age of a copy of Redis that a single server may take for Redis's own files. */
    static final long RECENT_MS = 15_000;

    private final World world;
    private final Site site;
    private final List<Allowance> allowances = new ArrayList<>();

    /** The allowances for events of two owners that didn't know of each other. */
    private final List<Allowance> ofRivals = new ArrayList<>();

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

    /** True if two owners may have given the same ordinals in a stream, which its audit then reports as mismatches. */
    boolean mayHaveRivals(History stream) {
        return stream.events.values().stream().anyMatch(event -> isOfRival(stream, event));
    }

    /** True if an event's owner may not have known of another owner, and so of the ids that followers have got from that. */
    boolean isOfRival(History stream, History.Sent event) {
        return ofRivals.stream().anyMatch(allowance -> allowance.covers.test(stream, event));
    }

    /** guarantees.md: a single server has lost power just now, and its next start finds a recent copy of Redis. Archived events stay. */
    void powerLossWithRecentRedis(long copiedMs) {
        if (world.time.elapsedMs() - copiedMs < RECENT_MS) {
            allowFrom("a power loss with a recent Redis", copiedMs, (stream, event) -> event.mayBeLost)
                    .run();
        }
    }

    /** guarantees.md: all nodes have died just now, and Redis is restored from a backup. Uploaded events stay. */
    void allNodesLostWithOlderRedis(long copiedMs) {
        allowFrom("all nodes lost with an older Redis", copiedMs, (stream, event) -> event.mayBeLost)
                .run();
    }

    /**
     * {@code cluster.unsafe_takeover}: Redis has forgotten a take-over, and the old owner may serve again until the result has run. It lacks
     * its successors' events, and their uploads may push out its own.
     */
    Runnable unsafeTakeOver(Collection<Integer> shards, long pausedMs) {
        // A restore changes that number.
        int count = site.plan.shards();
        return allowRivalsFrom(
                "an unsafe take-over", pausedMs, (stream, event) -> shards.contains(shardOf(stream, event, count)));
    }

    private Runnable allowRivalsFrom(String name, long fromMs, BiPredicate<History, History.Sent> isMeant) {
        Runnable end = allowFrom(name, fromMs, isMeant);
        ofRivals.add(allowances.get(allowances.size() - 1));
        return end;
    }

    /** Allows the loss of some events that clients learn of from a time on, until the result has run. */
    private Runnable allowFrom(String name, long fromMs, BiPredicate<History, History.Sent> isMeant) {
        long[] toMs = {Long.MAX_VALUE};
        allowances.add(new Allowance(
                name, isMeant.and((stream, event) -> event.knownMs >= fromMs && event.knownMs <= toMs[0])));
        return () -> toMs[0] = world.time.elapsedMs();
    }

    private static int shardOf(History stream, History.Sent event, int shards) {
        int member = stream.kind.members() > 1 ? EventId.of(event.id).node() : 0;
        return Spread.shardOf(stream.kind.stream, member, shards);
    }
}
