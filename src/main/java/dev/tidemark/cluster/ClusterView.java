package dev.tidemark.cluster;

import java.util.List;

/**
 * The cluster's table as one node knows it, for operators.
 *
 * @param me id of that node
 * @param shards number of the cluster's shards
 * @param members the nodes of the cluster, including that node; not the members of a spread stream
 * @param unheardMs time since Redis last responded to that node; 0 while Redis responds in time. The view may be out of
 *     date by that much
 */
record ClusterView(String me, int shards, List<NodeEntry> members, long unheardMs) {
    /**
     * A node with a line in the table.
     *
     * @param isDead true if others may take its shards
     */
    record NodeEntry(String id, NodeLine line, boolean isDead) {
        /** The value of {@code cluster.node}: the id without the suffix that {@link Node#newId} has added. */
        String name() {
            return id.replaceFirst("-[0-9a-f]{8}$", "");
        }
    }
}
