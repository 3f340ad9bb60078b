/**
 * Collections: streams into which a shard copies all its streams with a prefix.
 *
 * <p><b>The copies themselves show each source's position.</b> A source is due while its end lies above its last copy,
 * so backfill, recovery and normal work are one loop. Checkpoints only shorten the start, and allow pruning.
 *
 * <p><b>Ids of two streams are never compared as times</b>, because adopted and imported ids needn't be times. Without
 * a checkpoint, a source continues at the end that its archive had at the start ({@code EndsAtStart}).
 *
 * <p><b>Copies are made after the append.</b> Synchronous copies would add an fsync to each append. Trims don't wait
 * for copies either, because a stuck collection would then fill Redis.
 */
@NullMarked
@CheckReturnValue
package dev.tidemark.collect;

import com.google.errorprone.annotations.CheckReturnValue;
import org.jspecify.annotations.NullMarked;
