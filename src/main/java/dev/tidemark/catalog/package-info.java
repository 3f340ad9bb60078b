/**
 * The records of streams: their content, the rules for their settings, and each change to them.
 *
 * <p><b>A Redis id doesn't name its stream</b>, and clients also pass times as ids. So only a memory of the deletion
 * ({@code RecentDeletions}) shows that an old id belongs to an earlier stream. That memory is bounded, because streams
 * come and go without end. A cursor names its stream, so its reader always gets an error. An acknowledgement has only
 * ids, and {@code XACK} not even a consumer. So if an adopted key is rewritten with the same ids, a late
 * acknowledgement equals a timely one.
 *
 * <p>Of the last 20,000 deletions, usually over 5,000 survive a restart. A shard's next owner knows those within
 * {@code erase_within}, from some seconds after the take-over. A restore, or a start from object storage, knows none.
 */
@NullMarked
@CheckReturnValue
package dev.tidemark.catalog;

import com.google.errorprone.annotations.CheckReturnValue;
import org.jspecify.annotations.NullMarked;
