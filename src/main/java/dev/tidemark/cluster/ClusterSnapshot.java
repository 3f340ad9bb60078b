package dev.tidemark.cluster;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * An immutable snapshot of the cluster as this node last saw it, for other threads.
 *
 * @param urls the address of each shard's server; empty for a shard that no node serves
 * @param here the shards that this node serves
 * @param present the URLs of the nodes that aren't dead
 * @param lines for each shard that another node serves, that node's line in the cluster's table
 * @param awaited for each shard that waits for the tier, a text that says why
 */
record ClusterSnapshot(
        List<String> urls,
        Set<Integer> here,
        Set<String> present,
        Map<Integer, NodeLine> lines,
        Map<Integer, String> awaited) {
    static final ClusterSnapshot EMPTY = new ClusterSnapshot(List.of(), Set.of(), Set.of(), Map.of(), Map.of());

    static ClusterSnapshot of(String me, String ownUrl, Set<Integer> here, Owners owners, NodeLiveness liveness) {
        String[] urls = new String[owners.count()];
        Map<Integer, NodeLine> lines = new HashMap<>();
        for (int shard = 0; shard < urls.length; shard++) {
            boolean mine = owners.of(shard).node().equals(me);
            // A shard that this node owns but doesn't serve yet has no address, whatever this node's last line says.
            urls[shard] = here.contains(shard) ? ownUrl : mine ? "" : owners.url(shard);
            NodeLine line = liveness.line(owners.of(shard).node());
            if (line != null && !here.contains(shard) && !urls[shard].isEmpty()) {
                lines.put(shard, line);
            }
        }
        Set<String> present =
                liveness.present().values().stream().map(NodeLine::url).collect(Collectors.toSet());
        Map<Integer, String> awaited = new HashMap<>();
        for (NodeLine line : liveness.present().values()) {
            // Leave out shard numbers that this cluster doesn't have. The first text that isn't empty wins.
            for (int shard : line.waiting().headMap(urls.length).keySet()) {
                awaited.merge(
                        shard,
                        line.awaited(shard, !urls[shard].isEmpty()),
                        (one, other) -> one.isEmpty() ? other : one);
            }
        }
        return new ClusterSnapshot(List.of(urls), Set.copyOf(here), present, lines, awaited);
    }

    /** Returns the address at which clients reach a shard's owner; null if it is unknown. */
    @Nullable
    String clientUrl(int shard, @Nullable String own) {
        NodeLine line = lines.get(shard);
        return line != null ? line.clientUrl() : here.contains(shard) ? own : null;
    }

    boolean hasUnserved() {
        return urls.contains("");
    }

    /** True if no node that may still be alive has this address. */
    boolean isDead(String url) {
        return !present.contains(url);
    }

    @Nullable
    String url(int shard) {
        return urls.isEmpty() || urls.get(shard).isEmpty() ? null : urls.get(shard);
    }
}
