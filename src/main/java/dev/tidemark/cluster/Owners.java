package dev.tidemark.cluster;

import dev.tidemark.livelog.ClusterTable.Owner;
import dev.tidemark.livelog.ClusterTable.Rows;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.IntStream;

/**
 * The owners of all shards, as this node knows them. Owned by the node's event loop.
 *
 * <p>The cluster's table names owners in two places. A shard's <i>row</i> says which node should serve it, under which
 * epoch. A node's <i>line</i>, which each heartbeat rewrites, <i>lists</i> the shards that the node really serves,
 * starts or stops. The highest epoch wins, in whichever place and at whichever time it was seen. So no shard changes
 * its owner because Redis has lost the table or its newest rows.
 *
 * <p>A shard is <i>ownerless</i> if its owner is dead, or hasn't listed the shard for a while. Other nodes may then
 * take it.
 */
final class Owners {
    private static final Owner NOBODY = new Owner(0, "");
    /** Longest time for which an owner's line may omit its shard. After that, the shard counts as ownerless. */
    private static final long QUIET_MS = 2_000;

    private final NodeLiveness liveness;
    private final List<Shard> shards = new ArrayList<>();

    Owners(int shards, NodeLiveness liveness) {
        this.liveness = liveness;
        for (int i = 0; i < shards; i++) {
            this.shards.add(new Shard());
        }
    }

    /**
     * The state of one shard. Times are those of {@link NodeLiveness#watchedMs}, which stands still while Redis is
     * unreachable.
     */
    private static final class Shard {
        private Owner owner = NOBODY;
        /** The last time at which the owner's line listed the shard, or the time at which it became the owner. */
        private long listedMs;
        /** Time since which the shard is ownerless; negative while it has an owner. */
        private long ownerlessMs = -1;
    }

    int count() {
        return shards.size();
    }

    Owner of(int shard) {
        return shards.get(shard).owner;
    }

    /** Applies a row of the table. A row with an older epoch than the known one is ignored. */
    void applyRow(int shard, Owner row) {
        Shard known = shards.get(shard);
        if (row.epoch() >= known.owner.epoch() && !row.equals(known.owner)) {
            known.owner = row;
            known.listedMs = liveness.watchedMs();
            known.ownerlessMs = -1;
        }
    }

    /** Applies the whole table. Pass the table to {@link NodeLiveness#update} first. */
    void applyTable(Rows rows) {
        // First the lines: a node that serves a higher epoch than the known one is the owner, even if Redis has lost
        // that row. Then the rows, which count unless they are older.
        for (String node : liveness.names()) {
            NodeLine line = liveness.line(node);
            if (line != null) {
                line.serving().forEach((shard, epoch) -> {
                    if (shard < shards.size() && epoch > of(shard).epoch()) {
                        applyRow(shard, new Owner(epoch, node));
                    }
                });
            }
        }
        for (int i = 0; i < shards.size(); i++) {
            applyRow(i, rows.shards().getOrDefault(i, NOBODY));
        }
    }

    /** Updates which shards are ownerless, because their owner is dead or has stopped listing them. */
    void update() {
        for (int i = 0; i < shards.size(); i++) {
            update(i, shards.get(i));
        }
    }

    private void update(int index, Shard shard) {
        long nowMs = liveness.watchedMs();
        NodeLine line = liveness.line(shard.owner.node());
        if (line != null && line.lists(index, shard.owner.epoch())) {
            shard.listedMs = nowMs;
        }
        // A living owner may fail to start its shard, or be stuck. Its line then stops listing the shard.
        boolean ownerless = liveness.isDead(shard.owner.node())
                || nowMs - shard.listedMs > QUIET_MS + liveness.graceMs(shard.owner.node());
        if (!ownerless) {
            shard.ownerlessMs = -1;
        } else if (shard.ownerlessMs < 0) {
            shard.ownerlessMs = nowMs;
        }
    }

    /** Lists the shards whose owner is dead or has stopped listing them. */
    List<Integer> ownerless() {
        List<Integer> found = new ArrayList<>();
        for (int i = 0; i < shards.size(); i++) {
            if (shards.get(i).ownerlessMs >= 0) {
                found.add(i);
            }
        }
        return found;
    }

    /** Time for which a shard has had no owner. */
    long ownerlessForMs(int shard) {
        long sinceMs = shards.get(shard).ownerlessMs;
        return sinceMs < 0 ? 0 : liveness.watchedMs() - sinceMs;
    }

    /** URL of the node that serves a shard; empty if there is none, or if it doesn't seem to live. */
    String url(int shard) {
        Owner owner = of(shard);
        NodeLine line = liveness.line(owner.node());
        boolean serves = line != null && line.serves(shard, owner.epoch());
        return line != null && serves && !liveness.isDead(owner.node()) && !liveness.isRefusing(owner.node())
                ? line.url()
                : "";
    }

    /** True if a node serves exactly the shards that it owns, and isn't starting or stopping any. */
    boolean isSettled(String node) {
        NodeLine line = liveness.line(node);
        return line != null
                && line.changing().isEmpty()
                && IntStream.range(0, shards.size())
                        .allMatch(shard -> of(shard).node().equals(node)
                                ? isServed(shard)
                                : !line.serving().containsKey(shard));
    }

    /** True if all shards are served by nodes that live. */
    boolean areServed() {
        return IntStream.range(0, shards.size()).noneMatch(shard -> url(shard).isEmpty());
    }

    /** True if the last line of the shard's owner says that it serves the shard. */
    boolean isServed(int shard) {
        NodeLine line = liveness.line(of(shard).node());
        return line != null && line.serves(shard, of(shard).epoch());
    }

    /** Counts the shards of each living node that accepts more. */
    Placement placement() {
        Map<String, Integer> loads = new TreeMap<>();
        for (String node : liveness.names()) {
            NodeLine line = liveness.line(node);
            if (line != null && line.accepting() && liveness.isLiving(node)) {
                loads.put(node, 0);
            }
        }
        for (Shard shard : shards) {
            if (shard.ownerlessMs < 0) {
                loads.computeIfPresent(shard.owner.node(), (node, load) -> load + 1);
            }
        }
        return new Placement(loads);
    }
}
