package dev.tidemark.cluster;

import dev.tidemark.event.id.Problem;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * An immutable snapshot of the cluster as this node last saw it, for other threads.
 *
 * @param urls the address of each shard's server; empty for a shard that no node serves
 * @param here the shards that this node serves
 * @param formats the URLs of the nodes that aren't dead, each with the newest stored format that it reads
 * @param lines for each shard that another node serves, that node's line in the cluster's table
 * @param awaited for each shard that waits for the tier, a text that says why
 * @param sleepers the dead nodes of older versions whose processes may only be paused
 * @param allTakeParts true if all living nodes accept requests that carry several appends
 */
record ClusterSnapshot(
        List<String> urls,
        Set<Integer> here,
        Map<String, Integer> formats,
        Map<Integer, NodeLine> lines,
        Map<Integer, String> awaited,
        List<NodeLine> sleepers,
        boolean allTakeParts) {
    static final ClusterSnapshot EMPTY =
            new ClusterSnapshot(List.of(), Set.of(), Map.of(), Map.of(), Map.of(), List.of(), false);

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
        Map<String, Integer> formats = new HashMap<>();
        // A restarted node and its predecessor may share an address for a moment. The older format counts then.
        liveness.present().values().forEach(line -> formats.merge(line.url(), line.format(), Math::min));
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
        return new ClusterSnapshot(
                List.of(urls),
                Set.copyOf(here),
                formats,
                lines,
                awaited,
                List.copyOf(liveness.sleepers().values()),
                liveness.present().values().stream().allMatch(NodeLine::takesParts));
    }

    /** True unless the shard's owner is too old for calls over a link between nodes. */
    boolean takesCalls(int shard) {
        NodeLine line = lines.get(shard);
        return line == null || line.takesCalls();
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

    /** True if no node that may still be alive has this address. {@code formats} has an entry for each such node. */
    boolean isDead(String url) {
        return !formats.containsKey(url);
    }

    @Nullable
    String url(int shard) {
        return urls.isEmpty() || urls.get(shard).isEmpty() ? null : urls.get(shard);
    }

    /**
     * Checks that the cluster may begin to store a format: each living node reads it, and these nodes serve all shards.
     * A silent node of an older version blocks the format until its shards are taken over and its process seems to be
     * gone. If that node was only cut off, the format's markers in the tier keep it from getting a shard back.
     *
     * @throws Problem a conflict that names the node, or unavailable while a shard has no owner
     */
    void requireFormat(int format) {
        String needs = "this needs format " + format + " of stored data, but ";
        formats.forEach((url, reads) -> {
            if (reads < format) {
                throw new Problem(
                        Problem.Kind.CONFLICT,
                        needs + "the node " + url + " reads only format " + reads + "; upgrade or stop that node");
            }
        });
        for (NodeLine sleeper : sleepers) {
            if (sleeper.format() < format) {
                throw new Problem(
                        Problem.Kind.CONFLICT,
                        needs + "the node " + sleeper.url() + " reads only format " + sleeper.format()
                                + ", and may only be paused; end its process, or wait a minute if its machine is gone");
            }
        }
        if (urls.isEmpty() || hasUnserved()) {
            throw Problem.unavailable(
                    Problem.Stored.NO,
                    needs + "a shard has no living owner, and an older node may still have it; try again shortly");
        }
    }
}
