package dev.tidemark.read;

import dev.tidemark.event.id.Position;

/**
 * The positions of one member of a spread stream at one moment. The node that merges the members gets one such state
 * from each member's shard.
 *
 * @param seam the member's status, with its newest event (the tail) and its frontier
 * @param arrived a position: the entry id of the newest acknowledged event; {@link Position#ZERO} if there is none. It
 *     is that of the first stripe, because a member has only one. If the member isn't open, it is the seam's tail
 * @param expired the position up to which retention has removed events; {@link Position#ZERO} if it never has
 * @param current true if the seam's tail is certainly the newest event. False if the member couldn't be opened, if its
 *     keeper is late, or if another node may have taken over the shard from the node that responds
 * @param reachable true if the member's shard can reach its live log
 */
public record StreamState(Seam seam, Position arrived, Position expired, boolean current, boolean reachable) {}
