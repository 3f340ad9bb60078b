/**
 * Runs a node of a cluster: decides which node owns which shard, starts and stops this node's shards, and reports the
 * cluster's status. This package only decides which node tries to serve a shard. The fences that protect the data are
 * in {@code shard} and {@code tier}.
 *
 * <p><b>Threads.</b> {@code Node} and its parts run on one event loop, the {@code HeartbeatThread}, which does no other
 * work. {@code LocalShards} runs on a loop of the main Vert.x instance, and each shard in a deployment of its own.
 * Other threads read an immutable {@code ClusterSnapshot} of the cluster. Calls to the tier and the disk run on workers.
 *
 * <p><b>Words.</b> The <i>table</i> in Redis has a <i>line</i> for each node, which every heartbeat rewrites, and a
 * <i>row</i> for each shard, with its owner and epoch. A shard's <i>server</i> is its running instance under one epoch.
 * A variable named {@code member} means a node here, except where it concerns a spread stream. A <i>drained</i> node
 * leaves its shards to others at an operator's request, and an <i>unfit</i> one because of a fault.
 *
 * <p><b>Reading order.</b> Begin with {@code NodeLine}, and then read {@code Node}, the loop of heartbeats and
 * decisions. {@code NodeLiveness} detects dead nodes, {@code Owners} tracks the shards, and {@code Placement} balances them.
 * {@code ShardLifecycles} has the life cycles of this node's servers, and {@code LocalShards} and {@code HostedShard} run
 * them. {@code NodeStreams} routes requests. {@code NodeAdmin} and {@code ClusterStatus} serve operators. {@code
 * ClusterIdentity}, {@code OlderNodes} and {@code init} concern the cluster's stored data.
 *
 * <p><b>Invariants.</b> The highest epoch that a node has seen wins, even if Redis loses the table. A node starts no
 * epoch of a shard twice, and each epoch has a new directory. No node counts as dead because Redis was unreachable, or
 * before the leases of its shards have ended, unless its port refuses connections. A new stored format begins only when
 * all living nodes read it.
 *
 * <p><b>A hand-over is prepared.</b> The target copies from the tier before the owner stops, so the pause is short, and
 * no balancing happens while the tier is unreachable. Shards move one by one, because simultaneous starts wait for each
 * other. Balancing aims only at equal counts of shards, so shards never move back and forth.
 *
 * <p><b>Only a refused connection counts against a node</b>, and no other error. Otherwise a node that has run out of
 * sockets would take shards from healthy ones. Redis lists the last removed nodes, because any other line that vanishes
 * shows that Redis has gone back to older data.
 *
 * <p><b>A node is ready while one shard works</b>, because it gets that shard's requests anyway. If all nodes are
 * unfit, they keep serving.
 *
 * <p><b>A tier belongs to one cluster.</b> An empty Redis at the first address counts as the same one, so losing Redis
 * needs no operator. The price is that a node needs the tier to start.
 */
@NullMarked
@CheckReturnValue
package dev.tidemark.cluster;

import com.google.errorprone.annotations.CheckReturnValue;
import org.jspecify.annotations.NullMarked;
