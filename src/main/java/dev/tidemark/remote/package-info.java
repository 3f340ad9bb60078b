/**
 * Calls to a shard, on whichever node of the cluster serves it.
 *
 * <p><b>Calls between nodes keep no state</b>, so they can be repeated at the next owner. They share one connection,
 * because a tail makes a call for each member. Appends of Redis clients have no producer that would make a repeat
 * harmless. They are marked {@code RunsOnce}, and are repeated only while no shard can have stored them.
 */
@NullMarked
@CheckReturnValue
package dev.tidemark.remote;

import com.google.errorprone.annotations.CheckReturnValue;
import org.jspecify.annotations.NullMarked;
