/**
 * The tier as its owner uses it: uploads, retention, deletions, and reads of events that the local archive lacks. A
 * stream's <i>safe mark</i> is the position up to which it is uploaded and confirmed.
 *
 * <p><b>Retention waits for the tier.</b> The copy can have no hole, so one file that is pruned early would cost all
 * older events. Files that move to the tier are pruned like others, so recovery needs no second state. The data
 * directory records that it needs its tier, because an unmounted disk would otherwise make old events look expired.
 * Files of adopted streams stay on disk, because their ids needn't be times and their history may be renamed.
 *
 * <p><b>A field that an older release didn't write means "unknown"</b>, and nothing is deleted on its word. A pruning
 * marker without {@code moved} counts as moved, unless the tier can't have had its files ({@code OlderMarkers}).
 *
 * <p><b>Tombstones stay in the tier for {@code erase_within}</b>, and until a listing shows nothing of their stream. An
 * upload that arrives later can still bring the stream back. It looks like a folder that an operator has put back, no
 * store can refuse it without conditional writes, and a tombstone for ever would keep each deleted name.
 */
@NullMarked
@CheckReturnValue
package dev.tidemark.tier.owner;

import com.google.errorprone.annotations.CheckReturnValue;
import org.jspecify.annotations.NullMarked;
