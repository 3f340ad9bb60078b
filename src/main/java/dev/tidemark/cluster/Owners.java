package dev.tidemark.cluster;

import dev.tidemark.livelog.ClusterTable.Owner;
import dev.tidemark.livelog.ClusterTable.Rows;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.IntStream;

/**
 * The owners of all shards, as this node has heard of them. The highest epoch counts, wherever it was seen: in the table now or before, or in
 * the line of a node. So nothing changes hands because Redis lost the table, or its newest rows. Owned by the node's event loop.
 */
final class Owners {
    private static final Owner NOBODY = new Owner(0, "");
    /** Longest time in which an owner says nothing of its shard. After that, the shard counts as without an owner. */
    private static final long QUIET_MS = 2_000;

    private final Members members;
    private final List<Shard> shards = new ArrayList<>();

    Owners(int shards, Members members) {
        this.members = members;
        for (int i = 0; i < shards; i++) {
            this.shards.add(new Shard());
        }
    }

    /** An owner, and times in watched milliseconds. */
    private static final class Shard {
        private Owner owner = NOBODY;
        /** Last time when the owner cared for the shard, or became its owner. */
        private long caredForMs;
        /** Time since which it has no owner; negative while it has one. */
        private long ownerlessMs = -1;
    }

    int count() {
        return shards.size();
    }

    Owner of(int shard) {
        return shards.get(shard).owner;
    }

    /** Takes a row of the table. One with an older epoch than we know changes nothing. */
    void learn(int shard, Owner row) {
        Shard known = shards.get(shard);
        if (row.epoch() >= known.owner.epoch() && !row.equals(known.owner)) {
            known.owner = row;
            known.caredForMs = members.watchedMs();
            known.ownerlessMs = -1;
        }
    }

    /** Takes the whole table. The members must have heard of it before. */
    void heard(Rows rows) {
        for (String node : members.names()) {
            NodeLine line = members.line(node);
            if (line != null) {
                line.serving().forEach((shard, epoch) -> {
                    if (shard < shards.size() && epoch > of(shard).epoch()) {
                        learn(shard, new Owner(epoch, node));
                    }
                });
            }
        }
        for (int i = 0; i < shards.size(); i++) {
            learn(i, rows.shards().getOrDefault(i, NOBODY));
        }
    }

    /** Looks which owners live and care for their shards now. */
    void look() {
        for (int i = 0; i < shards.size(); i++) {
            look(i, shards.get(i));
        }
    }

    private void look(int index, Shard shard) {
        long nowMs = members.watchedMs();
        NodeLine line = members.line(shard.owner.node());
        if (line != null && line.caresFor(index, shard.owner.epoch())) {
            shard.caredForMs = nowMs;
        }
        boolean ownerless = members.isDead(shard.owner.node())
                || nowMs - shard.caredForMs > QUIET_MS + members.graceMs(shard.owner.node());
        if (!ownerless) {
            shard.ownerlessMs = -1;
        } else if (shard.ownerlessMs < 0) {
            shard.ownerlessMs = nowMs;
        }
    }

    /** Shards without an owner that lives and cares for them. */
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
        return sinceMs < 0 ? 0 : members.watchedMs() - sinceMs;
    }

    /** URL of the node that serves a shard; empty if there is none, or if it doesn't seem to live. */
    String url(int shard) {
        Owner owner = of(shard);
        NodeLine line = members.line(owner.node());
        boolean serves = line != null && line.serves(shard, owner.epoch());
        return line != null && serves && !members.isDead(owner.node()) && !members.isRefusing(owner.node())
                ? line.url()
                : "";
    }

    /** True if a node serves just the shards that it has, and starts and stops no server. */
    boolean isSettled(String node) {
        NodeLine line = members.line(node);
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
        NodeLine line = members.line(of(shard).node());
        return line != null && line.serves(shard, of(shard).epoch());
    }

    /** Numbers of shards of the living nodes that accept more. */
    Placement placement() {
        Map<String, Integer> loads = new TreeMap<>();
        for (String node : members.names()) {
            NodeLine line = members.line(node);
            if (line != null && line.accepting() && members.isLiving(node)) {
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
