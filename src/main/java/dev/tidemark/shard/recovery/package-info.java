/**
 * Judges what the previous owner of a shard has left: {@code Evidence} goes in, and one {@code RecoveredState} comes out.
 *
 * <p>A new kind of evidence is a field of {@code Evidence}, which {@code ShardIds} fills; a rule in {@code RecoveredState}; and a row in
 * {@code RecoveredStateTest}. Evidence about one stripe only is judged when that stripe opens, by {@code keeper.stripe.LossRules}.
 */
@NullMarked
@CheckReturnValue
package dev.tidemark.shard.recovery;

import com.google.errorprone.annotations.CheckReturnValue;
import org.jspecify.annotations.NullMarked;
