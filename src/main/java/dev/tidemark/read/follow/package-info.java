/**
 * Subscriptions, and the provisional events of the live view. Begin with {@code LocalSupply}.
 *
 * <p><b>Words.</b> A <i>follower</i> is a subscription that has reached the stream's end. A <i>sealed notice</i>
 * reports to a subscriber that events up to the frontier are final.
 *
 * <p><b>A follower that waits for a stream polls.</b> A notification would have to cross nodes, and outlive a
 * take-over.
 */
@NullMarked
@CheckReturnValue
package dev.tidemark.read.follow;

import com.google.errorprone.annotations.CheckReturnValue;
import org.jspecify.annotations.NullMarked;
