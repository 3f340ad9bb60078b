/**
 * Wires the parts that serve a set of streams, starts them, hands them over, and stops them. A single server runs one
 * shard, and a node of a cluster several. This package also decides what the previous owner has left, and whether
 * events may be lost.
 *
 * <p><b>Threads.</b> Start, hand-over and stop run on the shard's context, an event loop, and pass blocking steps to
 * workers. {@code BackgroundWork} runs the periodic jobs. Requests go directly to the parts, which have their own
 * threads. All threads, time and random numbers come from the {@code Machine}, so that the simulation can run the same
 * code.
 *
 * <p><b>Reading order.</b> Begin with {@code Shard}: its constructor shows all parts, and {@code deploy} the order of
 * their start. {@code Machine} and {@code ShardOptions} are its inputs. {@code state.ShardState} has what the previous
 * owner has left: {@code state.LocalState} on a single server, {@code state.ClusterState} in a cluster. The state
 * chooses the {@code storage.Storage}, which takes events after Redis. {@code ShardIds} gathers the evidence of a loss,
 * and {@code recovery.RecoveredState} judges it. For a cluster, read {@code HandOver} for the old owner, {@code
 * state.Succession} and {@code state.TakeOver} for the new one, and {@code interim} last.
 *
 * <p><b>Invariants.</b> Each step of the start registers how it is undone, and the stop undoes the steps. New ids lie
 * above all that the previous owner may have assigned. A clean stop or hand-over is recorded only if that hides no
 * loss; otherwise the next owner starts as after a kill. A stored format is marked before anything is written in it.
 *
 * <p><b>The kind of storage is chosen once.</b> {@code DiskStorage} has the rules that a tier or a cluster changes. So
 * the other parts needn't ask whether there is a tier.
 *
 * <p><b>Events that Redis lost are uploaded at once</b>, because only memory has them. If Redis has gone back to an
 * earlier owner's claim, the <i>forgotten owner</i> then stops. The next owner finds a higher epoch in the tier than in
 * Redis, and reports a gap.
 */
@NullMarked
@CheckReturnValue
package dev.tidemark.shard;

import com.google.errorprone.annotations.CheckReturnValue;
import org.jspecify.annotations.NullMarked;
