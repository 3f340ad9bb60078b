package dev.tidemark.read;

import dev.tidemark.event.id.Position;

/**
 * The positions of a stream at one moment, for a reader on another node.
 *
 * @param arrived entry id of the newest event in the first stripe; {@link Position#ZERO} if there is none
 * @param expired position up to which retention has removed events; {@link Position#ZERO} if it never has
 * @param current false if there may be newer events than the seam's tail, because the stream isn't open or has another owner
 * @param reachable true if the live log can be reached
 */
public record StreamState(Seam seam, Position arrived, Position expired, boolean current, boolean reachable) {}
