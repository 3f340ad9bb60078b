package dev.tidemark.livelog;

import io.vertx.core.Future;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** The cluster's table of nodes and shard owners, in Redis. */
public interface ClusterTable {
    /** Writes the line of a node, and returns the whole table, in one script. A null line removes the node. */
    Future<Rows> heartbeat(String node, @Nullable String line);

    /**
     * Assigns a shard to a node under {@code epoch + 1}, unless its row has an epoch above {@code epoch} (0: no row
     * yet). Returns the resulting row. After a failover, this may fail until a heartbeat has read the new primary.
     */
    Future<Owner> assignShard(int shard, long epoch, String node);

    /** Stores the terms that all nodes must agree on, unless they are stored already. Returns the stored text. */
    Future<String> agree(String terms);

    /** Stores the cluster's id, unless one is stored already. Returns the stored id. */
    Future<String> identify(String id);

    /** The id of the cluster whose events this Redis has; empty if none is known. */
    default Future<String> id() {
        return identify("");
    }

    /** Fails with the reason if this Redis isn't safe for a cluster's events. Writes nothing. */
    default Future<?> checkRedis() {
        return Future.succeededFuture();
    }

    /** Closes the connection. Later calls fail. */
    Future<Void> close();

    /**
     * The whole table.
     *
     * @param nodes the line of each node
     * @param shards the owner of each shard that ever had one
     * @param removed the nodes whose lines were last removed on purpose
     * @param timeMs Redis's time of day, Unix milliseconds
     */
    record Rows(Map<String, String> nodes, Map<Integer, Owner> shards, Set<String> removed, long timeMs) {}

    /**
     * The owner of a shard.
     *
     * @param epoch counts the shard's owners, from 1
     * @param node id of the node
     */
    record Owner(long epoch, String node) {}
}
