/**
 * Reads and archives the Redis streams that other programs write.
 *
 * <p><b>Polls put little load on the source.</b> Most polls ask for entries only, because asking for a key's whole state costs Redis a third more. Keys without
 * followers are polled together. The keys of a rule are read over the connection that reports their changes, because Redis would otherwise report each change
 * twice.
 *
 * <p><b>Words.</b> The <i>key state</i> is what Tidemark stores about an adopted key, to notice after a restart that
 * entries are lost or that the key was recreated.
 *
 * <p><b>The ordinal is Redis's own counter</b> {@code entries-added}, so the newest event alone shows how many entries
 * were missed. A loss of unknown size jumps to the next block of 2³² ordinals, and the sums still add up. The
 * generation shows that a stream has Redis's ids, so cursors and files need no flag.
 *
 * <p><b>Folds are rare with many keys.</b> A fold costs the same for one event as for a thousand, and the queue
 * library's finalizers lengthen GC pauses.
 */
@NullMarked
@CheckReturnValue
package dev.tidemark.adopt;

import com.google.errorprone.annotations.CheckReturnValue;
import org.jspecify.annotations.NullMarked;
