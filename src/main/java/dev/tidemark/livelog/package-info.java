/**
 * Redis Streams: append, fence, range, trim; the child Redis. The only importer of the Redis client.
 *
 * <p><b>A batch is one script</b>, so a crash never leaves half of it. One {@code WAIT} covers all writes before it,
 * which saves a round trip to the replica for each append.
 *
 * <p><b>Each key carries its identity as a consumer group.</b> A group survives trims, {@code RENAME} and {@code DUMP},
 * and costs nothing per entry.
 *
 * <p><b>Quarantine is a Redis stream</b>, so that one script copies and removes a foreign entry. If another program has
 * pushed a key's last id ahead, the live log is copied to repair it, because Redis 7 refuses to lower that id.
 *
 * <p><b>A pack is stored under the id of its last event</b>, so that a trim by id never removes an event that must
 * stay. A read therefore checks one entry beyond its range. The script adds an empty entry under the pack's first id,
 * and deletes it again. Redis checks only a pack's own id, and would otherwise accept a pack that spans a fence or a
 * foreign entry. Entries count the events that share an entry ({@code p}), so the two ends of a live log still show its
 * length, and whether others have changed it.
 *
 * <p><b>Waiting packs go to Redis as one script</b>, because Redis fsyncs after each large command. Small ones go as a
 * second script, so that Redis isn't left idle. They are compressed less, because the fold joins them anyway. {@code
 * MULTI} can't check the first id. Single appends aren't packed, because most of their cost is HTTP.
 *
 * <p><b>All Sentinels are asked before each connection</b>, at the same time, because one may have died with the
 * primary. The Redis client's own Sentinel mode would hide the change of server, and a keeper must fence there first.
 * In a Redis Cluster, all keys of a server share one slot, because ownership is checked where the events are stored.
 *
 * <p><b>The server's own Redis listens in a private directory</b>, so that no unknown process at a known port is
 * trusted. It is used like any other Redis, so there is one client. It rewrites its append-only file from 128 MiB on,
 * without compression, because each rewrite copies events that are trimmed a moment later. A larger file would delay
 * Redis's start.
 */
@NullMarked
@CheckReturnValue
package dev.tidemark.livelog;

import com.google.errorprone.annotations.CheckReturnValue;
import org.jspecify.annotations.NullMarked;
