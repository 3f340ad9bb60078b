package dev.tidemark.server;

import dev.tidemark.cluster.HeartbeatThread;
import dev.tidemark.cluster.Probe;
import dev.tidemark.livelog.ClusterTable;
import dev.tidemark.livelog.redis.RedisSettings;
import io.vertx.core.Vertx;

/** A node's access to the network. The simulation runs the same node with another implementation. */
public interface Network {
    /** A Vert.x instance with one event loop, for the {@link HeartbeatThread}. */
    Vertx forHeartbeats();

    /** The cluster's table, over a new connection on a loop of that instance. */
    ClusterTable table(Vertx vertx, RedisSettings settings);

    /** The probe that checks whether other nodes are reachable. Called once, on the heartbeat's loop. */
    Probe probe();
}
