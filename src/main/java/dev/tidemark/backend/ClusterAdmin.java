package dev.tidemark.backend;

import io.vertx.core.Future;
import io.vertx.core.json.JsonObject;

/** A node's part in the operation of its cluster. Called on any Vert.x context; futures complete there, and fail with a problem. */
public interface ClusterAdmin {
    /** The calls to other nodes, by their {@code cluster.url}. A refused connection fails with a {@link java.net.ConnectException}. */
    interface Peers {
        /** The node's {@link ClusterAdmin#report}. */
        Future<JsonObject> report(String url);

        /** Calls the node's {@link ClusterAdmin#drainHere}. */
        Future<Void> drain(String url, String id, boolean drains);
    }

    /** The body of {@code GET /v1/cluster}. It has whatever can be found out within some seconds. */
    Future<JsonObject> status(Peers peers);

    /** This node's share of the status. */
    Future<JsonObject> report();

    /**
     * Begins or ends the drain of any node. A drain is refused if the node's shards couldn't move.
     *
     * @param node its name or id
     */
    Future<Void> drain(String node, boolean drains, Peers peers);

    /** Begins or ends the drain of this node, if it has that id. */
    Future<Void> drainHere(String id, boolean drains);
}
