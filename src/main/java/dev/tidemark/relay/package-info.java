/**
 * Subscriptions in a cluster: a node follows each stream once, for all its subscribers.
 *
 * <p><b>Every subscriber goes through the relay</b>, also for the node's own shards. A shard that moves then needs no
 * second path. The relay reads by long polls that name a cursor, so the owner keeps no state and any next owner can
 * respond.
 *
 * <p><b>A relay reads no faster than its node delivers events.</b> So a subscriber that accepts what it is offered
 * never falls out of the relay's buffer. A slower one reads pages of its own, at most eight at a time for each node and
 * shard, so that many of them can't flood the owner.
 */
@NullMarked
@CheckReturnValue
package dev.tidemark.relay;

import com.google.errorprone.annotations.CheckReturnValue;
import org.jspecify.annotations.NullMarked;
