/**
 * Everything that must outlive the process of a shard: on its own disk, or in Redis and the tier.
 *
 * <p><b>Words.</b> A <i>beat</i> is a shard's own heartbeat in Redis. It renews the <i>lease</i>, the time in which no
 * other node takes the shard. An owner is <i>fenced</i> once another owner's claim has replaced its own. A <i>term</i>
 * is the time in which a shard is served under one claim in the tier. The tier is the <i>witness</i> of the newest
 * owner, which Redis may forget. A <i>run of Redis</i> is one process as primary; a restart or failover begins a new
 * run, which may lack writes. A <i>left run</i> is one from which the owner has moved to another primary. A
 * <i>reservation copy</i> is the tier's copy of the id reservation.
 *
 * <p>In a <i>hand-over</i>, the owner <i>flushes</i> the shard (folds and uploads it), and <i>offers</i> it. The next
 * owner <i>prepares</i> by copying the archives from the tier. Then the owner stops.
 *
 * <p><b>A start that fails hides nothing.</b> The owner's key in Redis names the last epoch that may have served. That
 * stays until the new owner has compared it with the tier, and has recorded any loss. An owner writes epoch 0 if it
 * learns of a successor that Redis has forgotten. It also does so if Redis has forgotten its newest heartbeat, until it
 * can record its losses.
 *
 * <p><b>A lost reservation is restored last.</b> If the next owner finds a reservation, it trusts the registry, and
 * treats unlisted young streams as idle. So a living owner only renews its reservation. It writes a new one only after
 * it has listed all awake streams again, and fenced the open ones.
 *
 * <p><b>A hand-over skips the last fold.</b> The old owner leaves its frontiers in Redis, so acceptance windows stay
 * open. A node runs trial take-overs before it joins, because the first ones take seconds in a cold JVM.
 *
 * <p><b>An owner may continue the term of one that has recorded its stop in Redis</b>, without the tier. A refused
 * connection proves no end, because a firewall refuses for a paused node too. Only an owner that may serve writes a
 * <i>voucher</i> to Redis: a note with its address and its claim. So a start that ends while it still waits passes no
 * right to the next one.
 *
 * <p><b>A lagging replica costs requests to the tier</b>: a listing each second for each shard, and every 3 s a write,
 * two listings and a deletion for each busy one.
 */
@NullMarked
@CheckReturnValue
package dev.tidemark.shard.state;

import com.google.errorprone.annotations.CheckReturnValue;
import org.jspecify.annotations.NullMarked;
