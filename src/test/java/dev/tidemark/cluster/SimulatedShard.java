package dev.tidemark.cluster;

import dev.tidemark.tier.SimulatedSegments;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The data of one shard with one stream, and the invariants on it: a model of its prefix on Redis's primary and replica, and its tier. Events
 * are numbers that rise from 1 over all owners, as {@code IdReservation} promises.
 */
final class SimulatedShard {
    final SimulatedSegments tier = new SimulatedSegments();
    /** Servers that have claimed the prefix and may have connections. */
    final List<SimulatedServer> connected = new ArrayList<>();

    Keys primary = new Keys(null, 0, new BitSet());
    private Keys replica = primary;

    private final int number;
    private final BitSet acknowledged = new BitSet();
    /** Servers in the order of their first accepted writes. */
    private final List<SimulatedServer> writers = new ArrayList<>();

    private int lastId;
    private int safeMarkMax;

    /** The owner's key and the live log. Never changed, so that primary and replica can share them. */
    record Keys(@Nullable SimulatedServer owner, long claim, BitSet live) {}

    SimulatedShard(int number) {
        this.number = number;
    }

    // ---- Redis

    /** A copy of the live log. */
    BitSet live() {
        return (BitSet) primary.live.clone();
    }

    /** Stores a new event on the primary, and gives its id. */
    int append() {
        BitSet live = live();
        live.set(++lastId);
        primary = new Keys(primary.owner, primary.claim, live);
        return lastId;
    }

    void trim(int through) {
        BitSet lacking = primary.live.get(0, through + 1);
        lacking.andNot(tier.events());
        check(lacking.isEmpty(), "events are trimmed that the tier lacks", lacking);
        BitSet live = live();
        live.clear(0, through + 1);
        primary = new Keys(primary.owner, primary.claim, live);
    }

    /** The replica catches up, and each open connection gets the answer to its {@code WAIT}. */
    void replicate() {
        replica = primary;
        for (SimulatedServer server : connected) {
            if (server.open) {
                server.replicated();
            }
        }
    }

    /** The replica becomes the primary. The old primary is gone, and so are its connections. */
    void failOver() {
        primary = replica;
        endConnections();
        checkKept();
    }

    void endConnections() {
        connected.forEach(server -> server.open = false);
        connected.clear();
    }

    // ---- invariants

    /** Notes acknowledged events. After a write of a new owner, none of an earlier owner may be accepted. */
    void accepted(SimulatedServer writer, BitSet events) {
        if (!writers.contains(writer)) {
            writers.add(writer);
        }
        check(writers.indexOf(writer) == writers.size() - 1, "writes of two owners are accepted", writers);
        acknowledged.or(events);
    }

    /** A late start must not fence a later owner. That one would be replaced, but the shard would be away meanwhile. */
    void checkSuccessor(SimulatedServer starter, long epoch) {
        check(epoch > primary.claim, "a late start fences a later owner", starter);
    }

    /** Two servers must never be able to append at the same time, whatever the nodes believe. */
    void checkConnections() {
        if (connected.size() > 1) {
            long appending = connected.stream()
                    .filter(server -> server.open && server.appends)
                    .count();
            check(appending <= 1, "Redis takes appends from two servers", connected);
        }
    }

    /** Checks the marks of a server. Only a server that is fenced may have a lower S than another had before. */
    void checkMarks(SimulatedServer server, int safeMark, int watermark) {
        check(safeMark <= watermark, "S is above W", server);
        if (server.open) {
            check(safeMark >= safeMarkMax, "S goes back", server);
            safeMarkMax = safeMark;
        }
    }

    /** A new owner must find each acknowledged event: in the tier up to its end, and in Redis behind that. */
    void checkKept() {
        BitSet behind = live();
        behind.clear(0, tier.through() + 1);
        BitSet lost = notInTier();
        lost.andNot(behind);
        check(lost.isEmpty(), "acknowledged events are lost", lost);
        check(tier.through() >= safeMarkMax, "the tier ends below S", safeMarkMax);
    }

    /** After the faults, the owner must have brought all events into the tier, and trimmed them. */
    void checkDrained() {
        check(notInTier().isEmpty() && primary.live.isEmpty(), "events stay in Redis", primary);
    }

    private BitSet notInTier() {
        BitSet events = (BitSet) acknowledged.clone();
        events.andNot(tier.events());
        return events;
    }

    private void check(boolean holds, String otherwise, Object detail) {
        if (!holds) {
            throw new AssertionError(otherwise + " in " + this + ": " + detail);
        }
    }

    @Override
    public String toString() {
        return "shard " + number;
    }
}
