/**
 * The groups that a shard has loaded: their state, and the takes, claims and verbs that change it.
 *
 * <p><b>A take reserves at its group's node.</b> Reserving at the client's node would tie up memory for the whole wait.
 * If the events find no room at the client's node, the take is withdrawn.
 *
 * <p><b>Words.</b> The <i>read-ahead</i> is a group's buffer of the events after its position. With {@code order_key},
 * a key is <i>free</i> if it has no earlier pending event. To <i>settle</i> events is to apply a verb to them. After a
 * <i>move back</i> of the position, pending events may lie above it.
 */
@NullMarked
@CheckReturnValue
package dev.tidemark.group.delivery;

import com.google.errorprone.annotations.CheckReturnValue;
import org.jspecify.annotations.NullMarked;
