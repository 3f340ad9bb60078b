package dev.tidemark.cluster;

import dev.tidemark.archive.data.ReservationFile.Reservation;
import dev.tidemark.event.id.Position;
import dev.tidemark.shard.recovery.Evidence;
import dev.tidemark.shard.recovery.RecoveredState;
import dev.tidemark.tier.owner.SimulatedSegments;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The data of one shard with one stream, and the invariants on it: a model of its prefix on Redis's primary and replica, and its tier. Events
 * are numbers that rise from 1 over all owners. Each has an id from its owner's reservation.
 */
final class SimulatedShard {
    final SimulatedSegments tier = new SimulatedSegments();
    /** Servers that have claimed the prefix and may have connections. */
    final List<SimulatedServer> connected = new ArrayList<>();

    Keys primary = new Keys("", 0, new BitSet(), null);
    private Keys replica = primary;

    private final int number;
    private final BitSet acknowledged = new BitSet();
    /** Servers in the order of their first accepted writes. */
    private final List<SimulatedServer> writers = new ArrayList<>();

    /** The id of each event, by its number. */
    private final List<Position> ids = new ArrayList<>(List.of(Position.ZERO));

    /** The reservations that were put into stop marks. The text of one is its index. */
    private final List<Reservation> marked = new ArrayList<>();

    private long acknowledgedMsMax = -1;
    private int failOvers;
    private int safeMarkMax;

    /**
     * The owner's key, the live log and the reservation of ids. Never changed, so that primary and replica can share them.
     *
     * @param claim epoch of the server that wrote the owner's key, for the invariants
     */
    record Keys(
            String owner, long claim, BitSet live, @Nullable Reservation reservation) {
        /** Leaves the owner's key out, because its token doesn't follow from the seed. */
        @Override
        public String toString() {
            return "claim " + claim + ", events " + live + ", " + reservation;
        }
    }

    SimulatedShard(int number) {
        this.number = number;
    }

    String textOf(Reservation reservation) {
        marked.add(reservation);
        return Integer.toString(marked.size() - 1);
    }

    Reservation reservationOf(String text) {
        return marked.get(Integer.parseInt(text));
    }

    // ---- Redis

    void claim(String owner, long epoch) {
        primary = new Keys(owner, epoch, primary.live, primary.reservation);
    }

    /** A copy of the live log. */
    BitSet live() {
        return (BitSet) primary.live.clone();
    }

    /** Stores a new event on the primary, and gives its number. */
    int append(Position id) {
        BitSet live = live();
        live.set(ids.size());
        ids.add(id);
        primary = new Keys(primary.owner, primary.claim, live, primary.reservation);
        return ids.size() - 1;
    }

    Position idOf(int event) {
        return ids.get(event);
    }

    void reserve(Reservation reservation) {
        primary = new Keys(primary.owner, primary.claim, primary.live, reservation);
    }

    Evidence.Redis redis() {
        return new Evidence.Redis("run " + failOvers, failOvers > 0, false);
    }

    void trim(int through) {
        BitSet lacking = primary.live.get(0, through + 1);
        lacking.andNot(tier.events());
        check(lacking.isEmpty(), "events are trimmed that the tier lacks", lacking);
        BitSet live = live();
        live.clear(0, through + 1);
        primary = new Keys(primary.owner, primary.claim, live, primary.reservation);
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
        failOvers++;
        endConnections();
        checkKept();
    }

    /** Primary and replica start from a backup. */
    void comeBackAs(Keys backup) {
        primary = backup;
        replica = backup;
        failOvers++;
        endConnections();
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
        if (!events.isEmpty()) {
            acknowledgedMsMax =
                    Math.max(acknowledgedMsMax, idOf(events.length() - 1).ms());
        }
    }

    /** The ids of a new owner lie above all that were acknowledged. Only a forgotten owner is a reason for doubt. */
    void checkRecovered(SimulatedServer starter, Evidence.Claims claims, RecoveredState recovered) {
        if (!starter.open) {
            // A start that was overtaken finds its successor's events in the tier, and can't store what it concludes.
            return;
        }
        check(recovered.startMs() > acknowledgedMsMax, "ids may be given twice", starter);
        boolean forgotten = claims.doubted() || claims.epochInTier() > claims.epochInRedis();
        check(forgotten || recovered.doubt().isEmpty(), "a false loss is announced", recovered);
    }

    /** Makes a claim to the tier. A late start must not take the tier from a later owner. */
    void checkTierClaim(SimulatedServer starter, Runnable claim) {
        List<SimulatedServer> later = connected.stream()
                .filter(server -> server.open && server.epoch > starter.epoch && server.tier.isNewest())
                .toList();
        claim.run();
        check(later.stream().allMatch(server -> server.tier.isNewest()), "a late start outbids a later owner", starter);
    }

    /** After a flush, the tier has the events that were acknowledged before it, unless a hand-over has ended the uploads meanwhile. */
    void checkFlushed(SimulatedServer server, int newest) {
        check(server.ended || tier.through() >= newest, "a flush leaves events behind", server);
    }

    /** A segment must not count for a server that has lost the tier, because the successor may not have listed that segment. */
    void checkConfirmed(SimulatedServer server, int safeMarkBefore) {
        check(server.tier.isNewest() || server.tier.safeMark() == safeMarkBefore, "an old owner raises S", server);
    }

    /** A late start must not fence a later owner. That one would be replaced, but the shard would be away meanwhile. */
    void checkSuccessor(SimulatedServer starter, long replaced) {
        check(starter.epoch > replaced, "a late start fences a later owner", starter);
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

    /** The acknowledged events that a new owner doesn't find: in the tier up to its end, and in Redis behind that. */
    BitSet lost() {
        BitSet behind = live();
        behind.clear(0, tier.through() + 1);
        BitSet lost = notInTier();
        lost.andNot(behind);
        return lost;
    }

    /** These events were announced as lost. */
    void forget(BitSet events) {
        acknowledged.andNot(events);
    }

    void checkKept() {
        BitSet lost = lost();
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
