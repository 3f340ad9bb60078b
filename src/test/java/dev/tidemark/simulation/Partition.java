package dev.tidemark.simulation;

import dev.tidemark.livelog.FakeLiveLog;
import dev.tidemark.simulation.machine.World;
import java.util.List;
import java.util.function.Consumer;

/**
 * The network cuts one zone off. No process dies. The zone has one node, and a minority of the Sentinels. The keys of
 * the {@link World} stay those of the other zones.
 */
final class Partition {
    /**
     * The parts that lie in the zone, besides its node.
     *
     * @param replicas number of Redis's replicas in the zone
     */
    record Zone(boolean hasPrimary, int replicas, boolean reachesTier) {}

    private final World world;
    private final Owner node;
    private final Zone zone;
    private final int replicas;

    /** The primary as the zone's node sees it. */
    private final List<FakeLiveLog> inZone;

    /** Cuts the zone off. */
    Partition(World world, Owner node, Zone zone) {
        this.world = world;
        this.node = node;
        this.zone = zone;
        replicas = world.redis.replicas;
        world.note("a zone is cut off");
        world.trace(node + " " + zone);
        world.links.isolate(node.machine);
        node.machine.isCutFromTier = !zone.reachesTier;
        inZone = world.prefixes.stream().map(FakeLiveLog::fork).toList();
        node.machine.usePrimary(inZone);
        if (zone.hasPrimary) {
            inZone.forEach(keys -> {
                keys.replicas = replicas;
                keys.stalled = replicas - zone.replicas;
                keys.isElected = false;
            });
            outside(FakeLiveLog::away);
        } else {
            inZone.forEach(FakeLiveLog::away);
            outside(FakeLiveLog::dropConnections);
            outside(keys -> keys.stalled = zone.replicas);
        }
        outside(FakeLiveLog::forgetLate);
    }

    private void outside(Consumer<FakeLiveLog> change) {
        world.prefixes.forEach(change);
    }

    /** True if the zone has the primary, and another zone has a replica. */
    boolean failsOver() {
        return zone.hasPrimary && zone.replicas < replicas;
    }

    /** Promotes a replica outside the zone. */
    void failOver() {
        world.note("a replica outside the zone is promoted");
        world.saveRedis().run();
        world.redisReports.wasReplica = true;
        outside(keys -> keys.replicas = replicas - zone.replicas - 1);
        outside(FakeLiveLog::back);
    }

    /** Lets the zone's primary close the connections of the replicas outside, as Redis does after a minute. */
    void dropStalledReplicas() {
        inZone.forEach(keys -> {
            keys.replicas = zone.replicas;
            keys.stalled = 0;
        });
    }

    /** Mends the network. The zone's node may still use an old primary. */
    void mend() {
        world.trace("over: a zone is cut off");
        world.links.rejoin(node.machine);
        node.machine.isCutFromTier = false;
    }

    /** Leads all nodes to one primary, which gets all replicas back. */
    void reunite() {
        if (zone.hasPrimary && !failsOver()) {
            for (int shard = 0; shard < inZone.size(); shard++) {
                world.prefixes.get(shard).continueWith(inZone.get(shard).image());
            }
        }
        node.machine.usePrimary(world.prefixes);
        inZone.forEach(FakeLiveLog::away);
        outside(keys -> {
            keys.replicas = replicas;
            keys.stalled = 0;
            keys.back();
        });
    }
}
