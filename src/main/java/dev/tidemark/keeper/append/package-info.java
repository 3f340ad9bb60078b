/**
 * The steps of an append before Redis stores it: queueing, ids and ordinals, and the check for a producer's retries.
 *
 * <p><b>Words.</b> The <i>mint</i> generates a stripe's ids. Its <i>cell</i> is the millisecond and sequence of the
 * last id. The <i>id reservation</i> is a stored time above all ids that a shard may have assigned. After a kill, new
 * ids begin there.
 */
@NullMarked
@CheckReturnValue
package dev.tidemark.keeper.append;

import com.google.errorprone.annotations.CheckReturnValue;
import org.jspecify.annotations.NullMarked;
