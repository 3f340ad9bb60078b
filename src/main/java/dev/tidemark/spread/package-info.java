/**
 * Streams whose members lie in several shards.
 *
 * <p><b>An unreachable member is never skipped</b>, because Redis may hold acknowledged events of it. Only a tail
 * continues without that member, and reports that.
 *
 * <p><b>One member announces the newest event</b> some tenths of a second after appends. Otherwise the tail of a stream
 * that no client reads in order would stay provisional. Members without appends send nothing.
 *
 * <p><b>Members fetch changes from the head</b>, one change at a time, when they are notified. A late notification then
 * does no harm, so members need no tombstones. The head checks which record each member has applied. A new owner also
 * asks the head, and ends a member whose head has a tombstone in the tier. A failed creation leaves no work for later,
 * because the next attempt has the same id.
 *
 * <p><b>A member that reaches a position promises</b> to assign no id at or below it. It promises only below its id
 * reservation, and a hand-over passes its frontier on, so the promise outlives the owner. The position always comes
 * from a member, because a client could otherwise move the ids.
 *
 * <p><b>A member is an ordinary stream</b> with its number in its ids. Fold, tier, fence and take-over don't know
 * the difference. A shard refuses to serve a member by name as the whole stream, so a node's knowledge of spread
 * streams is only a hint.
 */
@NullMarked
@CheckReturnValue
package dev.tidemark.spread;

import com.google.errorprone.annotations.CheckReturnValue;
import org.jspecify.annotations.NullMarked;
