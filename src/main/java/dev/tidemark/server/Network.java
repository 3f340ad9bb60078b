package dev.tidemark.server;

import dev.tidemark.cluster.HeartbeatThread;
import dev.tidemark.cluster.Probe;
import dev.tidemark.livelog.ClusterTable;
import dev.tidemark.livelog.redis.RedisSettings;
import io.vertx.core.Vertx;

/** The things that a node takes from outside besides its machine. The simulation has another network, and the same node. */
public interface Network {
    /** An instance with one event loop, for the {@link HeartbeatThread}. */
    Vertx forHeartbeats();

    /** The cluster's table, over a new connection on a loop of that instance. */
    ClusterTable table(Vertx vertx, RedisSettings settings);

    /** Called once, on the heartbeat's loop. */
    Probe probe();
}
